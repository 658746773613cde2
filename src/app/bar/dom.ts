/** Builds the bar's elements. Text is only ever set as text. */

type Child = Node | string | false | undefined

export function element<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  className = '',
  ...children: readonly Child[]
): HTMLElementTagNameMap[K] {
  const created = document.createElement(tag)
  if (className) created.className = className
  if (tag === 'button' || tag === 'input') created.setAttribute('part', tag)
  created.append(...children.flatMap((child) => child || []))
  return created
}

export function button(label: string, press: (event: MouseEvent) => unknown): HTMLButtonElement {
  return Object.assign(element('button', '', label), { type: 'button', onclick: press })
}

/** An element whose changes a screen reader tells. */
export function live<K extends 'p' | 'div'>(
  tag: K,
  role: 'status' | 'alert',
  className = '',
): HTMLElementTagNameMap[K] {
  const created = element(tag, className)
  created.setAttribute('role', role)
  return created
}

/** A form of one labelled field and its buttons. The first button submits it. */
export function field(label: string, input: HTMLInputElement, ...buttons: readonly Child[]): HTMLFormElement {
  return element('form', 'field', element('label', '', label, input), ...buttons)
}

/** A screen reader repeats a status whenever it is set. */
export function setText(node: Element, text: string): void {
  if (node.textContent !== text) node.textContent = text
}

/** Replaces the content of `parent`. If that had the focus, the parent gets it, so a keyboard keeps its place. */
export function fill(parent: HTMLElement, ...children: readonly Child[]): void {
  const hadFocus = parent.contains((parent.getRootNode() as ShadowRoot).activeElement)
  parent.replaceChildren(...children.flatMap((child) => child || []))
  if (!hadFocus) return
  const next = parent.firstChild ? parent : (parent.closest('section') ?? parent)
  next.tabIndex = -1
  next.focus({ preventScroll: true })
}

/** Puts the element into the browser's top layer, or takes it out. Without that layer its style makes it a fixed box. */
export function raise(layer: HTMLElement, isOpen: boolean): void {
  layer.classList.toggle('open', isOpen)
  if (!layer.showPopover || !layer.isConnected) return
  if (!isOpen) layer.removeAttribute('popover')
  else if (!layer.matches(':popover-open')) Object.assign(layer, { popover: 'manual' }).showPopover()
}

/** The text with each mention of the name in a `bdi`, so that a name of another direction does not reorder its sentence. */
export function withName(text: string, name: string): Child[] {
  return name ? text.split(name).flatMap((part, i) => [i > 0 && element('bdi', '', name), part]) : [text]
}

/** A button that shows only its icon. A screen reader and a tooltip have its label. */
export function asIcon(control: HTMLButtonElement): HTMLButtonElement {
  control.title = control.textContent ?? ''
  control.setAttribute('aria-label', control.title)
  control.replaceChildren(element('span', 'unseen', control.title))
  return control
}

/** True for an address that other devices cannot open. */
export function isOnThisComputer(): boolean {
  return /^((.*\.)?localhost|127(\.\d+){3}|\[::1\])$/.test(location.hostname)
}

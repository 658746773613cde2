/** The few words of DOM that the pages need. Text is always set as text: what peers declare is never markup. */

export interface Properties {
  readonly class?: string
  readonly text?: string
  readonly testid?: string
}

type Tags = HTMLElementTagNameMap

export function el<K extends keyof Tags>(tag: K, properties: Properties = {}, ...children: (Node | string)[]): Tags[K] {
  const element = document.createElement(tag)
  const { class: className, text, testid } = properties
  if (className !== undefined) element.className = className
  if (text !== undefined) element.textContent = text
  if (testid !== undefined) element.dataset['testid'] = testid
  element.append(...children)
  return element
}

/** An element that the page's HTML has. */
export function byId<T extends HTMLElement>(id: string, type: new () => T): T {
  const element = document.getElementById(id)
  if (!(element instanceof type)) throw new Error(`The page has no ${type.name} with the id ${id}`)
  return element
}

/** Leaves an unchanged text alone, so that a selection in it stays. */
export function setText(element: HTMLElement, text: string): void {
  if (element.textContent !== text) element.textContent = text
}

export function button(label: string, properties: Properties, onClick: () => void): HTMLButtonElement {
  const element = el('button', { text: label, ...properties })
  element.type = 'button'
  onPress(element, onClick)
  return element
}

/** The second half of a double click is meant for what was there before the first half. */
export function onPress(target: HTMLElement, press: () => void): void {
  target.addEventListener('click', ({ detail: clicks }) => clicks > 1 || press())
}

/** Gives an element a person's colour, which its style takes as `currentcolor`. */
export function colored<T extends HTMLElement>(element: T, color: string): T {
  element.style.color = color
  return element
}

/** A name behind a dot of its colour. */
export function chip(name: string, color: string): HTMLElement {
  return el('span', { class: 'chip' }, colored(el('i'), color), name)
}

/** Shows those parts of a dialog whose `data-steps` names the step. */
export function showStep(dialog: HTMLElement, step: string): void {
  for (const part of dialog.querySelectorAll<HTMLElement>('[data-steps]'))
    part.hidden = !part.dataset['steps']?.split(' ').includes(step)
}

/** What an error says, to be put into a sentence: without a period of its own. */
export function messageOf(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error)
  return message.replace(/\.$/, '')
}

/** Resolves with the next event of that type, or when `signal` has aborted. */
export function nextEvent(target: EventTarget, type: string, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve()
    target.addEventListener(type, () => resolve(), { once: true, signal })
    signal.addEventListener('abort', () => resolve(), { once: true })
  })
}

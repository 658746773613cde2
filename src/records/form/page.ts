/** Listens to a page's events and elements until a signal aborts. */
import { plain } from '../../forms/dom.js'

/** Also stands for a select and a textarea. */
export type Control = HTMLInputElement

export const isControl = (node: unknown): node is Control => /^(input|select|textarea)$/.test(Object(node).localName)

/** With `isFirst` it hears those events before the app does. */
export function listen(
  target: EventTarget,
  types: string,
  hear: (event: Event) => void,
  signal: AbortSignal,
  isFirst = true,
): void {
  for (const type of types.split(' ')) {
    target.addEventListener(type, hear, isFirst)
    signal.addEventListener('abort', () => target.removeEventListener(type, hear, isFirst))
  }
}

/**
 * Calls `changed` when controls or their options may have come, gone or got another name. The result does that at once
 * for a change that is still untold.
 */
export function watchControls(
  root: Node,
  changed: (records: MutationRecord[]) => void,
  signal: AbortSignal,
): () => void {
  function hear(records: MutationRecord[]): void {
    // React sets an input's name and type to other values and back at each render.
    const seen = new Map<Node, Set<string | null>>()
    const isRelevant = ({ target, attributeName, oldValue, addedNodes, removedNodes }: MutationRecord): boolean => {
      if (!attributeName) return [...addedNodes, ...removedNodes].some(hasControls)
      const names = seen.get(target) ?? new Set()
      if (names.has(attributeName)) return false
      seen.set(target, names.add(attributeName))
      return oldValue !== (target as Element).getAttribute(attributeName)
    }
    if (records.some(isRelevant)) changed(records)
  }
  const { MutationObserver } = (root.ownerDocument ?? (root as Document)).defaultView ?? globalThis
  const observer = new MutationObserver(hear)
  const attributeFilter = ['name', 'type', 'autocomplete', 'data-comity-ignore']
  observer.observe(root, { childList: true, subtree: true, attributeFilter, attributeOldValue: true })
  signal.addEventListener('abort', () => observer.disconnect())
  return () => hear(observer.takeRecords())
}

function hasControls(node: Node): boolean {
  const [element, controls] = [plain(node as Element), 'input,select,textarea,button,option']
  return node.nodeType === 1 && (element.matches(controls) || element.querySelector(controls) !== null)
}

/** React renders a change before her next key only if it is made during an event such as `change`. */
export function renderingAtOnce(page: Document | undefined, change: () => void): void {
  const thrown: unknown[] = []
  const run = (): void => {
    try {
      change()
    } catch (error) {
      thrown.push(error)
    }
  }
  if (!page?.defaultView) run()
  else Object.assign(page.createElement('i'), { onchange: run }).dispatchEvent(new page.defaultView.Event('change'))
  if (thrown.length > 0) throw thrown[0]
}

/**
 * Prevents each reset of a record's form, which would empty its controls. Her press of a reset button calls `discard`,
 * and a script's reset, as React's after an action, does nothing.
 */
export function followResets(
  root: EventTarget | undefined,
  isOwn: (form: unknown) => boolean,
  discard: () => void,
  signal: AbortSignal,
): void {
  if (!root) return
  let pressed: HTMLFormElement | null | undefined
  const click = (event: Event): void => {
    pressed = (event.composedPath()[0] as Element).closest?.<HTMLButtonElement>('[type=reset]')?.form
    // The app may have prevented this click.
    if (pressed)
      setTimeout(() => {
        pressed = undefined
      })
  }
  // After the app's own listeners, which may prevent it, as after a question.
  const reset = (event: Event): void => {
    if (event.defaultPrevented || !isOwn(event.target)) return
    event.preventDefault()
    if (pressed === event.target) discard()
  }
  const page = (root as Node).ownerDocument ?? root
  for (const target of new Set([root, page])) listen(target, 'click', click, signal)
  // React listens at its root, so the form's own listener serves only where the event does not reach the page.
  const isInPage = root === page || plain(root as Node).getRootNode() === page
  listen(isInPage ? page : root, 'reset', reset, signal, false)
}

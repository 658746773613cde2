/** Tells when the person has left a control, and keeps her focus while a framework reorders a list. */
import { isActive } from './controls.js'

/** Calls `left` with an element in `element` that has lost the focus for good. Listens until the signal aborts. */
export function followFocus(element: Element, left: (target: Element) => void, signal: AbortSignal): void {
  const document = element.ownerDocument
  const options = { capture: true, signal }
  let focused: HTMLElement | undefined

  // A browser takes the focus from an element that is moved.
  const moves = new MutationObserver((records) => {
    const target = focused
    if (!target || document.activeElement !== document.body) return
    const isMoved = records.some(({ removedNodes }) => [...removedNodes].some((node) => node.contains(target)))
    if (isMoved) target.focus({ preventScroll: true })
  })

  function enter(target: unknown): void {
    focused = target as HTMLElement
    moves.observe(element.getRootNode(), { childList: true, subtree: true })
  }

  function leave(target: Element): void {
    if (isActive(target) && document.hasFocus()) return
    // A window in the background keeps its active element.
    if (target === focused && !isActive(target)) moves.disconnect()
    left(target)
  }

  element.addEventListener('focusin', ({ target }) => enter(target), options)
  element.addEventListener('focusout', ({ target }) => setTimeout(leave, 0, target), options)
  signal.addEventListener('abort', () => moves.disconnect())
  if (element.contains(document.activeElement)) enter(document.activeElement)
}

/** Tells when the person has left a control, and keeps her focus while a framework reorders a list. */
import { isActive } from './controls.js'
import { plain } from './dom.js'

/** Calls `left` with an element in `scope` that has lost the focus for good. Listens until the signal aborts. */
export function followFocus(
  scope: Node,
  isOwn: (target: Element) => boolean,
  left: (target: Element) => void,
  signal: AbortSignal,
): void {
  const element = plain(scope)
  const document = element.ownerDocument ?? (scope as Document)
  const options = { capture: true, signal }
  let focused: HTMLElement | undefined

  // A browser takes the focus from an element that is moved.
  const moves = new MutationObserver((records) => {
    const target = focused
    if (!target || document.activeElement !== document.body) return
    const isMoved = records.some(({ removedNodes }) => [...removedNodes].some((node) => plain(node).contains(target)))
    if (isMoved) target.focus({ preventScroll: true })
  })

  function enter(target: unknown): void {
    if (!isOwn(target as Element)) return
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
  const { activeElement } = element.getRootNode() as Document
  if (activeElement && element.contains(activeElement)) enter(activeElement)
}

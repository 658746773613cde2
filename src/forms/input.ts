/**
 * Hears the person's input. A change is saved only after the app's own handlers, and nothing is drawn until then: a
 * handler may change the text, as into capitals, and a render between two events of one input would take that input back.
 */
import { controlSelector, isBox, isChoice, isTyped } from './controls.js'
import { plain } from './dom.js'
import { pauseDrawing } from './drawing.js'
import type { SharedControl } from './shared-control.js'
import { isWriting } from './values.js'

interface Input {
  readonly shared: SharedControl
  /** Its latest event. */
  event: Event
  readonly resume: () => void
  readonly timer: ReturnType<typeof setTimeout>
}

/** Listens until the signal aborts. Returns a function that saves an input which is under way. */
export function hearInput(scope: Node, controls: ReadonlyMap<unknown, SharedControl>, signal: AbortSignal): () => void {
  let input: Input | undefined

  function save(): void {
    if (!input) return
    const { shared, event, resume, timer } = input
    input = undefined
    clearTimeout(timer)
    resume()
    shared.save(event)
  }

  function afterHandlers(event: Event): void {
    // Frameworks read a choice only at its `change`.
    if (event !== input?.event || (event.type === 'input' && isChoice(input.shared.control))) return
    queueMicrotask(() => event === input?.event && save())
  }

  function hear(event: Event): void {
    const { type } = event
    const shared = !isWriting && controls.get(plain(event.target as Element).closest?.(controlSelector))
    if (!shared) return
    const { control } = shared
    if (type === 'click' && isTyped(control)) return
    if (shared.isBlocked && input?.shared !== shared) {
      event.preventDefault()
      event.stopImmediatePropagation()
      // The browser takes back a prevented click by itself, and makes no prevented input.
      if (type === 'input' || type === 'change') shared.restore()
      return
    }
    if (type === 'beforeinput') return
    // A box changes at its click, before its `input`.
    if (type === 'click' && !isBox(control)) return
    if (input?.shared !== shared) save()
    // The timer is for an event that a handler stops or prevents.
    input ??= { shared, event, resume: pauseDrawing(), timer: setTimeout(save) }
    input.event = event
    if (type !== 'click') control.getRootNode().addEventListener(type, afterHandlers, { signal })
  }

  for (const type of ['click', 'beforeinput', 'input', 'change'])
    plain(scope).addEventListener(type, hear, { capture: true, signal })
  return save
}

/** What a submit, a reset, and a page that is hidden or left mean for shared controls. */
import type { Causes } from './causes.js'
import type { Control } from './controls.js'
import { plain } from './dom.js'
import { drawSoon } from './drawing.js'
import { markAttribute } from './marks.js'
import type { SharedControl } from './shared-control.js'
import { isWriting } from './values.js'

/** Listens until the signal aborts. */
export function hearPage(
  bound: Element,
  all: ReadonlyMap<Control, SharedControl>,
  causes: Causes,
  signal: AbortSignal,
): void {
  const element = plain(bound)
  const document = element.ownerDocument
  const controlsOf = (form: unknown): SharedControl[] =>
    [...all.values()].filter(({ control }) => control.form === form || control.closest('form') === form)
  /** The number of submits that no action of the person has come between. */
  let submits = { count: 0, after: -1 }
  const hide = (): void => {
    if (!document.hidden) return
    causes.settle()
    for (const { parts } of all.values()) for (const { field } of parts) field.finish()
  }
  const submit = (event: Event): void => {
    if (controlsOf(event.target).length === 0) return
    const after = causes.actions
    submits = { count: submits.after === after ? submits.count + 1 : 1, after }
    // A form that submits at each change would send a colleague's change as this person's.
    if (!isWriting) return
    event.preventDefault()
    event.stopImmediatePropagation()
  }
  // A reset wipes no shared work. React resets a form after each action.
  const reset = ({ target }: Event): void => {
    const controls = controlsOf(target)
    if (controls.length === 0) return
    causes.endAction()
    // The events of the last reset may have caused this one, by a late submit.
    const isQuiet = submits.count > 1 && submits.after === causes.actions
    const restore = (): void => {
      for (const shared of controls) shared.restore(isQuiet)
    }
    for (const shared of controls) shared.clearRefusal()
    // The first drawing follows a script's reset at once. That of a button comes only after the microtasks.
    restore()
    setTimeout(restore)
  }
  // A control that is still loading opens for the person who enters it.
  const focusin = ({ target }: Event): void => {
    const shared = all.get(target as Control)
    if (shared) drawSoon([shared])
  }
  for (const root of new Set([document, element.getRootNode()]))
    for (const [type, listener] of Object.entries({ focusin, visibilitychange: hide, submit, reset }))
      plain(root).addEventListener(type, listener, { capture: true, signal })

  // After Back the browser would put today's shared values into the new page, where they would count as its defaults.
  let marks: (() => void)[] = []
  const pagehide = (): void => {
    marks = [...all.keys()].map((control) => markAttribute(control, 'autocomplete', () => 'off'))
  }
  const pageshow = (): void => {
    for (const undo of marks.splice(0)) undo()
  }
  for (const [type, listener] of Object.entries({ pagehide, pageshow }))
    document.defaultView?.addEventListener(type, listener, { signal })
  signal.addEventListener('abort', pageshow)
}

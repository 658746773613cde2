/** The marks of a control that the person may not change. */
import { type Control, isTyped } from './controls.js'
import { markAttribute, markStyle } from './marks.js'
import { type Editor, showEditor } from './name-tag.js'

export class Blocking {
  readonly #control: Control
  readonly #record: Element | null
  /** Says what the marks show. */
  #look = ''
  readonly #marks: (() => void)[] = []

  constructor(control: Control, record: Element | null) {
    this.#control = control
    this.#record = record
  }

  get isShown(): boolean {
    return this.#look !== ''
  }

  /** `editor`: the colleague whose lock blocks the control. */
  show(isBlocked: boolean, editor: Editor | null): void {
    const [control, marks] = [this.#control, this.#marks]
    // A browser validates no control with `readonly`, and `disabled` would drop the focus and the value from `FormData`.
    const nameOfMark = (): string =>
      !isTyped(control) ? 'aria-disabled' : editor && isInvalid(control) ? 'aria-readonly' : 'readonly'
    const name = isBlocked && nameOfMark()
    const look = name ? JSON.stringify([editor, name]) : ''
    if (look === this.#look) return
    for (const undo of marks.splice(0)) undo()
    this.#look = look
    if (name) marks.push(markAttribute(control, name, () => 'true'))
    if (!editor) return
    const box = this.#record ?? control
    const [id, hide] = showEditor(box, editor, box.matches(':focus-within'))
    marks.push(
      hide,
      markAttribute(control, 'aria-describedby', (own) => (own ? `${id} ${own}` : id)),
    )
    if (!isTyped(control) && this.#record) marks.push(markStyle(control, 'opacity', '0.5'))
  }
}

/** True if the control would be invalid without `readonly`. */
function isInvalid(control: Control): boolean {
  if (control.validity.customError) return true
  if (!control.matches('[required],[pattern],[type=email],[type=url],[type=number],[min],[max],[step]')) return false
  const copy = Object.assign(control.cloneNode() as Control, { readOnly: false, value: control.value })
  return !copy.validity.valid
}

/** Makes an open form have the rows of its record: it presses the app's Add button, and hides a row that has gone. */
import { plain } from '../forms/dom.js'
import { markAttribute, markStyle } from '../forms/marks.js'
import type { Control } from '../records/form/page.js'
import type { PlainForm } from '../records/form/plain-form.js'
import type { Slot } from '../records/form/plain-list.js'
import { isListKey } from '../records/paths.js'
import { mapFields, type Values } from '../records/values.js'
import { rowsOf } from './body.js'
import { startOf } from './names.js'

/** Those of Django, cocoon and Stimulus' nested form, and the app's own. */
const addButtons = '.add-row a, .add_fields, [data-action*="nested-form#add"], [data-comity-add]'

export class DrawnRows {
  readonly #form: HTMLFormElement
  readonly #plain: PlainForm
  /** The slots that a press of this class has made. */
  readonly #made = new WeakSet<Slot>()
  /** Each with the functions that show it again. */
  readonly #hidden = new Map<Slot, (() => void)[]>()

  constructor(form: HTMLFormElement, plainForm: PlainForm) {
    this.#form = form
    this.#plain = plainForm
  }

  get hasHidden(): boolean {
    return this.#hidden.size > 0
  }

  /** For each list, how many of its rows the form does not show. */
  lackingOf(values: Values): Record<string, number> {
    const { slots } = this.#plain
    const shownIn = (key: string): number => slots.filter(({ row, path }) => row && `${path}` === key).length
    return mapFields(values, (value, key) => (isListKey(key) ? rowsOf(value).length - shownIn(key) : 0))
  }

  /** `before` is the result of `lackingOf` for the earlier values. The app may have taken those rows away. */
  draw(values: Values, before: Readonly<Record<string, number>>): void {
    for (const [key, lacking] of Object.entries(this.lackingOf(values)))
      for (let left = lacking - (before[key] ?? 0); left > 0; left--) if (!this.#add(key)) break

    const { slots } = this.#plain
    const gone = slots.filter((slot) => !slot.row && (slot.id || this.#made.has(slot)))
    for (const [slot, ends] of this.#hidden)
      if (!gone.includes(slot) && this.#hidden.delete(slot)) for (const end of ends) end()
    for (const slot of gone) if (!this.#hidden.has(slot)) this.#hidden.set(slot, hide(slot))
  }

  /** False if no row has come. */
  #add(key: string): boolean {
    const old = new Set(this.#plain.slots)
    // Rails' scripts number a new row by the time, so two presses must not fall into one millisecond.
    for (const now = Date.now(); now === Date.now(););
    this.#buttonOf(startOf(key))?.click()
    const made = this.#plain.slots.filter((slot) => !old.has(slot) && `${slot.path}` === key)
    for (const slot of made) this.#made.add(slot)
    return made.length > 0
  }

  /** The button that is nearest to the list's rows, or to its pattern of a row. */
  #buttonOf(start: string): HTMLElement | undefined {
    const buttons = [...plain(this.#form).querySelectorAll<HTMLElement>(addButtons)]
    return buttons.find((button) => {
      const isAlone = (box: Element): boolean => buttons.every((one) => one === button || !plain(box).contains(one))
      for (let box: Element | null = button; box && isAlone(box); box = box === this.#form ? null : box.parentElement)
        if (plain(box).outerHTML.includes(start)) return true
      return false
    })
  }
}

/** A control that is required would stop the form unless it is disabled. */
function hide({ controls }: Slot): (() => void)[] {
  const first = controls.find(({ type }) => type !== 'hidden')
  const row = /^.+?[-.[]\d+\]?[-.[]/.exec(first?.name ?? '')?.[0]
  if (!first || !row) return []
  const hasOnlyRow = (box: Element): boolean =>
    box.localName !== 'form' &&
    !box.querySelector(`template, ${addButtons}`) &&
    [...box.querySelectorAll<Control>('input[name], select[name], textarea[name]')].every(({ name }) =>
      name.includes(row),
    )
  let box: Element = first
  while (box.parentElement && hasOnlyRow(box.parentElement)) box = box.parentElement
  return [markStyle(box, 'display', 'none'), ...controls.map((control) => markAttribute(control, 'disabled', () => ''))]
}

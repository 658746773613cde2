/**
 * The controls that a widget covers: a hidden field, or the textarea of an editor such as TinyMCE. The widget may not show
 * what its control is given, and then goes on from its own value.
 */
import type { Change } from '../records/form/judge.js'
import { type Control, isControl } from '../records/form/page.js'
import { differences, isAlike, only, type Values } from '../records/values.js'
import { controlsOf } from './read.js'

export class Covered {
  readonly #form: HTMLFormElement
  /** The last value of each field that the form has had by itself. */
  #seen: Values
  /** The value of the record or her draft for which each of those stands. An editor spells a text in its own way. */
  #known: Values = {}

  constructor(form: HTMLFormElement, values: Values) {
    this.#form = form
    this.#seen = values
  }

  /** The record has loaded. `now` is what the form has, and `hers` what she has changed of that. */
  begin(saved: Values, now: Values, hers: Values): void {
    const editors = Object.keys(now).filter((field) => this.isEditor(field))
    this.#seen = now
    this.#known = { ...saved, ...only(now, editors), ...hers }
  }

  /** As in `Adapter`. */
  seenBefore({ from, to }: Change): Values {
    const fields = differences(from, to)
    const news = fields.filter((field) => !this.hasHad(field, to[field]))
    const seen = fields.flatMap((field) => {
      const control = this.controlOf(field)
      if (!control || (control.type !== 'hidden' && !this.isEditor(control))) return []
      if (news.includes(field)) return [[field, this.#known[field]]]
      // An editor repeats its text, as Trix does at a click. Another widget may have followed, and gone back.
      const isRepeated = this.isEditor(control) || document.querySelector(`[input="${CSS.escape(control.id)}"]`)
      return isRepeated ? [[field, to[field]]] : []
    })
    this.#seen = { ...this.#seen, ...only(to, news) }
    this.#known = { ...this.#known, ...only(to, news) }
    return Object.fromEntries(seen)
  }

  /** True for a textarea that an editor covers, or its name. The editor may fill it only when the form is submitted. */
  isEditor(field: Control | string): boolean {
    const control = typeof field === 'string' ? this.controlOf(field) : field
    const style = control?.localName === 'textarea' ? getComputedStyle(control) : undefined
    return style?.display === 'none' || style?.visibility === 'hidden'
  }

  /** True if that is the last value which the field has had by itself. */
  hasHad(field: string, value: unknown): boolean {
    return isAlike(this.#seen[field], value)
  }

  /** Undefined unless the form has exactly one control of that name. */
  controlOf(name: string): Control | undefined {
    const [control, other] = controlsOf(this.#form).filter((one) => one.name === name && isControl(one))
    return other ? undefined : control
  }
}

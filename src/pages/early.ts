/** What she has changed in a form before its record has loaded, also before this script has come. */
import { plain } from '../forms/dom.js'
import type { Change } from '../records/form/judge.js'
import { type Control, isControl, listen } from '../records/form/page.js'
import { isPicked, stateOf } from '../records/form/plain-field.js'
import { differences, only, type Values } from '../records/values.js'
import { navigationOf } from './address.js'

/** How the form has come. */
export interface Arrival {
  /** True if it has come with the page, so she may have used it before this script. */
  readonly isFirst: boolean
  /** True if the server may have filled it with what she has posted. */
  readonly isAnswer: boolean
}

export class Early {
  readonly #isAnswer: boolean
  /** The form before her first action. */
  readonly #before: Values
  #hasActed: boolean

  constructor(form: HTMLFormElement, read: (form: HTMLFormElement) => Values, arrival: Arrival, signal: AbortSignal) {
    this.#isAnswer = arrival.isAnswer
    // The page's own scripts set values too, and so does a browser after Back.
    this.#hasActed = arrival.isFirst && hasUsed(form)
    this.#before = read(this.#hasActed ? asRendered(form) : form)
    const hear = ({ isTrusted }: Event): void => {
      this.#hasActed ||= isTrusted
    }
    listen(document, 'pointerdown keydown input', hear, signal)
  }

  /** The record may be newer than her page, so her change goes from what the page has shown. */
  changeOf(now: Values, saved: Values): Change {
    const from = this.#isAnswer ? saved : { ...saved, ...this.#before }
    const fields = this.#isAnswer || this.#hasActed ? differences(only(from, Object.keys(now)), now) : []
    const hers = fields.filter((field) => field in saved || !(field in this.#before) || this.#hasActed)
    return { from: only(from, hers), to: only(now, hers), seen: only(from, hers) }
  }
}

function hasUsed(form: HTMLFormElement): boolean {
  const { activeElement: focused } = document
  if (isControl(focused) && focused.form === form && !focused.autofocus) return true
  if (PerformanceObserver.supportedEntryTypes.includes('first-input'))
    return performance.getEntriesByType('first-input').length > 0
  return navigationOf()?.type === 'navigate'
}

function asRendered(form: HTMLFormElement): HTMLFormElement {
  const copy = plain(form).cloneNode(true) as HTMLFormElement
  plain(copy).reset()
  return copy
}

/** Gives a control the value with which the server has rendered it. */
export function reset(control: Control): void {
  const { options } = control as Element as HTMLSelectElement
  // A chooser's twin has no such value.
  if (control.disabled || control.type === 'file') return
  if (options) for (const option of options) option.selected = option.defaultSelected
  else if (isPicked(control)) control.checked = control.defaultChecked
  else if (isControl(control) && control.value !== control.defaultValue) control.value = control.defaultValue
}

/** False for each select, whose copy loses its choice. */
export function hasDefault(control: Control): boolean {
  const copy = control.cloneNode(true) as Control
  reset(copy)
  return control.localName !== 'select' && stateOf(copy) === stateOf(control)
}

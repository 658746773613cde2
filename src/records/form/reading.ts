/** Finds her changes in what a form gives, and what the form has to get for other values. Both keep each side's spelling. */
import { isActive } from '../../forms/controls.js'
import { numberOf } from '../../forms/values.js'
import type { Three } from '../../shared/three-way.js'
import { isIndex, type Path, startsWith, valueAt } from '../paths.js'
import { isEcho, spelledLike } from '../spelling.js'
import { isAlike, isGroup, mapFields, pick, type Values } from '../values.js'
import { type Rules, walk } from '../walk.js'
import type { Controls } from './controls.js'
import type { Control } from './page.js'

/** What the form shows, and what it has told since the last look. */
export interface Look {
  /** The record with her changes, as the backend spells it. */
  readonly shown: Values
  /** What the form gave at the last look, and what it gives now. */
  readonly seen: Values
  readonly now: Values
  /** The fields that the form has named. Undefined for a form that does not follow its controls. */
  readonly named: readonly Path[] | undefined
  /** The control of her last input. */
  readonly control: Control | undefined
}

export interface Reading {
  /** `shown` with the changes since the last look. */
  readonly values: Values
  /** The form shows a value that is neither hers nor the record's. */
  readonly isOff: boolean
  /** One of the changes is that of her last input. */
  readonly isTyped: boolean
}

export class Reader {
  readonly #controls: Controls
  /** The controls whose text the browser cannot parse. Their fields keep their values, although the form gives none. */
  readonly #unparsed = new Map<Control, Path>()
  /** The control of her last input, and its field's value before she began there. */
  #begun: { readonly control: Control; readonly value: unknown } | undefined

  constructor(controls: Controls) {
    this.#controls = controls
  }

  get unparsed(): Control[] {
    return [...this.#unparsed.keys()]
  }

  /** Forgets what she has typed into those controls. */
  clear(): void {
    for (const control of this.#unparsed.keys()) control.value = ''
    this.#unparsed.clear()
    this.#begun = undefined
  }

  read({ shown, seen, now, named, control }: Look, base: Values): Reading {
    const above = (path: Path): Path[] => named?.filter((one) => startsWith(path, one)) ?? []
    const isSet = (path: Path): boolean => above(path).some(({ length }) => length === path.length)
    // An object that she has set is whole, so she can delete a key. A list is also named when one of its rows moves.
    const isWhole = (path: Path): boolean => !named || above(path).some((one) => !Array.isArray(valueAt(now, one)))
    const emptied = this.#takeEmptied()
    let [isOff, isTyped] = [false, false]

    /** A control that has just come brings the form's default value, which is no change of hers. */
    function hasCome({ base: old, current, unsaved }: Three, path: Path): boolean {
      if (old !== undefined || isWhole(path) || isIndex(path.at(-1))) return false
      // An empty list has no control, so a form that follows its controls lacks it until the first row.
      if (isSet(path) && isAlike(current, [])) return false
      isOff ||= current !== undefined && !isEcho(unsaved, current) && !isAlike(spelledLike(current, unsaved), current)
      return current !== undefined || above(path).length === 0
    }
    const leaf: Rules['leaf'] = (three, path) => {
      const { base: old, current, unsaved } = three
      if (unsaved === undefined) return isSet(path) ? null : undefined
      if (hasCome(three, path) || (named && !isSet(path) && this.#controls.wears(path, old, unsaved))) return current
      if (Array.isArray(unsaved) && Array.isArray(current))
        return [...unsaved, ...this.#controls.unoffered(path, current).filter((one) => !unsaved.includes(one))]
      if (!control || !this.#shows(control, path, unsaved)) return unsaved
      isTyped = true
      this.#controls.learn(control, path)
      if (this.#begun?.control !== control || isAlike(current, valueAt(base, path)))
        this.#begun = { control, value: current }
      if (!control.validity.badInput) return typeof unsaved === 'number' ? exact(unsaved, control) : unsaved
      this.#unparsed.set(control, path)
      // On her way to 31 June the control has shown 3 June, which she never meant.
      return control.type === 'number' ? current : this.#begun.value
    }
    const whole: Rules['whole'] = (three, path, walkParts) =>
      Array.isArray(three.unsaved) && hasCome(three, path) ? three.current : walkParts()
    const leavesOut = (path: Path): boolean => !isSet(path) && (path.length === 1 || !isWhole(path))
    // A form that takes its values later gives them back as a change.
    const echoed = Object.keys(now).filter(
      (field) => !isAlike(seen[field], now[field]) && isAlike(shown[field], now[field]),
    )
    const from = emptied.reduce((values, path) => withValue(values, path, valueAt(shown, path)), {
      ...seen,
      ...pick(now, echoed),
    })
    const values = walk({ base: from, current: shown, unsaved: now }, { leaf, whole, leavesOut }) as Values
    return { values: values === shown ? shown : respelled(values, base), isOff, isTyped }
  }

  /**
   * What the form has to get in order to show `values`, after it has shown `shown` and given `seen`. A text that she is
   * typing stays, also if the backend has tidied it.
   */
  toShow(values: Values, shown: Values, seen: Values, control: Control | undefined): Values {
    const typing = control && isActive(control) ? control.value : undefined
    const held = [...this.#unparsed.values()].map(String)
    const leaf: Rules['leaf'] = ({ current, unsaved }, path) => {
      // An adapter may only assign the fields that it gets.
      if (unsaved === undefined) return path.length === 1 ? (Array.isArray(current) ? [] : null) : undefined
      if (current === undefined || (typeof unsaved === 'object' && unsaved && !(unsaved instanceof Date)))
        return unsaved
      const isTyping = typing !== undefined && `${current}` === typing && isEcho(current, unsaved)
      const isSpelling = !isAlike(current, unsaved) && isAlike(spelledLike(unsaved, current), unsaved)
      return isTyping || isSpelling || held.includes(`${path}`) ? current : unsaved
    }
    const leavesOut = (path: Path): boolean => valueAt(shown, path) === undefined
    const three = { base: seen, current: seen, unsaved: this.#controls.showable(values) }
    return walk(three, { leaf, leavesOut, isSame: Object.is, pairing: 'any' }) as Values
  }

  /** The paths of those controls that have a text again which the browser can parse. No event tells of an empty date. */
  #takeEmptied(): Path[] {
    const ended = [...this.#unparsed].filter(([control]) => !control.isConnected || !control.validity.badInput)
    for (const [control] of ended) this.#unparsed.delete(control)
    return ended.flatMap(([control, path]) => (control.isConnected && !control.value ? [path] : []))
  }

  /** True if this is the control of that value. One without a name is found by its text. */
  #shows(control: Control, path: Path, value: unknown): boolean {
    const named = this.#controls.at(path)
    if (named.length > 0) return named.includes(control)
    return isEcho(control.value, value) || (typeof value === 'number' && Number(control.value) === value)
  }
}

/** Each changed value, spelled like the saved one. A new row follows the first saved row. */
export function respelled(values: Values, base: Values): Values {
  function spell(old: unknown, value: unknown): unknown {
    if (isGroup(value)) return mapFields(value, (one, name) => spell(valueAt(old, [name]), one))
    return spelledLike(old, value)
  }
  const leaf: Rules['leaf'] = ({ base: old, unsaved }, path) => {
    const sample =
      old ??
      valueAt(
        base,
        path.map((key) => (isIndex(key) ? '0' : key)),
      )
    return spell(sample, unsaved)
  }
  const fields = Object.keys(values).filter((field) => !isAlike(base[field], values[field]))
  const changed = fields.map((field) => [
    field,
    walk({ base: base[field], current: base[field], unsaved: values[field] }, { leaf }, [field]),
  ])
  return { ...values, ...Object.fromEntries(changed) }
}

/** The control's text, if the form has made a number of it that loses digits. */
function exact(number: number, { value }: Control): number | string {
  return Number(value) === number && typeof numberOf(value, false) === 'string' ? value : number
}

function withValue<T>(values: T, [key, ...rest]: Path, value: unknown): T {
  if (key === undefined) return value as T
  const copy = Array.isArray(values) ? [...values] : { ...(values as object) }
  return Object.assign(copy, { [key]: withValue(valueAt(values, [key]), rest, value) }) as T
}

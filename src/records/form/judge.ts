/** Tells a change that a widget has made for her from one by which the app fills its form. */
import { isIndex, shapeOf } from '../paths.js'
import { idOf } from '../rows.js'
import { differences, encode, isAlike, isGroup, only, type Values } from '../values.js'
import { applied, eachChange } from '../walk.js'

/** The app's query may answer with a record that is so many loads and saves old. */
const knownMax = 8

/** The form has gone from one set of values to another. */
export interface Change {
  readonly from: Values
  readonly to: Values
  /** What she had before her eyes, in the fields where that may not be the record's newest value. */
  readonly seen?: Values | undefined
}

export class Judge {
  readonly #known: Values[] = []
  /** The changes that widgets have made later than her action. They may take those back, as a lookup of her postcode does. */
  readonly #ofWidgets = new Set<string>()
  #doubtful: Change | undefined

  /** True if the last change that counted as hers may also be a record that the page has not loaded yet. */
  get hasDoubt(): boolean {
    return Boolean(this.#doubtful)
  }

  /** Judges a change that has come some time after her action. `base` has the saved values. */
  isHers(change: Change, base: Values): boolean {
    const [before, after] = [changesIn(base, change.from), changesIn(base, change.to)]
    const [old, now] = [[...before.keys()], [...after.keys()]]
    const takesBack = old.some((key) => !after.has(key) && !this.#ofWidgets.has(key))
    if (takesBack || this.#known.some((record) => isFilledBy(record, change, base))) return false
    for (const key of now) if (!before.has(key)) this.#ofWidgets.add(key)
    if (old.every((key) => !isAlike(before.get(key), after.get(key)))) this.#doubtful = change
    return true
  }

  /** The backend has answered. Gives the change that has turned out to be the app's. */
  hear(record: Values, base: Values): Change | undefined {
    const doubtful = this.#doubtful
    this.#doubtful = undefined
    if (!isAlike(record, this.#known[0])) this.#known.unshift(record)
    this.#known.splice(knownMax)
    return doubtful && isFilledBy(record, doubtful, base) ? doubtful : undefined
  }

  /** She has pressed Save, so all that the form shows is meant. */
  confirm(): void {
    this.#doubtful = undefined
  }
}

/** True if it only removes one row. */
export function isRemoval({ from, to }: Change): boolean {
  const removes: boolean[] = []
  eachChange(from, to, ({ unsaved }, path) => removes.push(unsaved === undefined && isIndex(path.at(-1))))
  return removes.length === 1 && removes.every(Boolean)
}

/** True if the change has given the form values of that record, and some of those are not the saved ones. */
function isFilledBy(record: Values, { from, to }: Change, base: Values): boolean {
  const fields = differences(from, to)
  const has = (values: Values): boolean =>
    isAlike(only(to, fields), only(values, fields)) || isAlike(applied(values, from, to), values)
  return has(record) && !has(base)
}

/** Her value of each change, under a key that stays while rows move. */
function changesIn(base: Values, values: Values): Map<string, unknown> {
  const changes = new Map<string, unknown>()
  eachChange(base, values, ({ base: old, unsaved }, path) => {
    let key = old === undefined && isGroup(unsaved) ? `${shapeOf(path)} ${idOf(unsaved)}` : encode(path)
    while (changes.has(key)) key += '+'
    changes.set(key, unsaved)
  })
  return changes
}

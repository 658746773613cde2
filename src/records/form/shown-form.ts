/** A form that shows a record. It gives her changes, and takes back those by which the app has filled it. */
import { typeOf } from '../../client/arguments.js'
import { report } from '../../client/observable.js'
import type { Kinds } from '../draft.js'
import type { RecordError } from '../errors.js'
import type { Path } from '../paths.js'
import { copyOf, differences, isAlike, isGroup, mapFields, only, type Values } from '../values.js'
import { applied } from '../walk.js'
import { type Adapter, adapterOf, type Cause, isElement } from './adapter.js'
import { Caret } from './caret.js'
import { Controls } from './controls.js'
import { type Change, isRemoval, Judge } from './judge.js'
import { followResets, listen, renderingAtOnce } from './page.js'
import { Person } from './person.js'
import { Reader } from './reading.js'
import { Submits } from './submits.js'

/** No event tells of a script's change of a plain control, so the page looks so often, ms. */
const lookEvery = 250
/** An app that sets its values again so often in a row keeps them, since it does that at each render. */
const restoresMax = 10
/** A longer pause between two of those ends such a row, ms. */
const restoresWithin = 250

export interface Listeners {
  /** `takeChange` may have a change. */
  changed(): void
  /** She has pressed the form's reset button. */
  discard(): void
  /** The app may know a newer record. */
  outdated(): void
  /** The app has put these values into the form. */
  filled(values: Values): void
}

export class ShownForm {
  readonly submits: Submits
  readonly #adapter: Adapter
  readonly #listeners: Listeners
  readonly #signal: AbortSignal
  readonly #page: Document | undefined
  readonly #isPlain: boolean
  readonly #controls: Controls
  readonly #person: Person
  readonly #caret: Caret
  readonly #reader: Reader
  readonly #judge = new Judge()
  /** The record with her changes, as the backend spells it. Undefined before the first `show`. */
  #shown: Values | undefined
  #base: Values = {}
  /** What the form gave last. It may have made other values of those that it was given. */
  #seen: Values = {}
  /** What the form has told since then. */
  #told: { readonly causes: Set<Cause>; readonly paths: Path[] } | undefined
  #isSetting = false
  #restores = { count: 0, at: 0 }
  #checking: ReturnType<typeof setTimeout> | undefined
  /** She has left the control of her last input since the last check. */
  #hasLeft = false
  #isMarked = false
  #hasTakenEarly = false

  /** Throws `TypeError` for anything but a form. */
  constructor(form: unknown, listeners: Listeners, signal: AbortSignal, adapter = adapterOf(form, signal)) {
    const page = isElement(form) ? form.ownerDocument : globalThis.document
    // No form tells that a text which the browser cannot parse has become an empty one.
    const look = (): void => {
      if (this.#shown && (adapter.hasStrays?.() || this.#isMarked || this.#reader.unparsed.length > 0))
        listeners.changed()
    }
    this.#adapter = adapter
    this.#listeners = listeners
    this.#signal = signal
    this.#page = page
    this.#isPlain = isElement(form)
    this.#controls = new Controls(isElement(form) ? form : page, () => this.#followPage(), signal, adapter.takes)
    this.#person = new Person(page, look, signal)
    this.#caret = new Caret(page, this.#controls, signal)
    this.#reader = new Reader(this.#controls)
    this.submits = new Submits(adapter, () => ({ base: this.#base, input: this.#shown ?? {}, raw: this.#seen }))

    const submitting = (isSubmitting: boolean): void => this.submits.hear(isSubmitting, listeners.changed)
    const filled = (values: Values): void => void (this.#isSetting || listeners.filled(values))
    const stop = adapter.subscribe({ changed: this.#hear, filled, submitting, outdated: listeners.outdated })
    if (typeof stop !== 'function')
      throw new TypeError(`form.subscribe: expected it to return a function, got ${typeOf(stop)}`)
    const looking = adapter.hasStrays && setInterval(look, lookEvery)
    signal.addEventListener('abort', () => {
      clearInterval(looking)
      stop()
    })
    const isOwn = (element: unknown): boolean =>
      Boolean(this.#shown) && (element === form || (!this.#isPlain && this.#controls.hasForm(element)))
    followResets(this.#isPlain ? (form as HTMLFormElement) : page, isOwn, listeners.discard, signal)
    // A text that the backend has tidied is shown when she leaves it.
    const leave = ({ target }: Event): void => {
      this.#hasLeft ||= target === this.#person.control
      if (this.#hasLeft) this.#checkSoon()
    }
    if (page) listen(page, 'focusout', leave, signal)
  }

  get kinds(): Kinds {
    return this.#controls.kindsOf(this.#shown ?? {})
  }

  /** What it shows of its record. */
  get shown(): Values | undefined {
    return this.#shown
  }

  /** True if the form has told of a change that is not taken yet. */
  get hasNews(): boolean {
    return Boolean(this.#told)
  }

  /**
   * Her change since the last call. `isSave`: a value that the app has just set is meant to be saved. Throws `RecordError`
   * for a value that no draft can hold.
   */
  takeChange(isSave = false): Change | undefined {
    const [shown, seen, { causes, paths = [] } = {}] = [this.#shown, this.#seen, this.#told]
    if (this.#isSetting) return undefined
    this.#told = undefined
    if (isSave) this.#judge.confirm()
    if (!shown) return undefined
    const now = this.read()
    this.#seen = now
    if (causes?.has('reset')) return this.#restore(seen)

    const acted = causes?.has('person') ? 'now' : this.#person.acted
    const named = this.#adapter.followsControls ? paths : undefined
    const { values, isOff, isTyped } = this.#reader.read(
      { shown, seen, now, named, control: this.#person.control },
      this.#base,
    )
    if (!isAlike(seen, now)) this.#person.told()
    const change = isAlike(shown, values) ? undefined : { from: shown, to: values }
    const isSure =
      acted === 'now' || (acted === 'input' && isTyped) || (acted === 'click' && change && isRemoval(change))
    if (change && !isSure) {
      if ((acted === 'never' && !isSave) || !this.#judge.isHers(change, this.#base)) return this.#restore(seen)
      if (isSave) this.#judge.confirm()
      if (this.#judge.hasDoubt) this.#listeners.outdated()
    }
    if (change) this.#restores.count = 0
    this.#shown = change?.to ?? shown
    if (isOff && this.#mayRestore()) this.#draw(this.#shown)
    return change && { ...change, seen: this.#adapter.seenBefore?.(change) }
  }

  /** What she has changed in a form that has come with values, before its first `show`. */
  takeEarly(saved: Values): Change | undefined {
    if (this.#hasTakenEarly) return undefined
    this.#hasTakenEarly = true
    return this.#adapter.takeEarly?.(saved)
  }

  /** The backend has answered. Gives the change that takes back one which has turned out to be the app's. */
  hear(record: Values): Change | undefined {
    const change = this.#judge.hear(record, this.#base)
    return change && { from: change.to, to: change.from }
  }

  /** True if `show` would set values, so her last change has to be taken first. */
  isBehind(values: Values): boolean {
    return Boolean(this.#shown) && !this.#isSetting && !isAlike(this.#shown, values)
  }

  /** Sets only the values that differ, so her focus, her caret and her half-typed texts stay. */
  show(values: Values, base: Values): void {
    const [shown, isNewBase] = [this.#shown, !isAlike(this.#base, base)]
    if (this.#isSetting) return
    const isNew = !isAlike(shown, values)
    this.#shown = values
    this.#base = base
    this.#controls.follow(values)
    if (isNew || !shown) this.#person.forget()
    if (!shown) this.#set(values, base, true)
    else if (isNew) {
      this.#caret.move(shown, values)
      this.#draw(shown)
    } else if (isNewBase) this.#quietly(() => this.#adapter.setBase?.(this.#defaultsFor(this.#seen)))
  }

  /** Her draft has ended, so no later change of the app answers her. `isDiscarded`: her unparsed texts go too. */
  settle(isDiscarded: boolean): void {
    this.#person.forget()
    if (!isDiscarded || !this.#shown) return
    this.#reader.clear()
    this.#draw(this.#shown)
  }

  /** Takes another record's values out of the form, until its own have loaded. `left`: what that record has shown. */
  clear(blank: Values, left: Values = {}): void {
    const values = { ...(emptied(this.#shown ?? left) as Values), ...blank }
    this.#set(values, values, true)
  }

  /** As `clear`, and the form gives no change until the next `show`. */
  hide(blank: Values): void {
    if (!this.#shown) return
    this.clear(blank)
    this.#shown = undefined
    this.#reader.clear()
  }

  /** Throws `RecordError` for a value that no draft can hold. */
  read(): Values {
    return this.#adapter.get()
  }

  /** Marks the controls whose text the browser cannot parse, and gives an error for the first. */
  markUnparsed(): RecordError | undefined {
    const error = this.#controls.markUnparsed(this.#reader.unparsed)
    this.#isMarked = Boolean(error)
    return error
  }

  lacks(field: string): boolean {
    return this.#controls.lacks(field)
  }

  /** Her values without the rows that have left a plain form for an unknown reason. It tells of each row once. */
  takeWithoutMissing(): Values | undefined {
    const rest = this.#adapter.takeWithoutMissing?.()
    return rest && applied(this.#shown, this.#seen, rest)
  }

  setReadOnly(isReadOnly: boolean): void {
    this.#adapter.setReadOnly?.(isReadOnly)
  }

  readonly #hear = (cause: Cause, path?: Path): void => {
    if (this.#isSetting || this.#signal.aborted) return
    const isFirst = !this.#told
    const isHers = cause === 'person' || (cause === 'unknown' && this.#person.acted === 'now')
    this.#told ??= { causes: new Set(), paths: [] }
    this.#told.causes.add(isHers ? 'person' : cause)
    if (path) this.#told.paths.push(path)
    if (isHers) this.#listeners.changed()
    // React Hook Form's option `values` sets each field by its name, and only then tells of a reset.
    else if (isFirst) queueMicrotask(() => this.#told && !this.#signal.aborted && this.#listeners.changed())
  }

  /** The app has filled the form, so it shows the record and her draft again. */
  #restore(before: Values): undefined {
    const shown = this.#shown as Values
    if (!this.#mayRestore()) return
    this.#listeners.filled(only(this.#seen, differences(before, this.#seen)))
    this.#caret.move(shown, shown)
    this.#draw(shown, true)
    this.#listeners.outdated()
  }

  #mayRestore(): boolean {
    const [{ count, at }, now] = [this.#restores, Date.now()]
    this.#restores = { count: now - at < restoresWithin ? count + 1 : 0, at: now }
    return this.#restores.count <= restoresMax
  }

  /** `before`: what the form has shown until now. */
  #draw(before: Values, isReset = false): void {
    const next = this.#reader.toShow(this.#shown as Values, before, this.#seen, this.#person.control)
    if (!isAlike(next, this.#seen) || before !== this.#shown) this.#set(next, this.#defaultsFor(next), false)
    else if (isReset) this.#quietly(() => this.#adapter.setBase?.(this.#defaultsFor(next)))
  }

  /** A field without a change has the form's own spelling, so that the form does not count it as dirty. */
  #defaultsFor(values: Values): Values {
    const changed = differences(this.#base, this.#shown ?? {})
    const base = this.#controls.showable(this.#base)
    const kept = this.#reader.toShow(this.#shown ?? {}, {}, values, this.#person.control)
    return copyOf({ ...kept, ...Object.fromEntries(changed.map((field) => [field, base[field]])) }, 'form')
  }

  #set(values: Values, base: Values, isOther: boolean): void {
    this.#quietly(() => {
      renderingAtOnce(this.#page, () => this.#adapter.set(copyOf(values, 'form'), copyOf(base, 'form'), isOther))
      this.#seen = this.read()
    })
    queueMicrotask(() => this.#signal.aborted || this.#caret.restore(!this.#isPlain))
    this.#checkSoon()
  }

  #quietly(set: () => void): void {
    this.#isSetting = true
    try {
      set()
    } finally {
      this.#isSetting = false
    }
  }

  #followPage(): void {
    queueMicrotask(() => this.#signal.aborted || this.#caret.follow())
    this.#checkSoon()
  }

  /** When the form has drawn, its controls show what they cannot take. */
  #checkSoon(): void {
    if (!this.#page) return
    this.#checking ??= setTimeout(() => {
      const hasLeft = this.#hasLeft
      this.#checking = undefined
      this.#hasLeft = false
      if (this.#signal.aborted || !this.#shown) return
      this.#listeners.changed()
      try {
        const isMisread = this.#controls.check(this.#shown, !this.#isPlain)
        if (isMisread || hasLeft) this.#draw(this.#shown)
      } catch (error) {
        report(error)
      }
    })
  }
}

/** A form keeps a field that it is not given. */
function emptied(value: unknown): unknown {
  if (isGroup(value)) return mapFields(value, emptied)
  return Array.isArray(value) ? [] : typeof value === 'string' ? '' : typeof value === 'boolean' ? false : null
}

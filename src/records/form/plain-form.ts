/** The values of a `<form>`, by the names of its controls. A name such as `address.street` is a path. */
import { plain } from '../../forms/dom.js'
import { hasOption, isWriting } from '../../forms/values.js'
import { isIndex, place, valueAt } from '../paths.js'
import { encode, isGroup, mapFields, type Values } from '../values.js'
import type { Adapter, Listener } from './adapter.js'
import { type Control, listen, watchControls } from './page.js'
import { entriesOf, type Naming } from './plain-entries.js'
import { show, stateOf, valueIn } from './plain-field.js'
import type { Entry, Slot } from './plain-list.js'
import { Removals, type Tie } from './plain-removals.js'
import { type Field, Rows, withSameRows } from './plain-rows.js'

type Lock = 'readOnly' | 'disabled'

/** What a control has shown last. Until that changes, its field keeps its exact value. */
interface Written {
  readonly state: string
  /** The value for which it stands, encoded. */
  readonly value: string | undefined
  /** The last value that tells the field's type. */
  readonly sample: unknown
  /** True for a select that has had no option for a part of that value. */
  readonly lacksOption: boolean
}

export class PlainForm implements Adapter {
  readonly #form: HTMLFormElement
  readonly #naming: Naming | undefined
  readonly #rows = new Rows()
  readonly #removals = new Removals(this.#rows)
  readonly #written = new WeakMap<Control, Written>()
  readonly #secrets = new Set<string>()
  readonly #filled = new Set<string>()
  readonly #locked = new Map<Control, Lock>()
  readonly #look: () => void
  /** What the form was given, with her changes since. Each entry of a list is an object, so that a slot can hold it. */
  #values: Values = {}
  #base: Values = {}
  /** Undefined until the form is filled. */
  #fields: Field[] | undefined
  /** The names that their controls had then. */
  #names: readonly string[] = []
  #listener: Listener | undefined
  #isReadOnly = false

  constructor(form: HTMLFormElement, signal: AbortSignal, naming?: Naming) {
    this.#form = form
    this.#naming = naming
    this.#look = watchControls(form, (records) => this.#follow(records), signal)
    // A control outside the form can belong to it by its attribute `form`.
    let last: Event | undefined
    const hear = (event: Event): void => {
      const isNew = event !== last
      last = event
      if (isNew && (event.target as Control).form === form && !isWriting) this.#listener?.changed('person')
    }
    for (const target of [form, form.ownerDocument]) {
      listen(target, 'input change', hear, signal, false)
      listen(target, 'click', (event) => this.#removals.click(event.composedPath()[0] as Element), signal)
    }
    signal.addEventListener('abort', () => this.setReadOnly(false))
  }

  /** The rows that the page has drawn, in its order. */
  get slots(): readonly Slot[] {
    this.#look()
    return this.#rows.slots
  }

  subscribe(listener: Listener): () => void {
    this.#listener = listener
    return () => {
      this.#listener = undefined
    }
  }

  get(): Values {
    this.#look()
    if (!this.#fields) return this.#unfilled()
    const strays = this.#fields.filter((field) => field.controls.some(this.#isStray))
    // A framework may have given a row's controls to another row.
    if (strays.some(isTie)) this.#tie(true)
    for (const field of strays.length > 0 ? this.#fields : []) {
      const changed = field.controls.find(this.#isStray)
      if (!changed) continue
      this.#read(field, changed)
      // A script that only prepares a blank row, as by a hidden key, adds none.
      if (changed.type !== 'hidden') for (const slot of field.slots) if (!slot.row) this.#add(slot)
    }
    return unboxed(this.#values)
  }

  set(values: Values, base: Values): void {
    this.#look()
    this.#values = withSameRows(this.#values, boxed(values))
    this.#base = boxed(base)
    this.#tie(false)
    // The app's listeners may have answered one value by emptying another.
    if (this.hasStrays()) this.#tie(false)
  }

  setBase(base: Values): void {
    this.#base = boxed(base)
  }

  hasStrays(): boolean {
    this.#look()
    return Boolean(this.#fields?.some(({ controls }) => controls.some(this.#isStray)))
  }

  takeWithoutMissing(): Values | undefined {
    const missing = this.#removals.takeMissing()
    return missing.size > 0 ? unboxed(this.#values, missing) : undefined
  }

  setReadOnly(isReadOnly: boolean): void {
    if (isReadOnly === this.#isReadOnly) return
    this.#isReadOnly = isReadOnly
    this.#lock()
  }

  readonly #isStray = (control: Control): boolean => {
    const written = this.#written.get(control)
    return written !== undefined && written.state !== stateOf(control)
  }

  #all(): Control[] {
    return [...plain(this.#form).elements] as Control[]
  }

  #entries(): Entry[] {
    return entriesOf(this.#all(), this.#values, this.#secrets, this.#naming)
  }

  #unfilled(): Values {
    const values = {}
    for (const { controls, path } of this.#entries())
      if (!path.some(isIndex)) place(values, path, valueIn(controls, controls[0] as Control, undefined))
    return values
  }

  /** Controls and options that the app adds later get their values too. */
  #follow(records: readonly MutationRecord[]): void {
    if (this.#fields) {
      const [text, old] = [encode(this.#values), this.#fields.flatMap(({ controls }) => controls)]
      const known = new Set([...old, ...this.#names])
      const before = this.#rows.slots.flatMap((slot): Tie[] => (slot.row ? [[slot.row, slot]] : []))
      const selects = records.flatMap(({ target }) => plain(target as Element).closest?.('select') ?? [])
      for (const select of selects) this.#forget(select as Element as Control)
      this.#tie(true)
      const hasElements = records.some(({ addedNodes }) => [...addedNodes].some(({ nodeType }) => nodeType === 1))
      const hasFields = this.#fields.some(
        ({ controls }) => !known.has(controls[0] as Control) && !known.has(`${controls[0]?.name}`),
      )
      const tied = encode(this.#values)
      this.#removals.judge(before, hasFields ? 'fields' : hasElements ? 'elements' : 'nothing')
      if (encode(this.#values) !== tied) this.#listener?.changed('person')
      else if (tied !== text) this.#listener?.changed('script')
    }
    this.#lock()
  }

  /** Gives each field its owner, and shows the values that its controls lack. */
  #tie(isNews: boolean): void {
    const owners = new Map(this.#fields?.map(({ controls: [first], owner }) => [first, owner]))
    const isStray = (control: Control): boolean => isNews && this.#isStray(control)
    const drawing = { isNews, isStray, drawsIds: Boolean(this.#naming) }
    const fields = this.#rows.tie(this.#entries(), this.#values, this.#base, drawing)
    const { added, vacated } = this.#rows
    this.#fields = fields
    this.#names = fields.map(({ controls }) => `${controls[0]?.name}`)
    let isOutdated = false
    const defaults = {}
    for (const slot of added) this.#add(slot)
    for (const field of fields) {
      const { controls, owner, path, slots } = field
      const [first, value] = [controls[0] as Control, valueAt(owner, path)]
      const [written, slot] = [this.#written.get(first), slots.at(-1)]
      const isVacated = slots.some((one) => vacated.includes(one) && !one.row)
      const isMoved = owners.has(first) && owners.get(first) !== owner
      // A control that no record has, such as a hidden token, is the app's own. So are the defaults of a blank row.
      const isOwn = value === undefined && slot !== undefined && !slot.row && !isVacated
      const isToken =
        value === undefined &&
        (this.#naming ? !slot : first.type === 'hidden' && controls.length === 1) &&
        !this.#filled.has(first.name) &&
        `${path}` !== 'id'
      const isShown = written && !isVacated && !isMoved && written.value === encode(value)
      if (isShown && (isNews || !controls.some(this.#isStray))) continue
      if (!isOwn && !isToken && !(isTie(field) && slot?.id)) {
        this.#filled.add(first.name)
        const drawn = first.value
        if (isNews && !written && !slot) place(defaults, path, valueIn(controls, first, undefined))
        show(controls, unboxed(value))
        isOutdated ||= isNews && !written && drawn !== '' && drawn !== first.value && first.localName !== 'select'
      }
      this.#note(field, value)
    }
    if (Object.keys(defaults).length > 0) this.#listener?.filled(defaults)
    if (isOutdated) this.#listener?.outdated()
  }

  /** Takes the value of a field from its controls. */
  #read(field: Field, changed: Control): void {
    const { controls, owner, path } = field
    const value = isTie(field)
      ? valueAt(owner, path)
      : boxed(valueIn(controls, changed, this.#written.get(changed)?.sample))
    if (!isTie(field)) place(owner, path, value)
    this.#note(field, value, false)
  }

  /** A spare row becomes a row of the record, with all that its controls show. A copy of a row lacks that row's id. */
  #add(slot: Slot): void {
    this.#rows.fill(slot)
    for (const field of this.#fields ?? []) {
      const [first] = field.controls as [Control]
      if (field.slots.at(-1) !== slot) continue
      this.#read(field, first)
    }
  }

  #note({ controls }: Field, value: unknown, isSample = true): void {
    for (const control of controls) {
      const old = this.#written.get(control)?.sample
      const sample =
        isSample && [unboxed(value) ?? []].flat().length > 0
          ? unboxed(value)
          : (old ?? (Array.isArray(value) ? [] : undefined))
      const lacks = (one: unknown): boolean => one !== '' && !hasOption(control, `${one}`)
      const lacksOption = control.localName === 'select' && [unboxed(value) ?? []].flat().some(lacks)
      this.#written.set(control, { state: stateOf(control), value: encode(value), sample, lacksOption })
    }
  }

  /** A select with other options has to show its value anew. In a form that posts, a script chooses by a new option. */
  #forget(select: Control): void {
    const written = this.#written.get(select)
    if (written && (!this.#naming || written.lacksOption))
      this.#written.set(select, { ...written, state: stateOf(select), value: '' })
  }

  #lock(): void {
    if (!this.#isReadOnly) {
      for (const [control, how] of this.#locked) control[how] = false
      this.#locked.clear()
      return
    }
    for (const control of this.#all()) {
      if (!/^(input|select|textarea|button)$/.test(control.localName) || control.type === 'hidden') continue
      const how = /^(select|checkbox|radio|range|color|file|button|submit|reset|image)/.test(control.type)
        ? 'disabled'
        : 'readOnly'
      if (control[how] || control.closest('[data-comity-ignore]')) continue
      control[how] = true
      this.#locked.set(control, how)
    }
  }
}

/** A row's hidden id only tells which row the app has drawn, and never changes one. */
function isTie({ controls: [first], path, slots }: Field): boolean {
  return slots.length > 0 && `${path}` === 'id' && first?.type === 'hidden'
}

/** Puts each entry of a list that is no object into one, under the key ''. */
function boxed<T>(value: T): T {
  if (Array.isArray(value)) return value.map((one) => (isGroup(one) ? boxed(one) : { '': boxed(one) })) as T
  return (isGroup(value) ? mapFields(value, boxed) : value) as T
}

/** A copy without those objects, and without the rows of `left`. */
function unboxed<T>(value: T, left?: ReadonlySet<unknown>): T {
  if (Array.isArray(value))
    return value.filter((one) => !left?.has(one)).map((one) => unboxed('' in one ? one[''] : one, left)) as T
  return (isGroup(value) ? mapFields(value, (one) => unboxed(one, left)) : value) as T
}

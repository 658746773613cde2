/** A form that a server has rendered. It is a plain form that has come with values, widgets and buttons for its rows. */
import type { Choice } from '../records/draft.js'
import type { Adapter, Listener } from '../records/form/adapter.js'
import { isPrivate } from '../records/form/controls.js'
import type { Change } from '../records/form/judge.js'
import { type Control, isControl, listen } from '../records/form/page.js'
import type { Naming } from '../records/form/plain-entries.js'
import { PlainForm } from '../records/form/plain-form.js'
import { isListKey } from '../records/paths.js'
import { differences, isAlike, only, type Values } from '../records/values.js'
import { followChoosers } from './choosers.js'
import { type Arrival, Early, hasDefault, reset } from './early.js'
import { isStamp, type Names, startOf } from './names.js'
import { offer } from './options.js'
import { controlsOf, isUnstorable, type Reading, readForm } from './read.js'
import { DrawnRows } from './rows.js'

export class RenderedForm implements Adapter {
  readonly page: string | undefined
  readonly element: HTMLFormElement
  /** Gives the options that the record and her draft need. */
  choices: () => readonly Choice[] = () => []
  readonly #naming: Naming
  readonly #plain: PlainForm
  readonly #rows: DrawnRows
  readonly #early: Early
  /** The hidden controls that the page's scripts have filled, as with a time zone. They post as they are. */
  readonly #own = new Set<string>()
  readonly #stamps: Map<Control, string>
  /** The last value of each field that the form has had by itself. */
  #seen: Values
  /** The value of the record or her draft for which each of those stands. An editor spells a text in its own way. */
  #known: Values = {}
  #isFilled = false
  #isLocked = false

  /** `page`: the path that leads to this form, if the page's own does not. */
  constructor(element: HTMLFormElement, names: Names, arrival: Arrival, page: string | undefined, signal: AbortSignal) {
    this.element = element
    this.page = page
    this.#naming = { takes: (one) => names.takes(one) && !this.#own.has(one.name), pathOf: names.pathOf.bind(names) }
    this.#early = new Early(element, (form) => readForm(form, names).values, arrival, signal)
    followChoosers(element, signal)
    this.#plain = new PlainForm(element, signal, this.#naming)
    this.#rows = new DrawnRows(element, this.#plain)
    this.#seen = this.read().values
    this.#stamps = new Map(controlsOf(element).flatMap((one) => (isStamp(one) ? [[one, one.value]] : [])))
    // Such a link is a widget's button, which no attribute disables.
    const refuse = (event: Event): void => {
      const isButton = (event.target as Element).closest('a[href="#"], a[href^="javascript:"], a[role=button]')
      if (!this.#isLocked || !isButton || (event.target as Element).closest('[data-comity-ignore]')) return
      event.preventDefault()
      event.stopPropagation()
    }
    listen(element, 'click', refuse, signal)
  }

  readonly takes = (control: Control): boolean => this.#naming.takes(control)
  readonly hasStrays = (): boolean => this.#plain.hasStrays()
  readonly get = (): Values => this.#plain.get()
  readonly setBase = (base: Values): void => this.#plain.setBase(base)
  readonly subscribe = (listener: Listener): (() => void) => this.#plain.subscribe(listener)
  readonly takeWithoutMissing = (): Values | undefined => this.#plain.takeWithoutMissing()

  /** The hidden controls that still have what the server gave them. */
  get stamps(): string[] {
    return [...this.#stamps].flatMap(([{ name, value }, first]) => (value === first ? name : []))
  }

  get hasGaps(): boolean {
    return this.#rows.hasHidden
  }

  /** True if it posts a value that no draft has, so that only the browser can post it. */
  get hasMore(): boolean {
    const controls = controlsOf(this.element)
    const isCustom = ({ localName, name }: Control): boolean => localName.includes('-') && !this.#onlyOf(name)
    const isChanged = (one: Control): boolean => isPrivate(one, new Set()) && isControl(one) && !hasDefault(one)
    return controls.some((one) => isUnstorable(one) || this.isEditor(one) || isCustom(one) || isChanged(one))
  }

  /** What the controls have now. */
  read(countsFiles = false): Reading {
    return readForm(this.element, this.#naming, countsFiles)
  }

  set(values: Values, base: Values): void {
    const lacking = this.#isFilled ? this.#rows.lackingOf(this.get()) : {}
    this.#isFilled = true
    offer(this.element, this.choices())
    this.#plain.set(values, base)
    this.unlocked(() => this.#rows.draw(values, lacking))
    // The rows that have just come lack them too.
    offer(this.element, this.choices())
    this.#plain.hasStrays()
  }

  takeEarly(saved: Values): Change {
    for (const { name, type, value } of controlsOf(this.element))
      if (type === 'hidden' && value && saved[name] === '' && this.#seen[name] === value) this.#own.add(name)
    const now = this.read().values
    const change = this.#early.changeOf(now, saved)
    this.#seen = now
    this.#known = {
      ...saved,
      ...only(
        now,
        Object.keys(now).filter((field) => this.isEditor(field)),
      ),
      ...change.to,
    }
    // After Back, a browser puts the row that she has added and saved into the form's blank one.
    const lists = Object.keys(now).filter((key) => isListKey(key) && !(key in change.to))
    for (const control of controlsOf(this.element))
      if (lists.some((key) => control.name.startsWith(startOf(key)))) reset(control)
    return change
  }

  /** An editor that covers its control, as TinyMCE and Trix do, goes on from its own text. */
  seenBefore({ from, to }: Change): Values {
    const fields = differences(from, to)
    const seen = fields.flatMap((field) => {
      const control = this.#onlyOf(field)
      if (!control || (control.type !== 'hidden' && !this.isEditor(control))) return []
      if (!this.hasHad(field, to[field])) return [[field, this.#known[field]]]
      // An editor repeats its text at a click, while another widget may have followed and gone back.
      const isRepeated = this.isEditor(control) || document.querySelector(`[input="${CSS.escape(control.id)}"]`)
      return isRepeated ? [[field, to[field]]] : []
    })
    const changed = only(
      to,
      fields.filter((field) => !this.hasHad(field, to[field])),
    )
    this.#seen = { ...this.#seen, ...changed }
    this.#known = { ...this.#known, ...changed }
    return Object.fromEntries(seen)
  }

  /** True for a textarea that an editor covers, or its name. The editor may fill it only when the form is submitted. */
  isEditor(field: Control | string): boolean {
    const control = typeof field === 'string' ? this.#onlyOf(field) : field
    const style = control?.localName === 'textarea' ? getComputedStyle(control) : undefined
    return style?.display === 'none' || style?.visibility === 'hidden'
  }

  /** True if that is the last value which the field has had by itself. */
  hasHad(field: string, value: unknown): boolean {
    return isAlike(this.#seen[field], value)
  }

  lock(isLocked: boolean): void {
    this.#isLocked = isLocked
    this.#plain.setReadOnly(isLocked)
  }

  /** A disabled control takes no press, and is not posted. */
  unlocked(run: () => void): void {
    const isLocked = this.#isLocked
    this.lock(false)
    try {
      run()
    } finally {
      this.lock(isLocked)
    }
  }

  #onlyOf(name: string): Control | undefined {
    const [control, other] = controlsOf(this.element).filter((one) => one.name === name && isControl(one))
    return other ? undefined : control
  }
}

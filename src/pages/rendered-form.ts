/** A form that a server has rendered. It is a plain form that has come with values, widgets and buttons for its rows. */
import type { Choice } from '../records/draft.js'
import type { Adapter, Listener } from '../records/form/adapter.js'
import { isPrivate } from '../records/form/controls.js'
import type { Change } from '../records/form/judge.js'
import { type Control, isControl, listen } from '../records/form/page.js'
import type { Naming } from '../records/form/plain-entries.js'
import { PlainForm } from '../records/form/plain-form.js'
import { isListKey } from '../records/paths.js'
import type { Values } from '../records/values.js'
import { followChoosers } from './choosers.js'
import { Covered } from './covered.js'
import { type Arrival, Early, hasDefault, reset } from './early.js'
import { isStamp, type Names, startOf } from './names.js'
import { offer } from './options.js'
import { controlsOf, isUnstorable, type Reading, readForm } from './read.js'
import { DrawnRows } from './rows.js'

export class RenderedForm implements Adapter {
  readonly page: string | undefined
  readonly element: HTMLFormElement
  readonly covered: Covered
  /** Gives the options that the record and her draft need. */
  choices: () => readonly Choice[] = () => []
  readonly #naming: Naming
  readonly #plain: PlainForm
  readonly #rows: DrawnRows
  readonly #early: Early
  /** The hidden controls that the page's scripts have filled, as with a time zone. They post as they are. */
  readonly #own = new Map<string, string>()
  readonly #stamps: Map<Control, string>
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
    this.covered = new Covered(element, this.read().values)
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
  readonly seenBefore = (change: Change): Values => this.covered.seenBefore(change)
  readonly hasStrays = (): boolean => this.#plain.hasStrays()
  readonly get = (): Values => this.#plain.get()
  readonly setBase = (base: Values): void => this.#plain.setBase(base)
  readonly subscribe = (listener: Listener): (() => void) => this.#plain.subscribe(listener)
  readonly takeWithoutMissing = (): Values | undefined => this.#plain.takeWithoutMissing()

  /** The hidden controls that still have what the server gave them. */
  get stamps(): string[] {
    return [...this.#stamps].flatMap(([{ name, value }, first]) => (value === first ? name : []))
  }

  get own(): string[] {
    return [...this.#own.keys()]
  }

  get hasGaps(): boolean {
    return this.#rows.hasHidden
  }

  /** True if it posts a value that no draft has, so that only the browser can post it. */
  get hasMore(): boolean {
    const controls = controlsOf(this.element)
    const isCustom = ({ localName, name }: Control): boolean => localName.includes('-') && !this.covered.controlOf(name)
    const isChanged = (one: Control): boolean =>
      this.#own.has(one.name)
        ? this.#own.get(one.name) !== one.value
        : isPrivate(one, new Set()) && isControl(one) && !hasDefault(one)
    return controls.some((one) => isUnstorable(one) || this.covered.isEditor(one) || isCustom(one) || isChanged(one))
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
    // The rows that have just come lack them too, and choose them at the next look.
    offer(this.element, this.choices())
    this.#plain.hasStrays()
  }

  takeEarly(saved: Values): Change {
    for (const { name, type, value } of controlsOf(this.element))
      if (type === 'hidden' && value && saved[name] === '' && this.covered.hasHad(name, value))
        this.#own.set(name, value)
    const now = this.read().values
    const change = this.#early.changeOf(now, saved)
    this.covered.begin(saved, now, change.to)
    // After Back, a browser puts the row that she has added and saved into the form's blank one.
    const lists = Object.keys(now).filter((key) => isListKey(key) && !(key in change.to))
    for (const control of controlsOf(this.element))
      if (lists.some((key) => control.name.startsWith(startOf(key)))) reset(control)
    return change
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
}

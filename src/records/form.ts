/** One way to use the three kinds of form, and to learn which fields the person has changed. */
import { typeOf } from '../client/arguments.js'
import { plainForm } from './plain-form.js'
import type { FormAdapter, HookForm } from './types.js'
import { copyOf, differences, isAlike, mapFields, pick, type Values } from './values.js'

export interface Adapter extends Pick<FormAdapter<Values>, 'get' | 'subscribe'> {
  /** `base` has the saved values. */
  set(values: Values, base: Values): void
  /** The values stay, and these are the saved ones now. */
  setBase?(base: Values): void
  setReadOnly?(isReadOnly: boolean): void
}

export class ShownForm {
  readonly #adapter: Adapter
  readonly #root: ParentNode | undefined
  /** What the form was given, with her changes since. Undefined before the first `show`. */
  #shown: Values | undefined
  #base: Values | undefined
  /** What the form gave last. It may have made other values of those that it was given. */
  #seen: Values = {}
  #isSetting = false

  /** Throws `TypeError` for anything but a form. `reset` is called for a plain form's reset button. */
  constructor(form: unknown, changed: () => void, reset: () => void, signal: AbortSignal) {
    const isPlain = isElement(form)
    this.#adapter = isPlain ? plainForm(form, reset, signal) : adapterOf(form)
    this.#root = isPlain ? form : globalThis.document
    const stop = this.#adapter.subscribe(() => this.#isSetting || signal.aborted || changed())
    if (typeof stop !== 'function')
      throw new TypeError(`form.subscribe: expected it to return a function, got ${typeOf(stop)}`)
    signal.addEventListener('abort', () => stop())
  }

  get prose(): string[] {
    return [...(this.#root?.querySelectorAll('textarea') ?? [])].flatMap(({ name }) => name || [])
  }

  /** The fields that she has changed since the last call. Throws `RecordError` for a value that no draft can hold. */
  takeChanges(): Values {
    const [shown, seen] = [this.#shown, this.#seen]
    if (!shown) return {}
    const now = this.read()
    const isChanged = (field: string): boolean =>
      !isAlike(now[field], seen[field]) && !isAlike(now[field], shown[field])
    const changes = pick(now, Object.keys(now).filter(isChanged))
    this.#seen = now
    this.#shown = { ...shown, ...changes }
    return changes
  }

  /** Those of these values that the form does not show. */
  unlike(values: Values): Values {
    const fields = Object.keys(values).filter((field) => !isAlike(values[field], this.#seen[field]))
    return pick(values, fields)
  }

  /** A form that has these values is not touched, so its caret and its half-typed texts stay. */
  show(values: Values, base: Values): void {
    const [isNew, isNewBase] = [!this.#shown || !isAlike(this.#shown, values), !isAlike(this.#base, base)]
    this.#shown = values
    this.#base = base
    if (isNew) this.#set(() => this.#adapter.set(copyOf(values, 'form'), copyOf(base, 'form')))
    else if (isNewBase) this.#set(() => this.#adapter.setBase?.(copyOf(base, 'form')))
  }

  /** Takes another record's values out of the form, until its own have loaded. */
  clear(blank: Values): void {
    this.#set(() => this.#adapter.set(copyOf(blank, 'form'), copyOf(blank, 'form')))
  }

  /** Throws `RecordError` for a value that no draft can hold. */
  read(): Values {
    return copyOf({ ...this.#adapter.get() }, 'the form', true)
  }

  setReadOnly(isReadOnly: boolean): void {
    this.#adapter.setReadOnly?.(isReadOnly)
  }

  #set(set: () => void): void {
    this.#isSetting = true
    try {
      set()
      this.#seen = this.read()
    } finally {
      this.#isSetting = false
    }
  }
}

/** A control can hide a member of its form, such as `tagName`. */
function isElement(form: unknown): form is HTMLFormElement {
  return Object.prototype.toString.call(form) === '[object HTMLFormElement]'
}

function adapterOf(form: unknown): Adapter {
  const has = (...names: string[]): boolean => names.every((name) => typeof Object(form)[name] === 'function')
  if (has('getValues', 'reset', 'subscribe')) return hookForm(form as HookForm)
  if (!has('get', 'set', 'subscribe'))
    throw new TypeError(
      `form: expected a <form>, the result of useForm, or { get, set, subscribe }, got ${typeOf(form)}`,
    )
  const own = form as FormAdapter<Values>
  return { get: () => own.get(), set: (values) => own.set(values), subscribe: (listener) => own.subscribe(listener) }
}

/** The saved values are the form's default values, so its `isDirty` tells of a draft. */
function hookForm(form: HookForm): Adapter {
  const reset = (values: Values, options: object): void => form.reset(values as never, options as never)
  const keep = { keepErrors: true, keepTouched: true, keepIsSubmitted: true, keepSubmitCount: true }
  return {
    get: () => form.getValues() as Values,
    set(values, base) {
      // An input whose field is absent would keep its old text.
      const empty = mapFields(form.getValues() as Values, (value) =>
        Array.isArray(value) ? [] : typeof value === 'string' ? '' : null,
      )
      // The app's `resetOptions` must not keep another record's values.
      const whole = { keepValues: false, keepDirtyValues: false, keepDefaultValues: false }
      reset({ ...empty, ...base }, whole)
      if (!isAlike(values, base)) reset({ ...empty, ...values }, { ...whole, keepDefaultValues: true })
    },
    setBase(base) {
      // A saved 7 is no change of the text '7'.
      const values = form.getValues() as Values
      reset(
        { ...values, ...pick(base, differences(base, values)) },
        { ...keep, keepValues: true, keepDefaultValues: false },
      )
    },
    subscribe: (callback) => form.subscribe({ formState: { values: true }, callback }),
  }
}

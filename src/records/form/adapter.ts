/** One way to use the three kinds of form. */
import { typeOf } from '../../client/arguments.js'
import { folded, type Path, unfolded } from '../paths.js'
import type { FormAdapter, HookForm } from '../types.js'
import { copyOf, type Values } from '../values.js'
import { hookForm } from './hook-form.js'
import type { Change } from './judge.js'
import type { Control } from './page.js'
import { PlainForm } from './plain-form.js'

/**
 * What a form knows about a change.
 *
 * - `person`: it is hers.
 * - `reset`: the app has filled the form.
 * - `script`: the app's code has set a value, for her or not.
 * - `unknown`: the form tells all changes alike.
 */
export type Cause = 'person' | 'reset' | 'script' | 'unknown'

export interface Listener {
  /** `path`: the field that was set, if the form tells it. */
  changed(cause: Cause, path?: Path): void
  /** The app has drawn controls with other values, so it may know a newer record. */
  outdated(): void
  /** The app has given the form these values, which `get` may never show. */
  filled(values: Values): void
  /** The form has begun or ended a submit. */
  submitting(isSubmitting: boolean): void
}

export interface Adapter {
  /** A copy. Throws `RecordError` for a value that no draft can hold. */
  get(): Values
  /** Both are copies, and `base` has the saved values. `isOther`: the form has shown no record, or another one. */
  set(values: Values, base: Values, isOther: boolean): void
  subscribe(listener: Listener): () => void
  /** True if members come and go with their controls, and a blur reads a control. The form then names each change. */
  readonly followsControls?: boolean
  /** The values stay, and these are the saved ones now. */
  setBase?(base: Values): void
  /** What the form's resolver makes of its values. Undefined if they are invalid. */
  resolve?(): Promise<Values | undefined>
  /** True if a control has changed without an event. */
  hasStrays?(): boolean
  /** The values without the rows that have left the form for an unknown reason. It tells of each row once. */
  takeWithoutMissing?(): Values | undefined
  setReadOnly?(isReadOnly: boolean): void
  /** False for a control that is no part of the record. */
  takes?(control: Control): boolean
  /**
   * For a form that has come with values, and keeps those until the record has loaded: what she has changed until then.
   * It is called once, before the first `set`.
   */
  takeEarly?(saved: Values): Change
  /** What she saw before this change, in those fields whose widget may not have shown what it was given. */
  seenBefore?(change: Change): Values
  /** The path of the page that leads to this form. Default: the present one. */
  readonly page?: string | undefined
}

/** A control can hide a member of its form, such as `tagName`. */
export function isElement(form: unknown): form is HTMLFormElement {
  return Object.prototype.toString.call(form) === '[object HTMLFormElement]'
}

/** Throws `TypeError` for anything but a form. */
export function adapterOf(form: unknown, signal: AbortSignal): Adapter {
  const has = (...names: string[]): boolean => names.every((name) => typeof Object(form)[name] === 'function')
  if (isElement(form)) return new PlainForm(form, signal)
  if (has('getValues', 'setValue', 'reset', 'handleSubmit', 'watch', 'subscribe')) return hookForm(form as HookForm)
  if (!has('get', 'set', 'subscribe'))
    throw new TypeError(
      `form: expected a <form>, the result of useForm, or { get, set, subscribe }, got ${typeOf(form)}`,
    )
  const own = form as FormAdapter<Values>
  return {
    get: () => folded(copyOf({ ...own.get() }, 'the form', true)),
    set: (values) => own.set(unfolded(values)),
    subscribe: ({ changed }) => own.subscribe(() => changed('unknown')),
  }
}

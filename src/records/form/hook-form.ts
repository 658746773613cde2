/** React Hook Form, by its public calls. The saved values are its default values, so its `isDirty` tells of a draft. */
import { folded, isRows, type Path, pathIn, unfolded, valueAt } from '../paths.js'
import { idOf } from '../rows.js'
import type { HookForm } from '../types.js'
import { copyOf, isAlike, isGroup, mapFields, type Values } from '../values.js'
import type { Adapter } from './adapter.js'

interface Told {
  readonly name?: string | undefined
  /** Only a control's own event has one. `setValues` has this member too, without a value. */
  readonly type?: string | undefined
  readonly values?: Values | undefined
}

/** The app's `resetOptions` must not keep other values. */
const whole = { keepValues: false, keepDirtyValues: false, keepDefaultValues: false }
const keep = { keepErrors: true, keepTouched: true, keepIsSubmitted: true, keepSubmitCount: true, keepIsValid: true }

export function hookForm(form: HookForm): Adapter {
  const raw = (): Values => form.getValues() as Values
  const copy = (values: Values): Values => folded(copyOf(values, 'the form', true, { absent: undefined }))
  const reset = (values: Values, options: object): void => form.reset(values as never, options as never)
  /** The default values that the form was given last. */
  let given: Values = {}
  /** Set from a reset until the next render, since `setValue` then does not reach the rows of `useFieldArray`. */
  let rendering: ReturnType<typeof setTimeout> | undefined
  /** The fields in which she has made an input. */
  const typedIn = new Set<string>()
  let [hasNewBase, isSubmitting, isResolving] = [false, false, false]

  function awaitRender(): void {
    clearTimeout(rendering)
    rendering = setTimeout(() => {
      rendering = undefined
    })
  }

  /** False for an object or a list that one widget may have as a whole. Its `Controller` hears only of that name. */
  function hasFields(path: Path): boolean {
    const isBelow = (name: string): boolean => name.startsWith(`${path.join('.')}.`)
    const controls = (): Element[] => [...(globalThis.document?.querySelectorAll('[name*="."]') ?? [])]
    return (
      path.length === 0 ||
      [...typedIn].some(isBelow) ||
      controls().some((one) => isBelow(`${one.getAttribute('name')}`))
    )
  }

  /** A list is set as a whole, which mounts its rows anew, only if it has other rows. */
  function patch(now: unknown, next: unknown, path: Path): void {
    // With `shouldUnregister` the form has dropped that member, and the app's schema may not know it.
    if (isAlike(now, next) || (now === undefined && valueAt(given, path) !== undefined)) return
    const isSameRow = (row: unknown, other: unknown): boolean => !idOf(row) || idOf(row) === idOf(other)
    const isSameList =
      isRows(now) && isRows(next) && now.length === next.length && now.every((row, at) => isSameRow(row, next[at]))
    const isSameGroup = isGroup(now) && isGroup(next) && (path.length === 0 || isSameRow(now, next))
    if ((!isSameList && !isSameGroup) || !hasFields(path))
      form.setValue(path.join('.') as never, (next ?? null) as never)
    else
      for (const key of Object.keys({ ...(path.length > 0 && now), ...next }))
        patch(valueAt(now, [key]), valueAt(next, [key]), [...path, key])
  }

  function setBase(base: Values): void {
    given = unfolded(base)
    hasNewBase = !form.resetDefaultValues
    form.resetDefaultValues?.(given as never)
    resetBase()
  }

  /** Older versions have only `reset` for that, which would end a submit. */
  function resetBase(): void {
    if (!hasNewBase || isSubmitting) return
    hasNewBase = false
    reset(given, { ...keep, ...whole, keepValues: true, keepIsSubmitSuccessful: true })
    awaitRender()
  }

  return {
    followsControls: true,
    get: () => copy(raw()),
    setBase,
    set(values, base, isOther) {
      const next = unfolded(values)
      if (!isOther && !rendering) {
        patch(raw(), next, [])
        return setBase(base)
      }
      // An input whose field is absent would keep its old text.
      const empty = mapFields(raw(), (value) => (Array.isArray(value) ? [] : typeof value === 'string' ? '' : null))
      const options = { ...(!isOther && keep), ...whole }
      given = { ...empty, ...unfolded(base) }
      const before = unfolded(copy(raw()))
      reset(given, options)
      if (!isAlike(values, base)) reset({ ...empty, ...next }, { ...options, keepDefaultValues: true })
      // In older versions a reset before the next render misses the inputs, and with `shouldUnregister` the values.
      for (const old of [before, given]) patch(old, next, [])
      awaitRender()
    },
    async resolve() {
      let resolved: Values | undefined
      isResolving = true
      try {
        await form.handleSubmit((values) => {
          resolved = copy(values as Values)
        })()
      } finally {
        isResolving = false
      }
      return resolved
    },
    subscribe({ changed, filled, submitting }) {
      // Older versions of `subscribe` repeat the name and the type of an earlier event.
      const watch = form.watch as (callback: (values: unknown, event: Told) => void) => { unsubscribe(): void }
      const watching = watch((_, event) => {
        const { name, type, values, ...state } = event
        if (!values) return
        // `setValues` and `unregister` have no name either, but they also tell the form's state.
        const isReset = !name && Object.keys(state).length === 0
        const path = name ? pathIn(folded(values), name) : 'type' in event ? [] : undefined
        if (isReset) awaitRender()
        // With `shouldUnregister` the form has those values only after the next render.
        if (isReset) filled(values)
        if (type && name) typedIn.add(name)
        changed(type ? 'person' : isReset ? 'reset' : 'script', path)
      })
      const stop = form.subscribe({
        formState: { isSubmitting: true },
        callback(state: { isSubmitting?: boolean }): void {
          if (isResolving) return
          isSubmitting = Boolean(state.isSubmitting)
          submitting(isSubmitting)
          if (hasNewBase) queueMicrotask(resetBase)
        },
      } as never)
      return () => {
        hasNewBase = false
        watching.unsubscribe()
        stop()
      }
    },
  }
}

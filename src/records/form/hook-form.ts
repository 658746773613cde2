/** React Hook Form, by its public calls. The saved values are its default values, so its `isDirty` tells of a draft. */
import { folded, isRows, type Path, pathIn, unfolded, valueAt } from '../paths.js'
import { idOf } from '../rows.js'
import type { HookForm } from '../types.js'
import { copyOf, isAlike, isGroup, mapFields, type Values } from '../values.js'
import type { Adapter } from './adapter.js'

interface Told {
  readonly name?: string | undefined
  /** Only a control's own event has one. A reset has this member too, without a value. */
  readonly type?: string | undefined
  readonly values: Values
  readonly defaultValues: Values
  readonly isSubmitting: boolean
}

/** The app's `resetOptions` must not keep other values. */
const whole = { keepValues: false, keepDirtyValues: false, keepDefaultValues: false }
const keep = { keepErrors: true, keepTouched: true, keepIsSubmitted: true, keepSubmitCount: true }

export function hookForm(form: HookForm): Adapter {
  const raw = (): Values => form.getValues() as Values
  const copy = (values: Values): Values => folded(copyOf(values, 'the form', true, { absent: undefined }))
  const reset = (values: Values, options: object): void => form.reset(values as never, options as never)
  /** The default values that the form was given last. */
  let given: Values = {}
  /** The form's own object of default values. A reset replaces it. */
  let defaults: unknown
  /** Set from a reset until the next render, since `setValue` then does not reach the rows of `useFieldArray`. */
  let rendering: ReturnType<typeof setTimeout> | undefined
  let isResolving = false

  function awaitRender(): void {
    clearTimeout(rendering)
    rendering = setTimeout(() => {
      rendering = undefined
    })
  }

  /** A list is set as a whole, which mounts its rows anew, only if it has other rows. */
  function patch(now: unknown, next: unknown, path: Path): void {
    // With `shouldUnregister` the form has dropped that member, and the app's schema may not know it.
    if (isAlike(now, next) || (now === undefined && valueAt(given, path) !== undefined)) return
    const isSameRow = (row: unknown, other: unknown): boolean => !idOf(row) || idOf(row) === idOf(other)
    const isSameList =
      isRows(now) && isRows(next) && now.length === next.length && now.every((row, at) => isSameRow(row, next[at]))
    const isSameGroup = isGroup(now) && isGroup(next) && (path.length === 0 || isSameRow(now, next))
    if (!isSameList && !isSameGroup) form.setValue(path.join('.') as never, (next ?? null) as never)
    else
      for (const key of Object.keys({ ...(path.length > 0 && now), ...next }))
        patch(valueAt(now, [key]), valueAt(next, [key]), [...path, key])
  }

  function setBase(base: Values): void {
    given = unfolded(base)
    // A reset would end a submit whose validation is under way. Older versions have no other call.
    if (form.resetDefaultValues) form.resetDefaultValues(given as never)
    else reset(given, { ...keep, ...whole, keepValues: true })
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
      reset(given, options)
      if (!isAlike(values, base)) reset({ ...empty, ...next }, { ...options, keepDefaultValues: true })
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
    subscribe({ changed, submitting }) {
      const stops = [
        form.subscribe({
          formState: { values: true },
          callback(event: Told) {
            const { name, type, values, defaultValues } = event
            const hasOtherDefaults =
              defaults !== undefined && defaults !== defaultValues && !isAlike(given, defaultValues)
            const isReset = !name && (hasOtherDefaults || ('type' in event && isAlike(values, defaultValues)))
            defaults = defaultValues
            if (isReset) awaitRender()
            changed(
              type ? 'person' : isReset ? 'reset' : 'script',
              name ? pathIn(folded(values), name) : 'type' in event ? [] : undefined,
            )
          },
        }),
        form.subscribe({
          formState: { isSubmitting: true },
          callback: ({ isSubmitting }: Told) => isResolving || submitting(isSubmitting),
        }),
      ]
      return () => {
        for (const stop of stops) stop()
      }
    },
  }
}

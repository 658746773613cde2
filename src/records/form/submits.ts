/** Follows a form library's submits, to learn which values its resolver has got and what it has made of them. */
import { folded } from '../paths.js'
import { copyOf, differences, only, type Values } from '../values.js'
import type { Adapter } from './adapter.js'
import { needsResolver, outputOf, type Press } from './argument.js'

export class Submits {
  readonly #resolve: Adapter['resolve']
  /** The form as it is now. */
  readonly #now: () => Press
  /** The form as it was when its present submit began. She may type on during the validation. */
  #press: Press | undefined
  /** How often the form has told that it submits, since it last did not. */
  #told = 0
  #hasSubmitted = false

  constructor({ resolve }: Adapter, now: () => Press) {
    this.#resolve = resolve
    this.#now = now
  }

  /**
   * `take` puts her last change into the draft. A second submit can begin while the first one waits for its save, and the
   * form then tells no more than that it submits.
   */
  hear(isSubmitting: boolean, take: () => void): void {
    if (isSubmitting && this.#press && this.#told === 1) return
    this.#told = isSubmitting ? this.#told + 1 : 0
    this.#press = undefined
    if (!isSubmitting) return
    take()
    this.#hasSubmitted = true
    this.#press = this.#now()
  }

  /** The form at her press of Save. Only a save with an argument can come from a submit. */
  takePress(hasArgument: boolean): Press {
    const press = (hasArgument && this.#press) || this.#now()
    if (hasArgument) this.#press = undefined
    return press
  }

  /**
   * Her input as the argument of `save` has changed it. `isResolved`: the argument comes straight from the form's resolver.
   * Otherwise only another run of the resolver can tell its work from the app's, which makes the result a promise.
   */
  outputOf(press: Press, argument: Values, isResolved: boolean): Values | Promise<Values> {
    const given = copied(argument)
    if (!this.#resolve || !this.#hasSubmitted) return outputOf(press, press.raw, given)
    if (isResolved || !needsResolver(press, given)) return outputOf(press, given, given)
    const changed = only(given, differences(press.raw, this.#now().raw))
    return this.#resolve().then((resolved = given) => outputOf(press, { ...resolved, ...changed }, given))
  }
}

/** A new record has no saved values to protect, so all that a resolver has made of the form goes out. */
export function outputOfNew({ input }: Press, argument: Values, isResolved: boolean): Values {
  const given = Object.entries(copied(argument)).filter(([, value]) => value !== undefined)
  return copyOf({ ...(!isResolved && input), ...Object.fromEntries(given) }, 'the argument of save()')
}

function copied(argument: Values): Values {
  return folded(copyOf(argument, 'the argument of save()', true, { absent: undefined }))
}

import type { Clock, Timer } from '../../shared/instant.js'
import { guard } from '../guard.js'
import { report } from '../observable.js'
import type { Resolve } from './conflict.js'
import type { PageVariables } from './page-variables.js'
import { isAnswer, type VariableVersion, versionsOf } from './versions.js'

/** The unit of the pause before a question about answers, ms. An answer takes about that long to reach another page. */
const pauseUnit = 100

/** How often that pause doubles at most. It then lasts up to 25 s, which is longer than a message takes on any link. */
const doublingsMax = 8

/**
 * Asks a `resolve` function about one variable: one conflict at a time, even if the page has
 * several objects for the variable.
 *
 * An answer does not say which versions it is made of, so different answers are a conflict too.
 * Functions that never agree would answer each other forever. So each further question about answers
 * follows a longer random pause, until one page's answer arrives before the others are asked.
 */
export class Question<T> {
  /** The function that was passed last. */
  resolve: Resolve<T>
  /** True if there is a conflict with a value that the function has not been given. */
  isUnasked = false
  readonly #page: PageVariables
  readonly #name: string
  readonly #clock: Clock
  readonly #answer: (value: T) => void
  /** The ids of the versions in conflict, and whether each is of this browser. */
  #conflict = ''
  #abort = new AbortController()
  #pause: Timer | undefined
  /** How often the page has answered since it was shown a version that is no answer. */
  #answers = 0
  /** The counts that the page will see if each other author of its last conflict answers too, and nothing else is set. */
  #tie = { versions: 0, updates: 0 }

  constructor(page: PageVariables, name: string, clock: Clock, resolve: Resolve<T>, answer: (value: T) => void) {
    this.#page = page
    this.#name = name
    this.#clock = clock
    this.resolve = resolve
    this.#answer = answer
  }

  /** If the versions have changed, aborts the open question, and asks about a conflict that this browser has a part in. */
  look(): void {
    const shown = this.#page.versions(this.#name)
    const versions = shown.length > 1 ? versionsOf<T>(shown, (one) => this.#page.isMine(one)) : []
    const conflict = versions.map(({ version, mine }) => [version, mine]).join()
    if (!shown.every(isAnswer)) this.#answers = 0
    if (conflict === this.#conflict) return
    this.#conflict = conflict
    this.abort()
    this.isUnasked = versions.length > 1
    if (!this.isUnasked || !versions.some(({ mine }) => mine)) return
    const ask = () => void this.#ask(versions)
    if (this.#answers > 0 && shown.length === this.#tie.versions && this.#countUpdates() === this.#tie.updates) {
      // This page's answer took account of all that the other pages knew. Theirs may have known less.
      this.isUnasked = !versions[0]?.mine
    } else if (this.#answers < 2) ask()
    else this.#pause = this.#clock.after(Math.random() * pauseUnit * 2 ** Math.min(this.#answers, doublingsMax), ask)
  }

  abort(): void {
    this.#pause?.cancel()
    this.#abort.abort()
  }

  async #ask(versions: readonly VariableVersion<T>[]): Promise<void> {
    this.isUnasked = false
    this.#abort = new AbortController()
    const { signal } = this.#abort
    guard?.listeners(signal)
    try {
      const value = await this.resolve({ versions, signal })
      if (signal.aborted) return
      if (value === undefined) throw new TypeError('options.conflict.resolve: expected a value, got undefined')
      this.#answers++
      this.#tie = { versions: versions.length, updates: this.#countUpdates() + versions.length }
      this.#answer(value)
    } catch (error) {
      // A function that observes the signal rejects when it aborts.
      if (!signal.aborted) report(error)
    }
  }

  /** How many updates the page has seen, over all variables. */
  #countUpdates(): number {
    return [...this.#page.clock.values()].reduce((sum, count) => sum + count, 0)
  }
}

/** Judges comparisons with a revision that the page's own `set` or `get` has returned. A revision stands for its value (X10). */
import type { Value } from '../../../src/index.js'
import type { Judge } from './judge.js'
import { describe, type Work } from './work.js'

/** No two pieces of work write the same value. So a key that has a value again has had no other write since. */
export class Comparisons {
  failures = 0
  readonly #judge: Pick<Judge, 'convict' | 'works'>
  /** The comparisons whose write a page has been told of. */
  readonly #told = new Set<Work>()

  constructor(judge: Pick<Judge, 'convict' | 'works'>) {
    this.#judge = judge
  }

  /**
   * A page's `watch` has told that `value` has replaced `previous`. Only the first such change is the comparison itself.
   * A later one is a merge, which carries only the last value of a key.
   */
  replaced(previous: Value | undefined, value: Value): void {
    const work = this.#judge.works.find(({ id, kind }) => kind === 'swap' && id === value)
    if (!work || this.#told.has(work)) return
    this.#told.add(work)
    if (work.expected === previous) return
    const sentence = `${describe(work)} has replaced ${previous}, although its revision stood for ${work.expected}`
    this.#judge.convict('miscompared', sentence, work)
  }

  /** The comparison has failed, and its page has then read `found`. */
  failed(work: Work, found: Value | undefined): void {
    this.failures += 1
    if (work.expected !== found) return
    this.#judge.convict('miscompared', `${describe(work)} has failed, although the key still has ${found}`, work)
  }
}

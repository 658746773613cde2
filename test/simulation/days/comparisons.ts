/** Judges comparisons with a revision that the page's own `set` or `get` has returned. A revision stands for its value (X10). */
import type { Value } from '../../../src/index.js'
import type { Judge } from './judge.js'
import { describe, type Work } from './work.js'

/** No two pieces of work write the same value. So a key that has a value again has had no other write since. */
export class Comparisons {
  failures = 0
  readonly #judge: Pick<Judge, 'convict' | 'works'>
  /** For each value that a page has been told of, the one that it has first replaced. */
  readonly #replaced = new Map<Value, Value | undefined>()

  constructor(judge: Pick<Judge, 'convict' | 'works'>) {
    this.#judge = judge
  }

  /**
   * A page's `watch` has told that `value` has replaced `previous`. Only the first such change is the comparison itself.
   * A later one is a merge, which carries only the last value of a key. No watch shows an unsaved win, so the first one
   * can be a merge too. That replaces a value from which the compared one descends.
   */
  replaced(previous: Value | undefined, value: Value): void {
    if (this.#replaced.has(value)) return
    this.#replaced.set(value, previous)
    const work = this.#swapOf(value)
    if (!work || this.#lineOf(work.expected).has(previous)) return
    const sentence = `${describe(work)} has replaced ${previous}, although its revision stood for ${work.expected}`
    this.#judge.convict('miscompared', sentence, work)
  }

  /** The comparison has failed, and its page has then read `found`. */
  failed(work: Work, found: Value | undefined): void {
    this.failures += 1
    if (work.expected !== found) return
    this.#judge.convict('miscompared', `${describe(work)} has failed, although the key still has ${found}`, work)
  }

  #swapOf(value: Value): Work | undefined {
    return this.#judge.works.find(({ id, kind }) => kind === 'swap' && id === value)
  }

  /** The value and those that it descends from. A conflict's answer can write an earlier value again. */
  #lineOf(value: Value | undefined): Set<Value | undefined> {
    const line = new Set([value])
    for (const one of line) {
      if (one === undefined) break
      const swap = this.#swapOf(one)
      if (swap || this.#replaced.has(one)) line.add(swap ? swap.expected : this.#replaced.get(one))
    }
    return line
  }
}

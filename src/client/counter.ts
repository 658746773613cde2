import { counterNameMax } from '../machine/counter/limits.js'
import { checkInteger, checkText } from './arguments.js'
import { checkNoOptions } from './ignored-options.js'
import type { Scope } from './scope.js'

/**
 * An integer that the peers of a room share. It is linearizable, begins at 0 and never expires. A
 * room can have 1,024 counters that are not at 0 (`LimitExceededError`).
 *
 * Groups that work apart (see the option `partition`) each count alone, and a merge does not add their counts.
 */
export interface Counter {
  readonly name: string
  /**
   * Adds an integer, by default 1, exactly once, and resolves with the sum.
   *
   * Rejects with `RangeError`, and changes nothing, if the sum would not be a safe integer. Rejects
   * with `OutcomeUnknownError` if the page cannot find out whether the call has counted, as when the
   * quorum is lost with `whenNoQuorum: 'reject'`.
   */
  add(n?: number): Promise<number>
  /** Resolves with the present value. */
  get(): Promise<number>
  /**
   * Sets the counter to `next` if it is at `expected`, in one step. Resolves with whether it was
   * set.
   */
  compareAndSet(expected: number, next: number): Promise<boolean>
}

export class RoomCounter implements Counter {
  readonly name: string
  readonly #scope: Scope

  constructor(scope: Scope, name: unknown) {
    this.#scope = scope
    this.name = checkText(name, 'name', 'counterName', counterNameMax)
  }

  get [Symbol.toStringTag](): string {
    return 'Counter'
  }

  async add(n: number = 1, options?: unknown): Promise<number> {
    checkNoOptions(options, 'a counter')
    const by = checkInteger(n, 'n')
    const { type, value } = await this.#scope.write({ type: 'counter.add', name: this.name, by })
    if (type === 'counter.added') return value
    throw new RangeError(`n: the counter is at ${value}, and adding ${by} would not give a safe integer`)
  }

  async compareAndSet(expected: number, next: number, options?: unknown): Promise<boolean> {
    checkNoOptions(options, 'a counter')
    const values = { expected: checkInteger(expected, 'expected'), next: checkInteger(next, 'next') }
    const { swapped } = await this.#scope.write({ type: 'counter.compareAndSet', name: this.name, ...values })
    return swapped
  }

  async get(): Promise<number> {
    return this.#scope.view('counter', this.name)
  }
}

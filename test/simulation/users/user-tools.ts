import type { Lock } from '../../../src/client/locks/lock.js'
import { Scope } from '../../../src/client/scope.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'

/** What the workload provides to each user. */
export interface UserTools {
  readonly isOver: boolean
  /** A value that no other user writes. */
  value(): string
  /** Runs an operation, and accepts every documented error as its answer. */
  tolerate(what: string, run: () => Promise<void>): Promise<void>
  /** Records one operation. `output` extracts what the history needs from the answer. */
  record<T>(op: string, key: string, input: unknown, answer: Promise<T>, output: (given: T) => unknown): Promise<T>
}

/** What the workload provides to a user of locks. */
export interface LockUserTools extends UserTools {
  /** Writes to the room's store under the lock's token. */
  write(lock: Lock): Promise<void>
  count(what: string): void
}

/** Whether a user of this page begins another operation. */
export function goesOn({ room }: SimPage, tools: UserTools): boolean {
  return !tools.isOver && room.status !== 'left' && room.status !== 'failed'
}

/** The options of a call that waits. One call in ten gives up after a while. */
export function waitOptions(page: SimPage, prng: Prng): { signal?: AbortSignal } {
  return prng.chance(0.1) ? { signal: abortAfter(page, prng.tail(200, 5_000)) } : {}
}

/** A signal that aborts by a timer of the page. */
export function abortAfter(page: SimPage, ms: number): AbortSignal {
  const controller = new AbortController()
  page.thread.clock.after(ms, () => controller.abort())
  return controller.signal
}

/** A lease around that of the room, ms. */
export function drawLease(page: SimPage, prng: Prng): number {
  const { lease } = page.settings.timing
  return Math.floor(prng.between(lease / 4, lease * 1.5))
}

/**
 * A scope for a queue or calendar with seeded keys. Those of `room` draw real random keys, with
 * which a run could not be repeated.
 */
export function scopeOf(page: SimPage): Scope {
  return new Scope(page.connection, { whenNoQuorum: 'wait', timing: () => page.settings.timing })
}

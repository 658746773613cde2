/**
 * Decides which keystrokes may wait on their way to a keeper that has asked for that. A closing tab sends nothing more,
 * so a key waits only while another browser has confirmed the key before. The keeper can then get it from there.
 */
import type { Timer } from '../shared/instant.js'
import type { Context } from './context.js'

/** Typing has paused after this long without a key, ms: twice the usual gap, and less than a person needs to close a tab. */
const pausedAfter = 400
/** The longest wait of a key, ms. With the keeper's tick it is on the disk within 3 s. */
const waitMax = 700
/** The largest update that waits, bytes. A larger one may still be on its way to the other browser when the tab closes. */
const keyBytesMax = 1_000

export class KeyPace {
  readonly #clock: Context['clock']
  readonly #send: () => void
  #typedAt = Number.NEGATIVE_INFINITY
  /** Set while keys wait. `until` is a monotonic time, ms. */
  #wait: { readonly until: number; readonly timer: Timer } | null = null

  /** `send` sends the keys that wait. */
  constructor(clock: Context['clock'], send: () => void) {
    this.#clock = clock
    this.#send = send
  }

  /** Call this for each own update. The first one after a pause never waits. */
  holds(update: Uint8Array, hasWitness: boolean): boolean {
    const now = this.#clock.now().monotonic
    const holds = hasWitness && now - this.#typedAt < pausedAfter && update.length <= keyBytesMax
    const until = this.#wait?.until ?? now + waitMax
    this.#typedAt = now
    this.#wait?.timer.cancel()
    const ms = Math.max(0, Math.min(pausedAfter, until - now))
    this.#wait = holds ? { until, timer: this.#clock.after(ms, () => this.release()) } : null
    return holds
  }

  release(): void {
    this.#wait?.timer.cancel()
    this.#wait = null
    this.#send()
  }
}

/** What one relay has refused. It holds for all rooms of a transport, and outlives their sockets. */
import { hideLogin } from '../signaling/client/login.js'
import { RelayClock } from './clock.js'
import type { Refusal } from './refusal.js'

/** The first pause after a limit or a wrong clock, ms. Relays count their limits by the minute. */
const pauseFirst = 60_000
/** The first pause after an unknown refusal, ms, which may be a passing fault of the relay. It doubles up to `pauseFirst`. */
const pauseUnknown = 2_000
/** Each further refusal doubles the pause up to this, ms, so that an hour's ban costs fewer than ten events. */
const pauseMax = 16 * 60_000

export class Standing {
  readonly url: string
  /** The key that the transport signs with. */
  readonly pubkey: string
  readonly clock: RelayClock = new RelayClock()
  /** Called when a pause begins, or the relay is dropped. */
  readonly watchers: Set<() => void> = new Set()
  /** The last refusal since the relay took an event, as the end of a sentence. */
  refusal: string | null = null
  /** True if the relay objects to the `CLOSE` of no subscription. The relay chorus bans an address for 20 of them. */
  mindsStrayClose = false
  readonly #onRefusal: (text: string) => void
  #pause = 0
  #until = Number.NEGATIVE_INFINITY

  constructor(url: string, pubkey: string, onRefusal: (text: string) => void) {
    this.url = url
    this.pubkey = pubkey
    this.#onRefusal = onRefusal
  }

  /** How long the relay must get no event, request or dial, ms. `Infinity` if it is dropped. */
  get wait(): number {
    return Math.max(0, Math.ceil(this.#until - performance.now()))
  }

  /** The relay has taken an event. That ends no pause, since answers may overtake each other. */
  confirm(): void {
    if (this.wait > 0) return
    this.#pause = 0
    this.refusal = null
  }

  /** Pauses or drops the relay, and tells the app. */
  obey(refusal: Refusal): void {
    const { kind, text } = refusal
    const least = kind === 'final' ? Number.POSITIVE_INFINITY : kind === 'unknown' ? pauseUnknown : pauseFirst
    // A refusal during a pause answers an earlier event, so it is no repetition.
    if (this.wait === 0 || least > this.#pause) {
      const most = kind === 'unknown' ? pauseFirst : pauseMax
      this.#pause = Math.max(least, Math.min(most, 2 * this.#pause))
      this.#until = performance.now() + this.#pause
      this.refusal = text
      for (const watcher of [...this.watchers]) watcher()
    }
    this.tell(refusal)
  }

  /** Tells the app of a text, which need not be a refusal. */
  tell({ text }: Refusal): void {
    if (this.wait === 0) this.refusal = text
    // Later, so that an app that throws or leaves the room interrupts no change of state.
    queueMicrotask(() => this.#onRefusal(`the Nostr relay ${hideLogin(this.url)} ${text}`))
  }
}

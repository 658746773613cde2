/** One topic at all relays. One relay that works is enough. */
import type { WebSocketLike } from '../signaling/client/platform.js'
import type { NostrEvent } from './event.js'
import { Relay } from './relay.js'
import type { Standing } from './standing.js'

export interface TopicOptions {
  readonly standings: readonly Standing[]
  createSocket(url: string): WebSocketLike
  /** One relay delivers again after a break. */
  onReconnect(): void
}

/** The messages that are remembered, so that each counts once: those of some seconds in a full room. */
const seenMax = 1_024
/** When a relay that has failed without a refusal may be back, ms: about its first back-off. Asking earlier sends nothing. */
const backAfter = 1_000
/** The events of a page after which its network may be back. Android returns it when the phone is unlocked. */
const wakeEvents = ['online', 'visibilitychange'] as const

export class Topic {
  /** Resolves with the first relay that confirms. Rejects when each one has failed or refused, and the topic goes on. */
  readonly subscribed: Promise<void>
  readonly #relays: readonly Relay[]
  readonly #seen = new Set<string>()

  constructor(topic: string, receive: (message: string) => void, options: TopicOptions) {
    const { standings, createSocket, onReconnect } = options
    let changed = (): void => {}
    this.subscribed = new Promise((resolve, reject) => {
      changed = () => {
        if (this.#relays.some(({ state }) => state === 'up')) resolve()
        else if (!this.#relays.some(({ isUsable }) => isUsable)) reject(this.#error())
      }
    })
    this.#relays = standings.map(
      (standing) =>
        new Relay(standing, topic, createSocket, {
          changed,
          reconnected: onReconnect,
          event: ({ key, content }) => this.#isNew(key) && receive(content),
        }),
    )
    for (const type of wakeEvents) globalThis.addEventListener?.(type, this.#hurry)
    changed()
  }

  /** The present state of each relay. */
  get trouble(): string {
    return this.#relays.map(({ trouble }) => trouble).join(', and ')
  }

  /**
   * Resolves when one relay has taken the event. Rejects with the texts of all. If a refusal is among them,
   * the error has `retryAfter`: the ms until a relay may take an event again, or `Infinity` if all are dropped.
   */
  publish(sign: (seconds: number) => NostrEvent): Promise<void> {
    return new Promise((resolve, reject) => {
      const relays = this.#relays.filter(({ isUsable }) => isUsable)
      let open = relays.length
      const settle = (isTaken: boolean): void => {
        if (isTaken) resolve()
        else if (--open === 0) reject(this.#error())
      }
      if (open === 0) reject(this.#error())
      for (const relay of relays) relay.publish({ sign, settle })
    })
  }

  close(): void {
    for (const relay of this.#relays) relay.close()
    for (const type of wakeEvents) globalThis.removeEventListener?.(type, this.#hurry)
  }

  readonly #hurry = (): void => {
    for (const relay of this.#relays) relay.hurry()
  }

  #isNew(key: string): boolean {
    if (this.#seen.has(key)) return false
    const [oldest = ''] = this.#seen
    if (this.#seen.add(key).size > seenMax) this.#seen.delete(oldest)
    return true
  }

  #error(): Error {
    const error = new Error(this.trouble)
    const standings = this.#relays.map(({ standing }) => standing)
    if (standings.every(({ refusal }) => refusal === null)) return error
    return Object.assign(error, { retryAfter: Math.min(...standings.map(({ wait }) => wait || backAfter)) })
  }
}

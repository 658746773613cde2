/** One topic at all relays. One relay that works is enough. */
import type { WebSocketLike } from '../signaling/client/platform.js'
import type { NostrEvent } from './event.js'
import { Relay } from './relay.js'

export interface TopicOptions {
  readonly urls: readonly string[]
  createSocket(url: string): WebSocketLike
  onRefusal(text: string): void
}

interface Publication {
  /** The relays that have not answered. */
  readonly waiting: Set<Relay>
  settle(isAccepted: boolean): void
}

/** A relay that neither answers nor echoes an event within this time is dialed again, ms. Nostr has no ping that a page can see. */
const answerWithin = 10_000
/** The ids that are remembered, so that an event counts once: those of some seconds in a full room. */
const seenMax = 1_024

export class Topic {
  /** Resolves with the first relay that confirms. Rejects when each one has failed. */
  readonly subscribed: Promise<void>
  readonly #relays: readonly Relay[]
  readonly #publications = new Map<string, Publication>()
  readonly #timers = new Set<ReturnType<typeof setTimeout>>()
  readonly #seen = new Set<string>()

  constructor(topic: string, receive: (message: string) => void, { urls, createSocket, onRefusal }: TopicOptions) {
    let changed = (): void => {}
    this.subscribed = new Promise((resolve, reject) => {
      changed = () => {
        if (this.#relays.some(({ state }) => state === 'up')) resolve()
        else if (this.#relays.every(({ state }) => state === 'failed')) reject(this.#error())
      }
    })
    this.#relays = urls.map((url) => {
      const relay: Relay = new Relay(url, topic, createSocket, {
        changed,
        refused: onRefusal,
        answered: (id, isAccepted) => this.#answered(relay, id, isAccepted),
        event: (id, content) => {
          this.#answered(relay, id, true)
          if (this.#isNew(id)) receive(content)
        },
      })
      return relay
    })
  }

  /** Resolves when one relay has taken the event. Rejects with the texts of all. */
  publish(event: NostrEvent): Promise<void> {
    return new Promise((resolve, reject) => {
      const waiting = new Set(this.#relays.filter(({ state }) => state !== 'failed'))
      const settle = (isAccepted: boolean): void => (isAccepted ? resolve() : reject(this.#error()))
      if (waiting.size === 0) return settle(false)
      const timer = setTimeout(() => {
        this.#timers.delete(timer)
        this.#publications.delete(event.id)
        for (const relay of waiting) if (relay.state === 'up') relay.fail(`did not answer within ${answerWithin} ms`)
        settle(false)
      }, answerWithin)
      this.#timers.add(timer)
      this.#publications.set(event.id, { waiting, settle })
      for (const relay of waiting) relay.publish(event)
    })
  }

  close(): void {
    for (const timer of this.#timers) clearTimeout(timer)
    for (const relay of this.#relays) relay.close()
  }

  #answered(relay: Relay, id: string, isAccepted: boolean): void {
    const publication = this.#publications.get(id)
    if (publication?.waiting.delete(relay) && (isAccepted || publication.waiting.size === 0))
      publication.settle(isAccepted)
  }

  #isNew(id: string): boolean {
    if (this.#seen.has(id)) return false
    const [oldest = ''] = this.#seen
    if (this.#seen.add(id).size > seenMax) this.#seen.delete(oldest)
    return true
  }

  #error(): Error {
    return new Error(this.#relays.map(({ url, trouble }) => `the Nostr relay ${url} ${trouble}`).join(', and '))
  }
}

/**
 * What the pages of the room declare about themselves: their presence and their intents. Holds this
 * page's own declarations, which each new host is told, and those of the others.
 */

import type { Declaration, HostEvent } from '../../contract/messages.js'
import type { HostPort } from '../../contract/protocol.js'
import type { Clock } from '../../shared/instant.js'
import { isSameRecord } from '../unchanged.js'

type Topic = Declaration['topic']

export interface Declared {
  readonly body: Uint8Array
  /** When it was declared, on this page's monotonic clock, ms. */
  readonly madeAt: number
}

interface Own {
  /** The handle on the room that declared it. */
  readonly by: object
  readonly declaration: Omit<Declaration, 'age'>
  readonly madeAt: number
}

/**
 * Longest wait for the acknowledgements of linked peers, ms. A link can look alive for longer than
 * its peer lives.
 */
const acknowledgedWithin = 1_000

interface Waiting {
  readonly number: number
  by: readonly string[]
  readonly settle: () => void
}

/** One field of this page's presence, with the handle on the room that has set it. */
export type Field = readonly [key: string, value: unknown, by: object]

export class Declarations {
  /** The oldest first. A field that a later one hides comes back when the handle of that one is left. */
  fields: readonly Field[] = []
  /** The keys of the last `declare`, and the handle with which they end. */
  declared: { readonly keys: readonly string[]; by: object } | undefined
  readonly #clock: Clock
  #port: Pick<HostPort, 'notice'> | null = null
  #number = 0
  readonly #own = new Map<Topic, Own>()
  /** The declarations of other pages, by peer id. */
  readonly #others = new Map<string, Map<Topic, Declared>>()
  readonly #waiting = new Set<Waiting>()
  readonly #listeners = new Set<{ readonly topic: Topic; readonly changed: () => void }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Calls `changed` when this page or another one declares something under the topic. Returns a
   * function that ends this.
   */
  listen(topic: Topic, changed: () => void): () => void {
    const listener = { topic, changed }
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /**
   * Declares `body` under the topic, or nothing any more if it is null. `by` is the handle on the
   * room that declares it.
   */
  declare(topic: Topic, body: Uint8Array | null, by: object): void {
    this.#number += 1
    const own = {
      by,
      declaration: { topic, number: this.#number, body: body && reuse(topic, this.own(topic), body) },
      madeAt: this.#now,
    }
    this.#own.set(topic, own)
    this.#tellHost(own)
    this.#changed([topic])
  }

  /** Withdraws the last declaration if it came from this handle. */
  takeBack(topic: Topic, by: object): void {
    const own = this.#own.get(topic)
    if (own?.declaration.body && own.by === by) this.declare(topic, null, by)
  }

  /** Resolves with the linked peers that have this page's intents, after 1 s at the latest. */
  acknowledged(): Promise<readonly string[]> {
    return new Promise((resolve) => {
      const waiting: Waiting = {
        number: this.#own.get('intents')?.declaration.number ?? 0,
        by: [],
        settle: () => {
          timer.cancel()
          this.#waiting.delete(waiting)
          resolve(waiting.by)
        },
      }
      const timer = this.#clock.after(acknowledgedWithin, waiting.settle)
      this.#waiting.add(waiting)
    })
  }

  /** What this page declares under the topic. */
  own(topic: Topic): Uint8Array | null {
    return this.#own.get(topic)?.declaration.body ?? null
  }

  /** What the other pages declare under the topic, by peer id. */
  others(topic: Topic): Map<string, Declared> {
    const declared = new Map<string, Declared>()
    for (const [peerId, topics] of this.#others) {
      const one = topics.get(topic)
      if (one) declared.set(peerId, one)
    }
    return declared
  }

  /** Connects to a new host, and tells it this page's declarations. */
  attach(port: Pick<HostPort, 'notice'>): void {
    this.detach()
    this.#port = port
    for (const own of this.#own.values()) this.#tellHost(own)
  }

  /** The host is gone, and with it all knowledge of other pages. */
  detach(): void {
    this.#port = null
    const topics = [...this.#others.values()].flatMap((declared) => [...declared.keys()])
    this.#others.clear()
    this.#changed(topics)
  }

  hear({ peerId, declarations }: Extract<HostEvent, { type: 'declared' }>): void {
    const known = this.#others.get(peerId) ?? new Map<Topic, Declared>()
    if (declarations === null) {
      this.#others.delete(peerId)
      this.#changed([...known.keys()])
      return
    }
    this.#others.set(peerId, known)
    for (const { topic, body, age } of declarations)
      if (body) known.set(topic, { body: reuse(topic, known.get(topic)?.body, body), madeAt: this.#now - age })
      else known.delete(topic)
    this.#changed(declarations.map(({ topic }) => topic))
  }

  hearAcknowledged({ number, by, isAll }: Extract<HostEvent, { type: 'acknowledged' }>): void {
    for (const waiting of [...this.#waiting]) {
      if (waiting.number > number) continue
      waiting.by = by
      if (isAll) waiting.settle()
    }
  }

  get #now(): number {
    return this.#clock.now().monotonic
  }

  #tellHost({ declaration, madeAt }: Own): void {
    this.#port?.notice({ type: 'declare', declaration: { ...declaration, age: this.#now - madeAt } })
  }

  #changed(topics: readonly Topic[]): void {
    for (const { topic, changed } of [...this.#listeners]) if (topics.includes(topic)) changed()
  }
}

/** An equal state keeps its bytes, and so its decoded object. Equal intents can differ in time. */
function reuse(topic: Topic, before: Uint8Array | null | undefined, body: Uint8Array): Uint8Array {
  return topic === 'state' && before && isSameRecord(before, body) ? before : body
}

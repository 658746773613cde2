/**
 * Makes a document equal to those of the other pages. A page sends its own updates to all, and passes
 * none on. It asks each new stream for what it lacks, one at a time, so that a large document comes once.
 * After a change it sends a hash, and a page with another one asks again: else the last edit of a
 * dying page would stay with the pages that it happened to reach.
 */
import { equalFlat } from 'lib0/array'
import { digest } from 'lib0/hash/sha256'
import { uint53 } from 'lib0/random'
import * as Y from 'yjs'
import type { Channel } from '../client/channels/channel.js'
import { ChannelError, LimitExceededError } from '../client/errors.js'
import { messageBytesMax } from '../shared/channel.js'
import type { Timer } from '../shared/instant.js'
import { type Context, followStreams } from './context.js'
import { checkMessage, type Message } from './message.js'
import { Outbox } from './outbox.js'

/** The time from a change to its hash, ms. A hash reads the whole document, so it is not made for each key. */
const hashAfter = 2_000

export class DocumentSync {
  readonly #context: Context
  readonly #answered: () => void
  /** By peer id, for each present stream. */
  readonly #outboxes = new Map<string, Outbox>()
  /** The pages that have not answered on their present stream. */
  readonly #unanswered = new Set<string>()
  /** The pages to ask, in this order. */
  readonly #toAsk = new Set<string>()
  #asked: { readonly peerId: string; readonly question: number } | null = null
  /** Null after a change. */
  #hash: Uint8Array | null = null
  #hashTimer: Timer | null = null

  /** `answered` is called when `isAnswered` may have changed. */
  constructor(context: Context, channel: Channel<Message>, answered: () => void) {
    this.#context = context
    this.#answered = answered
    const { signal } = context
    signal.addEventListener('abort', () => {
      this.#hashTimer?.cancel()
      for (const outbox of this.#outboxes.values()) outbox.close()
    })
    channel.listen((value, from) => this.#receive(value, from), { signal })
    followStreams(
      channel,
      signal,
      ({ peerId }) => {
        this.#outboxes.set(peerId, new Outbox(context, channel, peerId))
        this.#unanswered.add(peerId)
        this.#toAsk.add(peerId)
        this.#askNext()
      },
      ({ peerId }) => {
        this.#outboxes.get(peerId)?.end()
        for (const peers of [this.#outboxes, this.#unanswered, this.#toAsk]) peers.delete(peerId)
        if (this.#asked?.peerId === peerId) this.#asked = null
        this.#askNext()
      },
    )
    // Other pages see no new stream if another provider of this page listens already.
    this.changed(null)
  }

  /** True if each page with a stream has answered. */
  get isAnswered(): boolean {
    return this.#unanswered.size === 0
  }

  /** The document has changed. `own`: the update, if this page has to send it. */
  changed(own: Uint8Array | null): void {
    this.#hash = null
    if (own) for (const outbox of this.#outboxes.values()) outbox.addUpdate(own)
    this.#hashTimer ??= this.#context.clock.after(hashAfter, () => {
      this.#hashTimer = null
      for (const outbox of this.#outboxes.values()) outbox.add({ type: 'hash', data: this.#ownHash(), question: 0 })
    })
  }

  /** Of the snapshot, since a state vector misses deletions. */
  #ownHash(): Uint8Array {
    this.#hash ??= digest(Y.encodeSnapshot(Y.snapshot(this.#context.doc)))
    return this.#hash
  }

  #askNext(): void {
    const [peerId] = this.#toAsk
    if (!this.#asked && peerId !== undefined) {
      this.#toAsk.delete(peerId)
      const question = uint53()
      this.#asked = { peerId, question }
      this.#outboxes.get(peerId)?.add({ type: 'ask', data: Y.encodeStateVector(this.#context.doc), question })
    }
    this.#answered()
  }

  #receive(value: unknown, from: string): void {
    const message = this.#attempt(from, () => checkMessage(value))
    if (!message) return
    const { type, data, question } = message
    if (type === 'update') this.#apply(data, from)
    else if (type === 'ask') {
      if (this.#attempt(from, () => Y.decodeStateVector(data))) this.#outboxes.get(from)?.answer(message)
    } else if (type === 'hash') {
      if (!this.#outboxes.has(from) || equalFlat(data, this.#ownHash())) return
      this.#toAsk.add(from)
      this.#askNext()
    } else if (this.#asked?.peerId === from && this.#asked.question === question) this.#takeAnswer(message, from)
  }

  #takeAnswer({ type, data }: Message, from: string): void {
    this.#asked = null
    // Also if an observer of the app throws.
    try {
      if (type === 'answer') {
        this.#unanswered.delete(from)
        this.#apply(data, from)
      } else {
        const text = `${from} has more than ${messageBytesMax} bytes of the Yjs document ${JSON.stringify(this.#context.name)} that this page lacks`
        this.#context.fail(new LimitExceededError(text, 'messageBytes', messageBytesMax))
      }
    } finally {
      if (!this.#context.signal.aborted) this.#askNext()
    }
  }

  #apply(update: Uint8Array, from: string): void {
    const { doc, origin } = this.#context
    // Yjs would apply the first half of an update before it finds the second half unreadable.
    if (!this.#attempt(from, () => Y.decodeUpdate(update))) return
    // Observers run when the outer transaction ends, so their errors are not taken for damage.
    Y.transact(doc, () => this.#attempt(from, () => Y.applyUpdate(doc, update)), origin, false)
  }

  #attempt<T>(from: string, read: () => T): T | null {
    try {
      return read()
    } catch (cause) {
      const text = `${from} sent a damaged message for the Yjs document ${JSON.stringify(this.#context.name)}`
      this.#context.fail(new ChannelError(text, 'damaged', from, { cause }))
      return null
    }
  }
}

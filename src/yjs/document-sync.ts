/**
 * Makes a document equal to those of the other pages. A page sends its own updates to all, and passes
 * none on. It asks each new stream for what it lacks, one at a time, so that a large document comes once.
 * After a change it sends a hash, and a page with another one asks again: else the last edit of a
 * dying page would stay with the pages that it happened to reach. A keeper takes part like a page.
 */
import { equalFlat } from 'lib0/array'
import { uint53 } from 'lib0/random'
import type { ChannelPeer } from '../client/channels/channel.js'
import { ChannelError, LimitExceededError } from '../client/errors.js'
import { messageBytesMax } from '../shared/channel.js'
import type { Content } from './content.js'
import type { DocumentContext } from './context.js'
import { HashRounds } from './hash-rounds.js'
import { KeyPace } from './key-pace.js'
import { checkMessage, type Message } from './message.js'
import { Outbox, type Settled } from './outbox.js'
import type { PeerChannel } from './peer-channel.js'
import { StreamFlush } from './stream-flush.js'

const notices: readonly Message['type'][] = ['refused', 'damaged', 'full', 'served']

export interface DocumentStream extends ChannelPeer {
  readonly outbox: Outbox
  readonly flush: StreamFlush
}

export interface SyncListener {
  /** `streams` or `isAnswered` may have changed. */
  changed(): void
  /** The stream has ended, and `signal` says why. */
  ended?(peer: ChannelPeer): void
  /** That peer has given this page all that it lacked. */
  answered?(peerId: string): void
  /** For a page: true if that peer is a page which does not close together with this one. */
  isOtherBrowser?(peerId: string): boolean
  /** A keeper's message about its copy. */
  notice?(message: Message, from: string): void
  /** For a keeper: a peer with this state vector is about to get an answer. The result hears what becomes of it. */
  asked?(peerId: string, stateVector: Uint8Array): Settled
  /** For a keeper, in place of an error: no message holds what that peer has and the keeper lacks. */
  tooLarge?(stream: DocumentStream): void
  /** For a keeper: calls `then` once all that it has applied is on its disk. */
  whenStored?(then: () => void): void
}

export class DocumentSync {
  readonly #context: DocumentContext
  readonly #listener: SyncListener
  /** By peer id. */
  readonly #streams = new Map<string, DocumentStream>()
  /** The pages that have not answered on their present stream. */
  readonly #unanswered = new Set<string>()
  /** The pages to ask, in this order. */
  readonly #toAsk = new Set<string>()
  #asked: { readonly peerId: string; readonly question: number } | null = null
  #lastAnswered: number | null = null
  /** The `flush` messages that wait for this page's first answers, so that a large document still comes once. */
  readonly #flushes: { readonly outbox: Outbox; readonly question: number }[] = []
  /** Null after a change. */
  #hash: Uint8Array | null = null
  readonly #rounds: HashRounds
  /** The peer whose update is being applied. */
  #from: string | null = null
  #isFrozen = false
  readonly #pace: KeyPace
  /** The keepers that take keystrokes together. */
  readonly #paced = new Set<string>()
  /** True in such a keeper. */
  #isPaced = false

  /** Throws `LimitExceededError` if the page listens to too many channels. */
  constructor(context: DocumentContext, channel: PeerChannel<Message>, listener: SyncListener) {
    this.#context = context
    this.#listener = listener
    this.#rounds = new HashRounds(context.clock, (peerIds) => this.#sendHash(peerIds))
    this.#pace = new KeyPace(context.clock, () => {
      for (const peerId of this.#paced) this.#streams.get(peerId)?.outbox.release()
    })
    context.signal.addEventListener('abort', () => {
      this.#rounds.stop()
      for (const { outbox, flush } of this.#streams.values()) {
        outbox.close()
        flush.end()
      }
      this.#pace.release()
    })
    const isShared = channel.hasListener
    channel.listen((value, from) => this.#receive(value, from))
    channel.follow(
      (peer) => {
        const outbox = new Outbox(context, channel, peer.peerId)
        this.#streams.set(peer.peerId, { ...peer, outbox, flush: new StreamFlush(context, outbox) })
        this.#rounds.doubt()
        if (this.#isPaced) this.#tellPace(outbox)
        this.#unanswered.add(peer.peerId)
        this.#toAsk.add(peer.peerId)
        this.#askNext()
      },
      (peer) => {
        const { peerId } = peer
        listener.ended?.(peer)
        this.#rounds.doubt()
        this.#streams.get(peerId)?.outbox.end()
        this.#streams.get(peerId)?.flush.end()
        for (const peers of [this.#streams, this.#unanswered, this.#toAsk, this.#paced]) peers.delete(peerId)
        this.#pace.release()
        // The other pages have the keys that waited in that one.
        if (this.#isPaced) for (const other of this.#streams.keys()) this.#toAsk.add(other)
        if (this.#asked?.peerId === peerId) this.#asked = null
        this.#askNext()
      },
    )
    // Other pages see no new stream if another provider of this page listens already.
    if (isShared) this.#sendHash()
    this.changed(null)
  }

  get streams(): ReadonlyMap<string, DocumentStream> {
    return this.#streams
  }

  /** True if each page with a stream has answered. */
  get isAnswered(): boolean {
    return this.#unanswered.size === 0
  }

  /** True while this page waits for an answer. */
  get isAsking(): boolean {
    return this.#asked !== null
  }

  get hash(): Uint8Array {
    this.#hash ??= this.#context.content.hash()
    return this.#hash
  }

  /** This page has got a part of the document. So an answer that was too large may fit into a message now. */
  askUnanswered(): void {
    for (const peerId of this.#unanswered) this.#toAsk.add(peerId)
    this.#askNext()
  }

  /** The document has changed. `own`: the update, if this page has to send it. */
  changed(own: Uint8Array | null): void {
    this.#hash = null
    if (own) this.#sendUpdate(own)
    else if (this.#from === null && !this.#isPaced) this.#rounds.doubt()
    this.#rounds.changed(own ? 'self' : this.#from)
  }

  /** For a keeper: whether pages may send their keystrokes together. */
  setPaced(isPaced: boolean): void {
    if (isPaced === this.#isPaced) return
    this.#isPaced = isPaced
    for (const { outbox } of this.#streams.values()) this.#tellPace(outbox)
  }

  #tellPace(outbox: Outbox): void {
    outbox.add({ type: 'pace', data: Uint8Array.of(Number(this.#isPaced)), question: 0 })
  }

  #sendUpdate(update: Uint8Array): void {
    const streams = [...this.#streams.values()]
    const isWitness = ({ peerId, outbox }: DocumentStream) =>
      outbox.isSettled && this.#listener.isOtherBrowser?.(peerId)
    const holds = this.#paced.size > 0 && this.#pace.holds(update, streams.some(isWitness))
    for (const { peerId, outbox } of streams) outbox.addUpdate(update, holds && this.#paced.has(peerId))
  }

  /** From now on the page only gives this content to others, and wants nothing of theirs. */
  freeze(content: Content): void {
    this.#context.content = content
    this.#isFrozen = true
    this.#rounds.stop()
    this.#answerFlushes()
  }

  #sendHash(peerIds: Iterable<string> = this.#streams.keys()): void {
    for (const peerId of peerIds) this.#streams.get(peerId)?.outbox.add({ type: 'hash', data: this.hash, question: 0 })
  }

  #askNext(): void {
    const [peerId] = this.#toAsk
    if (!this.#asked && peerId !== undefined) {
      this.#toAsk.delete(peerId)
      const question = uint53()
      this.#asked = { peerId, question }
      const data = this.#context.content.stateVector()
      this.#streams.get(peerId)?.outbox.add({ type: 'ask', data, question })
    }
    this.#answerFlushes()
    this.#listener.changed()
  }

  #answerFlushes(): void {
    if (this.#asked && !this.isAnswered && !this.#isFrozen) return
    const { whenStored = (then) => then() } = this.#listener
    for (const { outbox, question } of this.#flushes.splice(0)) {
      const data = this.#context.content.stateVector()
      whenStored(() => outbox.add({ type: 'have', data, question }))
    }
  }

  #receive(value: unknown, from: string): void {
    const message = this.#attempt(from, () => checkMessage(value))
    if (!message) return
    const { type, data, question } = message
    const stream = this.#streams.get(from)
    if (type === 'update') this.#takeUpdate(data, from)
    else if (notices.includes(type)) this.#listener.notice?.(message, from)
    else if (!stream) return
    else if (type === 'ask' || type === 'have') {
      if (!this.#attempt(from, () => this.#context.yjs.decodeStateVector(data))) return
      stream.flush.hear(message)
      if (type === 'have') return
      // Keys that wait for a keeper make the hashes differ, although no stream is missing.
      const isAhead = this.#isPaced && stream.flush.covers(data, this.#context.content.stateVector())
      if (!isAhead && !this.#paced.has(from)) this.#rounds.askers.add(from)
      stream.outbox.answer(message, this.#listener.asked?.(from, data))
    } else if (type === 'flush') {
      this.#flushes.push({ outbox: stream.outbox, question })
      this.#answerFlushes()
    } else if (type === 'pace') {
      this.#pace.release()
      this.#paced[data[0] === 1 ? 'add' : 'delete'](from)
    } else if (type === 'hash') {
      if (this.#isFrozen || equalFlat(data, this.hash)) return
      this.#toAsk.add(from)
      this.#askNext()
    } else {
      if (type === 'answer') stream.flush.hear(message)
      if (this.#asked?.peerId === from && this.#asked.question === question) this.#takeAnswer(message, from)
      // A destroyed provider of that page may have answered before the present one.
      else if (type === 'answer' && question === this.#lastAnswered) this.#apply(data, from)
    }
  }

  #takeUpdate(update: Uint8Array, from: string): void {
    this.#from = from
    try {
      this.#apply(update, from)
    } finally {
      this.#from = null
    }
  }

  #takeAnswer({ type, data, question }: Message, from: string): void {
    this.#lastAnswered = question
    this.#asked = null
    const stream = this.#streams.get(from)
    // Also if an observer of the app throws.
    try {
      if (type === 'answer') {
        // After a first answer, one that was too large may fit.
        if (this.#unanswered.delete(from)) for (const peerId of this.#unanswered) this.#toAsk.add(peerId)
        this.#listener.answered?.(from)
        this.#apply(data, from)
      } else if (stream && this.#listener.tooLarge) this.#listener.tooLarge(stream)
      else {
        const text = `${from} has more than ${messageBytesMax} bytes of the Yjs document ${JSON.stringify(this.#context.name)} that this page lacks`
        this.#context.fail(new LimitExceededError(text, 'messageBytes', messageBytesMax))
      }
    } finally {
      if (!this.#context.signal.aborted) this.#askNext()
    }
  }

  #apply(update: Uint8Array, from: string): void {
    // Yjs would apply the first half of an update before it finds the second half unreadable.
    if (this.#attempt(from, () => this.#context.yjs.decodeUpdate(update)))
      this.#context.content.apply(update, (cause) => this.#damaged(from, cause))
  }

  #attempt<T>(from: string, read: () => T): T | null {
    try {
      return read()
    } catch (cause) {
      this.#damaged(from, cause)
      return null
    }
  }

  #damaged(from: string, cause: unknown): void {
    const text = `${from} sent a damaged message for the Yjs document ${JSON.stringify(this.#context.name)}`
    this.#context.fail(new ChannelError(text, 'damaged', from, { cause }))
  }
}

/** The channels of a page, for all its handles: its listeners, its streams and its unsettled messages. */
import type { ChannelNews, ChannelNotice, Sought } from '../../contract/channels.js'
import { channelsMax, messageBytesMax, type StreamEnd, unsettledBytesMax, unsettledMax } from '../../shared/channel.js'
import { decodeValue } from '../../shared/value.js'
import { ChannelError, LimitExceededError } from '../errors.js'
import { guard } from '../guard.js'
import { report, tell } from '../observable.js'
import type { WaitingCalls } from '../page/connection/calls.js'
import type { ChannelListener, ChannelPeer } from './channel.js'

interface Stream {
  readonly name: string
  readonly peer: ChannelPeer
  readonly controller: AbortController
}

type Settle = (delivered: readonly string[], found?: readonly string[]) => void

const endings: Readonly<Record<StreamEnd, string>> = {
  stopped: 'no longer listens',
  unresponsive: 'or this page did not answer for 10 s',
  lost: 'was cut off from this page',
}

export class PageChannels {
  /** Each is called with the name of a channel whose peers have changed. */
  readonly watchers = new Set<(name: string) => void>()
  readonly #calls: WaitingCalls
  readonly #notify: (notice: ChannelNotice) => void
  readonly #streams = new Map<number, Stream>()
  readonly #listening = new Map<number, { readonly name: string; readonly listeners: Set<ChannelListener<unknown>> }>()
  readonly #unsettled = new Map<number, Settle>()
  #unsettledBytes = 0
  #number = 0
  #isUsed = false
  /** The searches that the host has not ended. Null without a host. */
  #searches: number | null = null

  constructor(calls: WaitingCalls, notify: (notice: ChannelNotice) => void) {
    this.#calls = calls
    this.#notify = notify
  }

  /** From now on the worker looks for the pages that listen. */
  use(): void {
    if (this.#isUsed) return
    this.#isUsed = true
    this.search()
  }

  /** The page may lack streams of peers in reach, as when its room has just become ready. */
  search(): void {
    if (!this.#isUsed || this.#searches === null) return
    this.#searches += 1
    this.#notify({ type: 'use' })
  }

  /** For the inspector. */
  get usage(): { streams: Stream[]; listening: string[]; unsettled: number; unsettledBytes: number } {
    return {
      streams: [...this.#streams.values()],
      listening: [...this.#listening.values()].map(({ name }) => name),
      unsettled: this.#unsettled.size,
      unsettledBytes: this.#unsettledBytes,
    }
  }

  peers(name: string): ChannelPeer[] {
    return [...this.#streams.values()].filter((stream) => stream.name === name).map(({ peer }) => peer)
  }

  /** Returns a function that ends the listening. */
  listen(name: string, listener: ChannelListener<unknown>): () => void {
    const known = [...this.#listening].find(([, one]) => one.name === name)
    const [listening, entry] = known ?? [++this.#number, { name, listeners: new Set() }]
    if (!known) {
      checkLimit('channels with listeners', this.#listening.size + 1, 'channels', channelsMax)
      this.#listening.set(listening, entry)
      this.#notify({ type: 'listen', listening, name })
    }
    entry.listeners.add(listener)
    return () => {
      if (!entry.listeners.delete(listener) || entry.listeners.size > 0) return
      this.#listening.delete(listening)
      this.#notify({ type: 'unlisten', listening })
    }
  }

  /**
   * Calls `settle` once, with the peers that have the message. Returns a function that drops what is unsent.
   * During a search or a visit's look, `sought` takes the place of `to`.
   */
  send(name: string, to: readonly string[], body: Uint8Array, settle: Settle, sought?: Sought): () => void {
    const { length } = body
    checkLimit('bytes in an encoded message', length, 'messageBytes', messageBytesMax)
    const known = [...this.#streams].filter(([, one]) => one.name === name && to.includes(one.peer.peerId))
    const { look } = this.#calls
    const streams = (this.#searches || look) && sought?.to?.length !== 0 ? sought : undefined
    const message = ++this.#number
    let isAborted = false
    if (!streams && known.length === 0) settle([])
    else {
      // Without a known listener the message waits only for the search, and not for a slow reader.
      if (known.length > 0)
        checkLimit('unsettled messages', this.#unsettled.size + 1, 'unsettledMessages', unsettledMax)
      checkLimit('bytes of unsettled messages', this.#unsettledBytes + length, 'unsettledBytes', unsettledBytesMax)
      this.#unsettledBytes += length
      const end: Settle = (delivered, found) => {
        this.#unsettled.delete(message)
        this.#unsettledBytes -= length
        settle(delivered, found)
      }
      const post = (): void => {
        this.#unsettled.set(message, end)
        if (isAborted || this.#searches === null) end([])
        else this.#notify({ type: 'send', message, streams: streams ?? known.map(([stream]) => stream), body })
      }
      if (streams && look) this.#calls.wait('look', post)
      else post()
    }
    return () => {
      isAborted = true
      this.#notify({ type: 'abort', message })
    }
  }

  /** Resolves once `peers` has the streams of all peers in reach: with their ids and this one's, or with none if the host has gone. */
  survey(): Promise<readonly string[]> {
    this.use()
    return new Promise((resolve) => {
      const message = ++this.#number
      this.#unsettled.set(message, (reached) => {
        this.#unsettled.delete(message)
        resolve(reached)
      })
      this.#notify({ type: 'survey', message })
    })
  }

  /** Tells a new host what this page listens to. */
  attached(): void {
    for (const [listening, { name }] of this.#listening) this.#notify({ type: 'listen', listening, name })
    this.#searches = 0
    this.search()
  }

  /** The host is gone, and with it all streams. */
  detach(): void {
    this.#searches = null
    for (const stream of this.#streams.keys()) this.hear({ type: 'ended', stream, reason: 'lost' })
    for (const settle of this.#unsettled.values()) settle([])
  }

  hear(news: ChannelNews): void {
    if (news.type === 'settled') this.#unsettled.get(news.message)?.(news.delivered, news.found)
    else if (news.type === 'searched') this.#searches &&= this.#searches - 1
    else if (news.type === 'message') {
      const listeners = this.#listening.get(news.listening)?.listeners
      if (listeners) deliver(listeners, news.body, news.from)
      this.#notify({ type: 'taken' })
    } else if (news.type === 'stream') {
      const { name, peerId } = news
      const controller = new AbortController()
      guard?.listeners(controller.signal)
      this.#streams.set(news.stream, { name, controller, peer: { peerId, signal: controller.signal } })
      for (const changed of this.watchers) changed(name)
    } else {
      const stream = this.#streams.get(news.stream)
      if (!stream) return
      const { name, peer, controller } = stream
      this.#streams.delete(news.stream)
      const text = `channel ${JSON.stringify(name)}: ${peer.peerId} ${endings[news.reason]}`
      controller.abort(new ChannelError(text, news.reason, peer.peerId))
      for (const changed of this.watchers) changed(name)
    }
  }
}

function deliver(listeners: ReadonlySet<ChannelListener<unknown>>, body: Uint8Array, from: string): void {
  let value: unknown
  try {
    value = decodeValue(body)
  } catch (cause) {
    const error = new ChannelError(`${from} sent a message that is no value`, 'damaged', from, { cause })
    // In Node an uncaught error would let any member end the process.
    if (guard || typeof reportError === 'function') report(error)
    else console.warn(error)
    return
  }
  for (const listener of [...listeners]) if (listeners.has(listener)) tell(() => listener(value, from), null)
}

function checkLimit(what: string, count: number, limit: string, max: number): void {
  if (count > max) throw new LimitExceededError(`expected at most ${max} ${what}, got ${count}`, limit, max)
}

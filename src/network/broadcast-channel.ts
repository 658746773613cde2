/**
 * Links between the tabs of one browser, from worker to worker and without WebRTC. They work
 * offline and while a page is blocked. A channel in a worker does not keep its page out of the
 * back/forward cache.
 *
 * How two tabs meet: one posts `hello` to all. A tab that hears it opens the channel of the pair
 * and answers, and both send `welcome` there. After its welcome, each side numbers its messages
 * from 0. A side that has sent and received a welcome has the link. A BroadcastChannel has no close
 * event, so goodbyes are messages, and the host's death watch calls `peerGone` (L2).
 */

import { neighboursMax } from '../shared/room-size.js'
import { addressOf, type Goodbye, goodbyeMessage, openChannel, pairChannelName } from './broadcast-goodbye.js'
import { BroadcastLink, type LinkEnd } from './broadcast-link.js'
import {
  type Address,
  type AnyHello,
  type BroadcastPort,
  type CreateChannel,
  type HelloMessage,
  helloMessage,
  type PairMessage,
  parseForeignHello,
  parseHello,
  parsePairMessage,
  sharedChannelName,
} from './broadcast-message.js'
import type { DownReason, Link, LinkListener, Network } from './link.js'
import { systemTimers, type Timers } from './timers.js'

export interface BroadcastNetworkOptions {
  /** Separates the rooms of this origin. */
  readonly room: string
  readonly peerId: string
  /** The incarnation, as a text that no other life of any peer has. */
  readonly life: string
  readonly createChannel?: CreateChannel
  readonly timers?: Timers
}

/** The most peers with an open channel, so that a foreign script cannot open any number. */
export const tabsMax = neighboursMax
/**
 * How many ended lives of one peer are remembered, so that their late messages do not bring them
 * back.
 */
const endedLivesMax = 8

export class BroadcastNetwork implements Network {
  readonly #options: BroadcastNetworkOptions
  readonly #createChannel: CreateChannel
  readonly #timers: Timers
  readonly #tabs = new Map<string, RemoteTab>()
  /** Lives that speak another version and have been told of this one. */
  readonly #foreign = new Set<string>()
  readonly #endedLives = new Map<string, string[]>()
  #listener: LinkListener | undefined
  #shared: BroadcastPort | undefined
  #isClosed = false

  constructor(options: BroadcastNetworkOptions) {
    this.#options = options
    this.#createChannel = options.createChannel ?? openChannel
    this.#timers = options.timers ?? systemTimers
  }

  listen(listener: LinkListener): void {
    if (this.#listener || this.#isClosed) return
    this.#listener = listener
    this.#shared = this.#createChannel(sharedChannelName(this.#options.room))
    this.#shared.onmessage = ({ data }) => {
      const foreign = parseForeignHello(data)
      if (foreign) this.#onForeign(foreign)
      else this.#onHello(parseHello(data))
    }
    this.hello()
  }

  /** Asks all tabs without a link for one: after a pause, or after a link was closed. */
  hello(): void {
    this.#shared?.postMessage(helloMessage(this.#options.peerId, this.#options.life))
  }

  /**
   * For the host, when it knows that this life has ended: its link is lost at once, and late
   * messages cannot bring it back.
   */
  peerGone(peerId: string, life: string): void {
    this.#markEnded(peerId, life)
    const tab = this.#tabs.get(peerId)
    if (tab?.life === life) tab.leave('lost')
  }

  /**
   * The goodbye that the page posts for this link when it closes (M1). Undefined if the link is
   * down or belongs to another network.
   */
  goodbye(link: Link, payload?: Uint8Array): Goodbye | undefined {
    const tab = this.#tabs.get(link.peerId)
    if (!tab || tab.link !== link) return undefined
    const { room, peerId: from, life } = this.#options
    const address = { room, from, life, to: tab.peerId, toLife: tab.life }
    return goodbyeMessage(payload ? { ...address, payload } : address)
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    // On the channel of each pair, so that the goodbye arrives after the last frame.
    for (const tab of [...this.#tabs.values()]) tab.sayGoodbye()
    this.#shared?.close()
    this.#shared = undefined
  }

  #onHello(hello: HelloMessage | undefined): void {
    const { peerId, life } = this.#options
    if (!hello || this.#isClosed || hello.from === peerId) return
    if (hello.type === 'answer' && (hello.to !== peerId || hello.toLife !== life)) return
    const tab = this.#meet(hello.from, hello.life)
    if (!tab || tab.link) return
    if (hello.type === 'answer') tab.welcome()
    else tab.answer()
  }

  /**
   * A tab with older or newer code. If it started later, it does not know of this tab yet, so it
   * gets one `hello`.
   */
  #onForeign({ from, life, v }: AnyHello): void {
    const sender = `${from} ${life}`
    if (this.#isClosed || from === this.#options.peerId || this.#foreign.has(sender)) return
    if (this.#foreign.size >= tabsMax) return
    this.#foreign.add(sender)
    this.hello()
    this.#listener?.foreign?.(from, v)
  }

  /** The channel of the pair is open when this returns, so that an answer can be sent. */
  #meet(peerId: string, life: string): RemoteTab | undefined {
    if (this.#endedLives.get(peerId)?.includes(life)) return undefined
    const known = this.#tabs.get(peerId)
    if (known?.life === life) return known
    if (known) {
      this.#markEnded(peerId, known.life)
      known.leave('lost')
    }
    if (!this.#listener || this.#isClosed || this.#tabs.size >= tabsMax) return undefined
    const tab = this.#open(peerId, life, this.#listener)
    this.#tabs.set(peerId, tab)
    return tab
  }

  #open(peerId: string, life: string, listener: LinkListener): RemoteTab {
    const { room, peerId: from, life: fromLife } = this.#options
    const channel = this.#createChannel(pairChannelName(room, from, peerId))
    const tab = new RemoteTab({
      address: addressOf(from, fromLife, peerId, life),
      channel,
      listener,
      timers: this.#timers,
      answer: () => this.#shared?.postMessage({ ...addressOf(from, fromLife, peerId, life), type: 'answer' }),
      left: () => {
        if (this.#tabs.get(peerId) === tab) this.#tabs.delete(peerId)
      },
    })
    channel.onmessage = (event) => this.#onPairMessage(peerId, parsePairMessage(event.data))
    return tab
  }

  #onPairMessage(peerId: string, message: PairMessage | undefined): void {
    const { peerId: me, life } = this.#options
    if (!message || message.from !== peerId || message.to !== me || message.toLife !== life) return
    // Only a welcome may begin a new life of a known peer. Any other message of a life that is not
    // the present one is late.
    const tab = message.type === 'welcome' ? this.#meet(peerId, message.life) : this.#tabs.get(peerId)
    if (tab?.life !== message.life) return
    if (message.type === 'goodbye') this.#markEnded(peerId, message.life)
    tab.hear(message)
  }

  #markEnded(peerId: string, life: string): void {
    const lives = this.#endedLives.get(peerId) ?? []
    if (lives.includes(life)) return
    if (!this.#endedLives.has(peerId) && this.#endedLives.size >= tabsMax * 4) {
      const [oldest] = this.#endedLives.keys()
      if (oldest !== undefined) this.#endedLives.delete(oldest)
    }
    this.#endedLives.set(peerId, [...lives, life].slice(-endedLivesMax))
  }
}

interface RemoteTabOptions {
  readonly address: Address
  readonly channel: BroadcastPort
  readonly listener: LinkListener
  readonly timers: Timers
  readonly answer: () => void
  readonly left: () => void
}

/** A meeting that failed is tried again this often, after 0.1 s, 0.2 s, ... 3.2 s. */
const retriesMax = 6
const retryMsMin = 100

/** One life of another tab's peer, and the steps to a link with it. */
class RemoteTab {
  readonly #options: RemoteTabOptions
  #link: BroadcastLink | undefined
  /**
   * Since the last link. A side may number its messages after it has sent a welcome, and count the
   * other side's after it has received one.
   */
  #saidWelcome = false
  #heardWelcome = false
  #retry: { cancel(): void } | undefined
  #retries = 0
  #hasLeft = false

  constructor(options: RemoteTabOptions) {
    this.#options = options
    this.#retryLater()
  }

  get peerId(): string {
    return this.#options.address.to
  }

  get life(): string {
    return this.#options.address.toLife
  }

  get link(): BroadcastLink | undefined {
    return this.#link
  }

  answer(): void {
    this.#options.answer()
  }

  welcome(): void {
    this.#saidWelcome = true
    this.#post({ ...this.#options.address, type: 'welcome', heard: this.#heardWelcome })
    this.#linkIfMet()
  }

  hear(message: PairMessage): void {
    switch (message.type) {
      case 'welcome':
        this.#onWelcome(message.heard)
        return
      case 'reset':
        this.#onReset()
        return
      case 'bye':
        this.leave('remote')
        return
      case 'goodbye':
        if (message.payload) this.#link?.endWithGoodbye(message.payload)
        this.leave('remote')
        return
      default:
        // Without a link, these are frames of a link that this side has already ended.
        this.#link?.hear(message)
    }
  }

  /** Closes the channel. A link goes down for the given reason. */
  leave(reason: DownReason): void {
    if (this.#hasLeft) return
    this.#hasLeft = true
    this.#retry?.cancel()
    this.#options.left()
    this.#link?.end(reason)
    this.#options.channel.onmessage = null
    this.#options.channel.close()
  }

  sayGoodbye(): void {
    this.#post({ ...this.#options.address, type: 'goodbye' })
    this.leave('local')
  }

  #onWelcome(heard: boolean): void {
    if (this.#link) {
      if (heard) return
      // The other side has not heard our welcome, or has begun again without our knowing. In the
      // first case it has sent no numbered message.
      if (this.#link.received === 0) {
        this.welcome()
        return
      }
      this.#link.end('lost')
    }
    this.#heardWelcome = true
    if (this.#saidWelcome) this.#linkIfMet()
    else this.welcome()
  }

  #onReset(): void {
    this.#saidWelcome = false
    this.#heardWelcome = false
    this.#retryLater()
    this.#link?.end('lost')
  }

  #linkIfMet(): void {
    if (this.#link || this.#hasLeft || !this.#saidWelcome || !this.#heardWelcome) return
    this.#retry?.cancel()
    this.#retries = 0
    const { address, listener } = this.#options
    const link = new BroadcastLink({
      address,
      listener,
      post: (message) => this.#options.channel.postMessage(message),
      ended: (end) => this.#onLinkEnd(end),
    })
    this.#link = link
    listener.up(link)
  }

  #onLinkEnd(end: LinkEnd): void {
    this.#link = undefined
    this.#saidWelcome = false
    this.#heardWelcome = false
    if (end === 'closed') {
      this.#post({ ...this.#options.address, type: 'bye' })
      this.leave('local')
    } else if (end === 'broken') {
      // Both ends begin again after a moment, so that a lasting fault does not cause a flood of
      // messages.
      this.#post({ ...this.#options.address, type: 'reset' })
      this.#retryLater(() => this.welcome())
    }
  }

  #retryLater(run: () => void = () => (this.#saidWelcome ? this.welcome() : this.answer())): void {
    this.#retry?.cancel()
    this.#retry = this.#options.timers.after(retryMsMin * 2 ** this.#retries, () => {
      this.#retries += 1
      if (this.#retries > retriesMax) {
        this.leave('lost')
        return
      }
      this.#retryLater()
      run()
    })
  }

  #post(message: PairMessage): void {
    try {
      this.#options.channel.postMessage(message)
    } catch {
      // The channel is closed. The other side learns of the end by its death watch.
    }
  }
}

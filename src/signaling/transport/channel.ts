/**
 * All transports of a room, as one channel of `SignalingClient` (N7). No server lists the peers or
 * holds the room's id, so peers announce themselves, and founders compare their claims. A page
 * believes another one only after an answer to its own message, so a replay shows no peer.
 */
import { TokenBucket } from '../bucket.js'
import type { ChannelSettings, SignalingChannel } from '../client/channel.js'
import { directOf } from './direct.js'
import { type Body, type Message, readMessage, type Seal, topicOf, writeMessage } from './messages.js'
import { Stream } from './stream.js'
import { Subscription } from './subscription.js'
import type { SignalingTransport } from './transport.js'

interface Peer {
  /** The newest message of that peer, and when it came, ms of the platform's clock. */
  last: Message
  heardAt: number
  readonly stream: Stream
}

/** The first and the longest pause between two hellos, ms. The longest one keeps a linked room at two messages a minute for each peer. */
const helloAfter = 300
const helloAfterMax = 35_000
/** A silent peer is gone after this long, ms: three hellos. */
const goneAfter = 110_000
/** A page that finds no peer with the room says so after this long, ms: two hellos and their answers. */
const lookFor = 700
/** A founder repeats its claim so often, and waits so long for others, ms. Five hellos are rarely all lost. */
const claimEvery = 400
const claimFor = 2_000
/** Another founder's claim counts for this long after its last message, ms, in case that page has crashed. */
const claimLasts = 4_000
/** The most peers, twice the members of a room; and the answers to strangers, for a full room that starts at once. */
const peersMax = 256
const answers = { perSecond: 32, burst: 128 } as const

export class TransportChannel implements SignalingChannel {
  readonly url = 'transport'
  readonly stopped = false
  readonly lastRefusal = null
  readonly objection = undefined
  readonly iceServers = []
  readonly remedy: string | undefined
  readonly #settings: ChannelSettings
  readonly #seal: Seal | null
  readonly #subscriptions: readonly Subscription[]
  readonly #life: string
  readonly #peers = new Map<string, Peer>()
  readonly #answers: TokenBucket
  #state: 'down' | 'looking' | 'up' | 'closed' = 'down'
  #has: string | null = null
  #claim: { readonly roomId: string; readonly until: number } | null = null
  /** What the listener last heard of `heldId`. */
  #told: string | null = null
  #number = 0
  #helloPause = helloAfter
  #helloAt = Number.NEGATIVE_INFINITY
  #cancelHello = (): void => {}
  #cancelLook = (): void => {}

  constructor(transports: readonly SignalingTransport[], seal: Seal | null, settings: ChannelSettings) {
    const { platform, identity } = settings
    this.#settings = settings
    this.#seal = seal
    this.remedy = transports.map(directOf).find(Boolean)?.remedy
    this.#life = [platform.random(), platform.random()].map((part) => part.toString(36).slice(2)).join('') || '0'
    this.#answers = new TokenBucket({ ...answers, now: platform.now() })
    const topic = topicOf(identity.room)
    const listener = {
      receive: (text: unknown) => this.#receive(text),
      hello: () => this.#write({ type: 'hello' }),
      changed: () => this.#subscriptionChanged(),
      reached: () => this.#greet(),
    }
    this.#subscriptions = transports.map((transport) => new Subscription(transport, topic, platform, listener))
  }

  get up(): boolean {
    return this.#state === 'up'
  }

  get failures(): number {
    return Math.min(...this.#subscriptions.map(({ failures }) => failures))
  }

  get lastFailure(): string {
    return this.#subscriptions.map(({ lastFailure }) => lastFailure).join('; ')
  }

  get peers(): ReadonlyMap<string, string> {
    return new Map(this.up ? [...this.#peers].map(([peerId, { last }]) => [peerId, last.browserId]) : [])
  }

  /** The id of the room that this peer has, or else another one. Two ids are two foundings, which merge (N2). */
  get heldId(): string | null {
    return this.up ? (this.#has ?? this.#theirs) : null
  }

  get registering(): boolean {
    return this.#claim !== null
  }

  canRegister(existing: boolean): boolean {
    return existing || (this.up && this.heldId === null && !this.#claim)
  }

  register(roomId: string, existing: boolean): void {
    if (existing && this.#has === roomId) return
    this.#has = existing ? roomId : null
    this.#claim = existing ? null : { roomId, until: this.#settings.platform.now() + (this.#isAlone ? 0 : claimFor) }
    this.#sayHello()
    this.#review()
  }

  withdraw(): void {
    this.#claim = null
    this.#has = null
    this.#told = this.heldId
  }

  signal(to: string, data: string): boolean {
    return this.#peers.get(to)?.stream.add(data) ?? false
  }

  connect(): void {
    if (this.#state !== 'closed') for (const subscription of this.#subscriptions) subscription.connect()
  }

  kick(): void {
    this.connect()
    if (!this.up || this.#settings.platform.now() - this.#helloAt < helloAfter) return
    this.#greet()
  }

  probe(): void {
    this.kick()
  }

  beginAgain(): void {
    this.kick()
  }

  close(): void {
    if (this.#state === 'closed') return
    for (const { stream } of this.#peers.values()) stream.flush()
    this.#publish({ type: 'bye' })
    this.#stop('closed')
    for (const subscription of this.#subscriptions) subscription.close()
  }

  get #theirs(): string | null {
    return [...this.#peers.values()].flatMap(({ last }) => last.has ?? []).sort()[0] ?? null
  }

  /** No other page can answer, so a founder has nothing to wait for. */
  get #isAlone(): boolean {
    return this.#subscriptions.every(({ isAlone }) => isAlone)
  }

  #subscriptionChanged(): void {
    const { platform, listener } = this.#settings
    if (!this.#subscriptions.some(({ up }) => up)) {
      const lostPeers = this.up ? [...this.#peers.keys()] : null
      this.#stop('down')
      listener.down(lostPeers)
    } else if (this.#state === 'down') {
      this.#state = 'looking'
      this.#helloPause = helloAfter
      this.#helloLater()
      this.#cancelLook = platform.setTimer(() => this.#comeUp(), this.#isAlone ? 0 : lookFor)
      this.#review()
    }
  }

  #comeUp(): void {
    if (this.#state !== 'looking') return
    this.#cancelLook()
    this.#state = 'up'
    this.#told = this.heldId
    this.#settings.listener.up(this)
  }

  #stop(state: 'down' | 'closed'): void {
    this.#state = state
    this.#claim = null
    this.#cancelHello()
    this.#cancelLook()
    for (const { stream } of this.#peers.values()) stream.close()
    this.#peers.clear()
  }

  /** Says hello now, and begins again with short pauses. */
  #greet(): void {
    this.#helloPause = helloAfter
    this.#sayHello()
  }

  #sayHello(): void {
    if (this.#state === 'down' || this.#state === 'closed') return
    this.#helloLater()
    this.#publish({ type: 'hello' })
  }

  #helloLater(): void {
    const { platform } = this.#settings
    const pause = this.#claim ? this.#claimPause(this.#claim.until) : this.#helloPause
    if (!this.#claim) this.#helloPause = Math.min(helloAfterMax, 2 * pause)
    this.#helloAt = platform.now()
    this.#cancelHello()
    this.#cancelHello = platform.setTimer(() => {
      for (const [peerId, { heardAt }] of this.#peers) if (platform.now() - heardAt > goneAfter) this.#remove(peerId)
      this.#decideClaim()
      this.#sayHello()
      this.#review()
    }, pause)
  }

  #claimPause(until: number): number {
    const isDue = this.#isAlone && this.#peers.size === 0 && until <= this.#settings.platform.now()
    return isDue ? 0 : claimEvery
  }

  /** The smallest claim wins. A loser goes on claiming until the winner has the room, or is gone. */
  #decideClaim(): void {
    const claim = this.#claim
    const now = this.#settings.platform.now()
    if (!claim || now < claim.until) return
    const beats = ({ last: { claims }, heardAt }: Peer): boolean =>
      claims !== null && claims < claim.roomId && now - heardAt < claimLasts
    if ([...this.#peers.values()].some(beats)) return
    this.#claim = null
    this.#has = claim.roomId
    this.#helloPause = helloAfter
  }

  /** Tells the listener what has become of the room's id. */
  #review(): void {
    if (this.#theirs !== null) this.#claim = null
    if (this.#theirs !== null || this.#has !== null) this.#comeUp()
    if (!this.up || this.#told === this.heldId) return
    this.#told = this.heldId
    this.#settings.listener.registration()
  }

  #write(body: Body): string {
    const { peerId: from, browserId, incarnation = 0 } = this.#settings.identity
    const [life, number, has, claims] = [this.#life, ++this.#number, this.#has, this.#claim?.roomId ?? null]
    return writeMessage({ comity: 1, from, browserId, incarnation, life, number, has, claims, body }, this.#seal)
  }

  #publish(body: Body): void {
    const text = this.#write(body)
    for (const subscription of this.#subscriptions) subscription.publish(text)
  }

  #receive(text: unknown): void {
    const message = readMessage(text, this.#seal)
    if (!message || message.from === this.#settings.identity.peerId) return
    const { from, life, body } = message
    const known = this.#peers.get(from)
    const isOwn = 'to' in body && body.to === this.#life
    const peer = known?.last.life === life ? known : isOwn ? this.#add(message, known) : null
    if (!peer) {
      const isAnswered = body.type === 'hello' && this.#answers.take(this.#settings.platform.now())
      if (isAnswered) this.#publish({ type: 'here', to: life })
      return
    }
    if (message.number > peer.last.number) {
      peer.last = message
      peer.heardAt = this.#settings.platform.now()
    }
    if (body.type === 'bye') this.#remove(from)
    this.#review()
    if (!isOwn || this.#peers.get(from) !== peer) return
    // Before the first `publish` has resolved, the client would take no signal. The sender repeats it.
    if (body.type === 'data' && this.#state === 'down') return
    if (body.type === 'data') peer.stream.receive(body)
    else if (peer.last === message) peer.stream.introduce()
  }

  /** `known` is another life of the same peer. */
  #add(message: Message, known: Peer | undefined): Peer | null {
    const { platform, listener } = this.#settings
    const { from, life, browserId, incarnation } = message
    if (known ? incarnation < known.last.incarnation : this.#peers.size >= peersMax) return null
    known?.stream.close()
    const stream = new Stream(++this.#number, platform, {
      send: (data) => this.#publish({ type: 'data', to: life, ...data }),
      signal: (data) => {
        this.#comeUp()
        if (this.up) listener.signal(from, data)
      },
      silent: () => {
        this.#remove(from)
        this.#review()
      },
    })
    const peer = { last: message, heardAt: platform.now(), stream }
    this.#peers.set(from, peer)
    if (this.up) listener.peerEntered(this, { peerId: from, browserId }, !known)
    return peer
  }

  #remove(peerId: string): void {
    this.#peers.get(peerId)?.stream.close()
    if (this.#peers.delete(peerId) && this.up) this.#settings.listener.peerLeft(this, peerId)
  }
}

/**
 * The transports of a page, joined with its mesh so that a link takes few messages (N7): the first
 * hello carries an offer, and a description travels with its candidates. A page loads this file only
 * with a transport. It imports only types from the mesh, which is in another chunk.
 */
import type { MemberRecord } from '../../../contract/messages.js'
import type { MeshManager } from '../../../network/mesh.js'
import type { MeshConnection } from '../../../network/mesh-connection.js'
import type { ChannelSettings } from '../../../signaling/client/channel.js'
import { TransportChannel } from '../../../signaling/transport/channel.js'
import { directOf } from '../../../signaling/transport/direct.js'
import { offerMax, type Seal } from '../../../signaling/transport/messages.js'
import { textMax } from '../../../signaling/transport/stream.js'
import type { SignalingTransport } from '../../../signaling/transport/transport.js'

export interface MeetingPage {
  readonly mesh: Pick<MeshManager, 'offer' | 'adopt' | 'isSound' | 'restart'>
  /** True if a signaling server may link this page first, which an open offer would disturb. */
  readonly hasServers: boolean
  /** True if an offer gets its candidates only with the answer. */
  readonly holdsCandidates: boolean | undefined
  /** Takes a signal that is not sealed. */
  receive(from: string, text: string): void
}

/** The longest wait for the candidates of a description, ms. STUN answers within it, and a slower candidate follows. */
const gatherWithin = 500
/** The wait of a request or a late candidate, ms. A description replaces the first, and a connection makes the second needless. */
const othersWithin = 250
/** A hello waits this long for its offer, ms, since `iceServers` may be a slow function. */
const offerWithin = 1_000
/** A peer is asked to dial at most this often, ms. The mesh asks more often, since it expects that signals are lost. */
const wantEvery = 5_000
/** A member is dialed for this long after it was first listed, ms. By then a relay reaches it, if it is online. */
const newFor = 5_000

/** The signals for one peer that wait. */
interface Batch {
  readonly signals: string[]
  readonly kind: 'want' | 'candidates' | 'description'
  /** Ms of the platform's clock. */
  dueAt: number
}

interface OpenOffer {
  readonly connection: MeshConnection
  readonly texts: string[]
  /** How many of them a hello has carried. */
  said: number
  readonly ready: Promise<void>
}

export class Meeting extends TransportChannel {
  readonly #page: MeetingPage
  readonly #settings: ChannelSettings
  readonly #seal: Seal | null
  readonly #batches = new Map<string, Batch>()
  readonly #wantedAt = new Map<string, number>()
  /** When each member was first listed, ms. */
  #listedAt = new Map<string, number>()
  #relayed: readonly string[] = []
  #offer: OpenOffer | null = null
  #cancelFlush = (): void => {}

  constructor(
    transports: readonly SignalingTransport[],
    seal: Seal | null,
    settings: ChannelSettings,
    page: MeetingPage,
  ) {
    const signal = (from: string, data: string): void => this.#receive(from, data)
    super(transports, seal, { ...settings, listener: { ...settings.listener, signal } })
    this.#page = page
    this.#settings = settings
    this.#seal = seal
    // A pairing reaches no device with its first hello.
    const makesOffers = !page.hasServers && !transports.every(directOf)
    this.offers = {
      prepare: async () => {
        if (makesOffers) this.#offer ??= this.#createOffer()
        await this.#offer?.ready
      },
      own: () => this.#sayOffer(),
      take: (from, offer) => {
        if (!page.hasServers) for (const text of offer) page.receive(from, text)
      },
    }
  }

  /** The members that are worth a dial through the linked peers, although no transport shows them. */
  get newMembers(): string[] {
    const now = this.#settings.platform.now()
    return [...this.#listedAt].flatMap(([peerId, at]) => (now - at < newFor ? peerId : []))
  }

  /** `linked`: the peers that the worker hears. */
  setMembers(members: readonly MemberRecord[], linked: readonly string[], leader: string | null): void {
    const before = this.#relayed
    const others = members.filter(({ peerId }) => peerId !== this.#settings.identity.peerId)
    const now = this.#settings.platform.now()
    this.#listedAt = new Map(others.map(({ peerId }) => [peerId, this.#listedAt.get(peerId) ?? now]))
    const missing = others.map(({ peerId }) => peerId).filter((peerId) => !linked.includes(peerId))
    this.#relayed = others.flatMap(({ peerId, link }) =>
      link === 'peer-relay' && linked.includes(peerId) ? peerId : [],
    )
    this.setLinks({ linked, leader, missing })
    // The signals of its attempt have gone to a relay that is lost.
    for (const peerId of missing) if (before.includes(peerId) && this.peers.has(peerId)) this.#page.mesh.restart(peerId)
  }

  /** The attempt to connect with that peer has all its candidates. */
  gathered(peerId: string): void {
    const batch = this.#batches.get(peerId)
    if (batch?.kind !== 'description') return
    batch.dueAt = this.#settings.platform.now()
    this.#flushLater()
  }

  /** False if the signal should go through the linked peers. */
  override signal(to: string, data: string): boolean {
    if (this.#relayed.includes(to) || !this.peers.has(to)) return false
    const { kind, signal } = parse(this.#seal ? this.#seal.open(this.#settings.identity.peerId, to, data) : data)
    const [batch, now] = [this.#batches.get(to), this.#settings.platform.now()]
    if (kind === 'want') {
      const since = now - (this.#wantedAt.get(to) ?? Number.NEGATIVE_INFINITY)
      if (batch || since < wantEvery + 3 * this.pace.delay) return true
      this.#batches.set(to, { signals: [data], kind, dueAt: now + othersWithin })
      this.#flushLater()
    } else if (kind !== 'signal') return super.signal(to, data)
    else if (signal?.type !== 'candidate') {
      // What waits belongs to an earlier attempt.
      this.#batches.set(to, { signals: [data], kind: 'description', dueAt: now + gatherWithin })
      this.#flushLater()
      if (signal?.type === 'offer' && this.#page.holdsCandidates) this.gathered(to)
    } else if (batch) batch.signals.push(data)
    else {
      this.#batches.set(to, { signals: [data], kind: 'candidates', dueAt: now + othersWithin })
      this.#flushLater()
    }
    return true
  }

  override register(roomId: string, existing: boolean): void {
    // Two members could else take each other's offer.
    if (existing) this.#offer?.connection.close('local')
    super.register(roomId, existing)
  }

  override close(): void {
    this.#cancelFlush()
    this.#offer?.connection.close('local')
    super.close()
  }

  #createOffer(): OpenOffer {
    const { platform } = this.#settings
    const texts: string[] = []
    let end = (): void => {}
    const ready = new Promise<void>((resolve) => {
      end = resolve
    })
    const cancels = [platform.setTimer(end, offerWithin)]
    void ready.then(() => {
      for (const cancel of cancels) cancel()
    })
    const ignore = (): void => {}
    const connection: MeshConnection = this.#page.mesh.offer({
      ...{ onChannels: ignore, onData: ignore, onState: ignore, onStable: ignore, onUnusable: ignore },
      onSignal: (signal) => {
        texts.push(JSON.stringify({ v: 1, kind: 'signal', connectionId: connection.connectionId, signal }))
        if (signal.type === 'offer') cancels.push(platform.setTimer(end, this.#page.holdsCandidates ? 0 : gatherWithin))
      },
      onGathered: end,
      onClosed: () => {
        this.#offer = null
        end()
      },
    })
    return { connection, texts, said: 0, ready }
  }

  #sayOffer(): string[] | undefined {
    const offer = this.#offer
    if (!offer) return undefined
    let length = 0
    const texts = offer.texts.slice(0, offerMax).filter((text) => {
      length += text.length
      return length <= textMax
    })
    // The member may have answered an earlier hello.
    offer.said ||= texts.length
    return texts.length > 0 ? texts : undefined
  }

  #receive(from: string, data: string): void {
    const { identity, listener } = this.#settings
    const { connectionId, signal } = parse(this.#seal ? this.#seal.open(from, identity.peerId, data) : data)
    const offer = this.#offer
    const isAnswer = offer && signal?.type === 'answer' && connectionId === offer.connection.connectionId
    if (isAnswer && this.#page.mesh.adopt(from, offer.connection)) {
      this.#offer = null
      this.#batches.delete(from)
      for (const text of offer.texts.slice(offer.said))
        this.signal(from, this.#seal?.close(identity.peerId, from, text) ?? text)
    }
    listener.signal(from, data)
  }

  /** The batches leave together, so that they share a message. The first is late by `gatherWithin` at most. */
  #flushLater(): void {
    const { platform } = this.#settings
    const all = [...this.#batches.values()]
    const descriptions = all.filter(({ kind }) => kind === 'description')
    const times = (descriptions.length > 0 ? descriptions : all).map(({ dueAt }) => dueAt)
    const at = Math.min(Math.max(...times), Math.min(...times) + gatherWithin)
    this.#cancelFlush()
    this.#cancelFlush = platform.setTimer(() => this.#flush(), Math.max(0, at - platform.now()))
  }

  #flush(): void {
    const now = this.#settings.platform.now()
    for (const [peerId, at] of this.#wantedAt) if (now - at > 10 * wantEvery) this.#wantedAt.delete(peerId)
    for (const [to, { signals, kind }] of this.#batches) {
      if (kind !== 'description' && this.#page.mesh.isSound(to)) continue
      if (kind === 'want') this.#wantedAt.set(to, now)
      for (const data of signals) super.signal(to, data)
    }
    this.#batches.clear()
  }
}

/** The fields of a signal of the mesh, which validates it. */
function parse(text: string | null): { kind?: unknown; connectionId?: unknown; signal?: { type?: unknown } | null } {
  try {
    return JSON.parse(text ?? '') ?? {}
  } catch {
    return {}
  }
}

/**
 * How fit the page of each peer is to vote and lead (M4). All peers tell each other, so that the
 * next leader knows it too.
 */

import type { PageCondition } from '../../contract/messages.js'
import type { Incarnation, PeerId } from '../../raft/entry.js'
import type { HostContext } from '../context.js'
import type { Item } from '../wire/frame.js'
import type { Peer } from '../wire/peers.js'

export type ConditionItem = Extract<Item, { type: 'condition' }>

export interface Condition extends PageCondition {
  /** It asked never to vote. */
  readonly learnerOnly: boolean
  /** How long this life has been in the room, ms. */
  readonly stayed: number
  /**
   * How long it has been fit without a break, ms; 0 while it is unfit. If this is shorter than
   * `stayed`, it was unfit before in this life.
   */
  readonly fitFor: number
  /**
   * How long a commit would wait if this peer led: its median round trip to the voters, itself
   * included, ms. Null if not measured.
   */
  readonly rtt: number | null
}

/** What a peer told, and when, by this host's monotonic clock. */
interface Known {
  readonly incarnation: Incarnation
  readonly told: Condition
  readonly at: number
}

/**
 * True if the page may stop at any moment without a word. Phones suspend hidden pages whenever they
 * like.
 */
export function isUnfit({ visible, phone, frozen }: PageCondition): boolean {
  return frozen || (phone && !visible)
}

/**
 * Round trips vary all the time. A peer tells its own again when it has doubled or halved, and
 * changed by at least this much, ms.
 */
const rttChange = 10

export class PageConditions {
  readonly #context: HostContext
  readonly #learnerOnly: () => boolean
  readonly #known = new Map<PeerId, Known>()
  #own: PageCondition = { visible: true, phone: false, frozen: false }
  #enteredAt: number | null = null
  #fitSince = Number.NEGATIVE_INFINITY
  #rttTold: number | null = null
  #isLeaving = false

  constructor(context: HostContext, learnerOnly: () => boolean) {
    this.#context = context
    this.#learnerOnly = learnerOnly
  }

  /** True if this peer's own page is visible. */
  get isVisible(): boolean {
    return this.#own.visible
  }

  /** This life belongs to the room from now on. */
  entered(): void {
    this.#enteredAt ??= this.#context.now.monotonic
    this.#tellAll()
  }

  /** Whether this peer may vote is known now, by the room's settings, or its page has changed that. */
  roleKnown(): void {
    this.#tellAll()
  }

  /** The page has reported its condition. */
  changed(condition: PageCondition): void {
    const wasFit = !isUnfit(this.#own)
    this.#own = condition
    if (!wasFit && !isUnfit(condition)) this.#fitSince = this.#context.now.monotonic
    this.#tellAll()
  }

  /** This peer is about to leave, so it asks not to vote (M8). */
  leave(): void {
    this.#isLeaving = true
    this.#tellAll()
  }

  get isLeaving(): boolean {
    return this.#isLeaving
  }

  met(peerId: PeerId): void {
    const item = this.#item()
    if (item) this.#context.send(peerId, item)
  }

  /** Another peer has told its condition. It applies to that life and from now on. */
  told({ peerId, incarnation }: Pick<Peer, 'peerId' | 'incarnation'>, { type: _, ...told }: ConditionItem): void {
    this.#known.set(peerId, { incarnation, told, at: this.#context.now.monotonic })
  }

  /** Null if the latest life of that peer has told nothing yet. */
  of(peerId: PeerId): Condition | null {
    const { self, peers, now } = this.#context
    if (peerId === self.peerId) return this.own
    const known = this.#known.get(peerId)
    const counter = peers.peer(peerId)?.incarnation.counter ?? 0
    if (!known || known.incarnation.counter < counter) return null
    const since = Math.max(0, now.monotonic - known.at)
    const { told } = known
    return { ...told, stayed: told.stayed + since, fitFor: isUnfit(told) ? 0 : told.fitFor + since }
  }

  /** The page is about to be frozen, or is frozen. */
  get isFrozen(): boolean {
    return this.#own.frozen
  }

  get own(): Condition {
    const { monotonic } = this.#context.now
    const enteredAt = this.#enteredAt ?? monotonic
    const fitFor = isUnfit(this.#own) ? 0 : monotonic - Math.max(enteredAt, this.#fitSince)
    const { visible, phone, frozen } = this.#own
    return {
      visible,
      phone,
      frozen,
      learnerOnly: this.#isLeaving || this.#learnerOnly(),
      stayed: Math.max(0, monotonic - enteredAt),
      fitFor: Math.max(0, fitFor),
      rtt: this.#rtt(),
    }
  }

  tick(): void {
    const { peers, raft } = this.#context
    const rtt = this.#rtt()
    const told = this.#rttTold
    const isNews =
      rtt === null || told === null
        ? rtt !== told
        : Math.abs(rtt - told) >= rttChange && Math.max(rtt, told) >= 2 * Math.min(rtt, told)
    if (isNews) this.#tellAll()
    const { voters, outgoing, learners } = raft.configuration
    for (const peerId of this.#known.keys())
      if (!peers.peer(peerId) && ![...voters, ...outgoing, ...learners].includes(peerId)) this.#known.delete(peerId)
  }

  #tellAll(): void {
    for (const { peerId } of this.#context.peers.all()) this.met(peerId)
  }

  /** A resident has no page that could be in any condition (L4). */
  #item(): ConditionItem | null {
    const { self } = this.#context
    if (self.resident || this.#enteredAt === null) return null
    const own = this.own
    this.#rttTold = own.rtt
    return { type: 'condition', ...own }
  }

  #rtt(): number | null {
    const { raft, peers, self } = this.#context
    const { voters } = raft.configuration
    const measured = voters.flatMap((peerId) => (peerId === self.peerId ? [] : (peers.rtt(peerId) ?? [])))
    const all = [0, ...measured].sort((a, b) => a - b)
    const others = voters.includes(self.peerId) ? voters.length - 1 : voters.length
    return others === 0 ? null : (all[(others + 1) >> 1] ?? null)
  }
}

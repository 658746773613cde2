/**
 * A peer with `continueAfter` that has just started, woken up or got its network back looks for the other
 * members before it takes part in its history again (N6). They may have gone on in a fork, and peers that
 * slept together could else use their old majority and write a second history.
 *
 * During the look no message of the core comes in or goes out, which to Raft is a short partition.
 * The peer counts as one without a quorum, so it follows the first fork that has one.
 */
import { membersOf } from '../../raft/configuration.js'
import type { PeerId } from '../../raft/entry.js'
import { quorumValue } from '../../raft/quorum.js'
import { elapsedAtMost, type Instant } from '../../shared/instant.js'
import type { HostContext } from '../context.js'
import type { Item } from '../wire/frame.js'
import { electWithin, lookWithin } from './limits.js'

interface Look {
  readonly since: Instant
  /** The peers of this history that have answered a ping of this look. Other messages may have waited in a buffer. */
  readonly answered: Set<PeerId>
  /** The strangers from before the sleep. Their claims may be old, and their history may have ended for this one. */
  readonly strangers: readonly PeerId[]
}

export class Lookout {
  readonly #context: HostContext
  readonly #continueAfter: number
  #look: Look | null = null
  /** Until when an election is expected, ms of the monotonic clock. */
  #electingUntil = Number.NEGATIVE_INFINITY

  /** `continueAfter`: the page's option, ms. After a shorter sleep the others have not gone on. */
  constructor(context: HostContext, continueAfter: number) {
    this.#context = context
    this.#continueAfter = continueAfter
    // This code may have loaded after the peer has found its room.
    if (!context.peers.joined || context.raft.configuration.voters.length === 1) this.#begin()
  }

  get isLooking(): boolean {
    return this.#look !== null
  }

  /** True while it is too early to say that the majority is silent. */
  get expectsQuorum(): boolean {
    return this.isLooking || this.#context.now.monotonic < this.#electingUntil
  }

  /** The host has had no turn since then. */
  paused(since: Instant): void {
    if (elapsedAtMost(since, this.#context.now) >= this.#continueAfter) this.#begin()
  }

  /**
   * The page is shown or online again. Android takes the network from a locked phone whose page still
   * runs, so the silence so far says nothing about the others. A peer that hears its room does not look.
   */
  returned(): void {
    const { raft, peers } = this.#context
    if (!raft.hasQuorum || !this.#others().some((peerId) => peers.isReachable(peerId))) this.#begin()
  }

  /** This peer has moved to a fork. A further attempt before its leader is heard would make the others stand by. */
  wentOver(): void {
    this.#electingUntil = this.#context.now.monotonic + electWithin
  }

  tick(): void {
    if (this.#look && elapsedAtMost(this.#look.since, this.#context.now) >= lookWithin) this.#end(this.#look)
  }

  /** True if the claims of that stranger do not count yet. */
  doubts(stranger: PeerId): boolean {
    return this.#look?.strangers.includes(stranger) ?? false
  }

  /** Sees each item from a peer of this history. Returns true if the host has to ignore it. */
  holdsBack(from: PeerId, item: Item): boolean {
    const look = this.#look
    if (!look) return false
    if (item.type === 'pong' && item.time >= look.since.monotonic) {
      look.answered.add(from)
      if (this.#others().every((peerId) => look.answered.has(peerId))) this.#end(look)
    }
    if (item.type !== 'raft' && item.type !== 'recover') return false
    // A peer that looks sends neither, so this one knows more about the room.
    const isAwake = look.answered.has(from) && (item.type === 'recover' || item.message.type === 'heartbeat')
    if (isAwake) this.#end(look)
    return !isAwake
  }

  #others(): PeerId[] {
    const { raft, self } = this.#context
    return membersOf(raft.configuration).filter((peerId) => peerId !== self.peerId)
  }

  #begin(): void {
    if (this.#others().length === 0) return
    const { now, peers, send } = this.#context
    this.#look = { since: now, answered: new Set(), strangers: peers.strangers().map(({ peerId }) => peerId) }
    for (const { peerId } of peers.all()) send(peerId, { type: 'ping', time: now.monotonic })
  }

  #end({ answered }: Look): void {
    const { raft, self, now } = this.#context
    this.#look = null
    const isThere = (peerId: PeerId): number => Number(peerId === self.peerId || answered.has(peerId))
    if (quorumValue(raft.configuration, isThere) > 0) this.#electingUntil = now.monotonic + electWithin
  }
}

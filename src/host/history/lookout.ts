/**
 * The start of a visit. A peer that has just started or woken up looks for the other members before it takes part in
 * its history again. They may have gone on in a fork, and the peer could else use its old majority and write a second
 * history. `parts.ts` chooses the kind of look once: `visit.ts` (N12) or `roll-call.ts` (N6).
 *
 * During a look no message of the core comes in or goes out, which to Raft is a short partition.
 * The peer counts as one without a quorum, so it follows the first fork that has one.
 */
import type { PeerId } from '../../raft/entry.js'
import { quorumValue } from '../../raft/quorum.js'
import type { Instant } from '../../shared/instant.js'
import type { HostContext } from '../context.js'
import type { Item } from '../wire/frame.js'
import { electWithin } from './limits.js'

export interface Look {
  readonly since: Instant
  /** The peers that were linked before the sleep. Their messages may have waited in a buffer. */
  readonly stale: readonly PeerId[]
  /** The strangers from before the sleep. Their claims may be old, and their history may have ended for this one. */
  strangers: readonly PeerId[]
  /** The peers that have shown in this look that they are there. */
  readonly met: Set<PeerId>
}

export abstract class Lookout {
  /** When the last look began, ms of the monotonic clock. `Infinity` if there was none. */
  lookedAt: number = Number.POSITIVE_INFINITY
  /** True once the page has been ready since then. */
  hasBeenReady = false
  protected readonly context: HostContext
  protected look: Look | null = null
  /** Until when an election is expected, ms of the monotonic clock. */
  #electingUntil = 0

  constructor(context: HostContext) {
    this.context = context
  }

  get isLooking(): boolean {
    return this.look !== null
  }

  /** True while it is too early to say that the majority is silent. */
  get expectsQuorum(): boolean {
    return this.isLooking || this.context.now.monotonic < this.#electingUntil
  }

  /** True while the page must not become ready, since a merge is near. */
  abstract readonly expectsMerge: boolean
  /** The host has had no turn since then. */
  abstract paused(since: Instant): void
  abstract tick(): void
  /** Sees each item from a peer of this history. Returns true if the host has to ignore it. */
  abstract holdsBack(from: PeerId, item: Item): boolean
  /** The page is shown or online again. */
  returned?(): void
  /** Signaling has answered: a server with its peers, or a transport with null. */
  shown?(peerIds: readonly PeerId[] | null): void
  /** This peer has judged that stranger's claim. */
  judged?(stranger: PeerId, hasQuorum: boolean): void
  /** The look no longer waits for the page's mailbox (X2). */
  mailRead?(): void

  /** This peer has moved to a fork. A further attempt before its leader is heard would make the others stand by. */
  wentOver(): void {
    this.#electingUntil = this.context.now.monotonic + electWithin
  }

  /** This look follows no sleep, so no claim has waited in a buffer. */
  trustStrangers(): void {
    if (this.look) this.look.strangers = []
  }

  /** True if the claims of that stranger do not count yet. */
  doubts(stranger: PeerId): boolean {
    return this.look?.strangers.includes(stranger) ?? false
  }

  begin(): void {
    const { now, peers, send } = this.context
    const stale = peers.all().map(({ peerId }) => peerId)
    this.lookedAt = now.monotonic
    this.hasBeenReady = false
    this.look = { since: now, stale, strangers: peers.strangers().map(({ peerId }) => peerId), met: new Set() }
    for (const peerId of stale) send(peerId, { type: 'ping', time: now.monotonic })
  }

  /** Ends the look. If it has found a majority, an election is expected. */
  end(): void {
    const { raft, self, now, peers } = this.context
    const met = this.look?.met
    const isThere = (peerId: PeerId): number =>
      peerId === self.peerId || (met?.has(peerId) && peers.peer(peerId)) ? 1 : 0
    this.look = null
    if (quorumValue(raft.configuration, isThere) > 0) this.#electingUntil = now.monotonic + electWithin
  }
}

/**
 * The start of a visit under `partition: 'reopen'` (N12). The browser that left last is still the only voter of its
 * history, while the others may have gone on in a fork. So a peer that starts or wakes up first looks for them.
 * As in `lookout.ts`, no message of the core comes in or goes out meanwhile.
 *
 * This file is in the worker's first script, since a lone page must not wait for the second one.
 */
import { defaultSettings } from '../../machine/settings.js'
import type { PeerId } from '../../raft/entry.js'
import { quorumValue } from '../../raft/quorum.js'
import { elapsedAtMost, type Instant } from '../../shared/instant.js'
import type { HostContext } from '../context.js'
import type { Item } from '../wire/frame.js'
import { electWithin, lookWithin } from './limits.js'

/** The longest wait for a merge with a linked history, ms: the other side's look, and the claims of both. */
const mergeWithin = 5_000

interface Look {
  /** When it began, or when signaling first answered, ms of the monotonic clock. */
  since: number
  /** The peers that a server shows. Null if only a transport has answered, and undefined before any answer. */
  shown?: readonly PeerId[] | null
  /** The peers that were linked before the sleep. Their messages may have waited in a buffer. */
  readonly stale: readonly PeerId[]
  /** The strangers from before the sleep. Their history may have ended for this one. */
  readonly strangers: readonly PeerId[]
  readonly met: Set<PeerId>
}

export class Visit {
  readonly #context: HostContext
  readonly #lookEnded: () => void
  #look: Look | null = null
  /** The strangers whose histories have no quorum, by their last claims. */
  readonly #stranded = new Set<PeerId>()
  /** Until when an election is expected, and until when a merge: ms of the monotonic clock. */
  #electingUntil = 0
  #mergingUntil: number | null = null
  /** When the last look began, ms of the monotonic clock. `Infinity` if there was none. */
  lookedAt: number = Number.POSITIVE_INFINITY

  constructor(context: HostContext, lookEnded: () => void) {
    this.#context = context
    this.#lookEnded = lookEnded
    // A log that has had no leader yet was just founded, after a search for members.
    if (context.raft.term > 1) this.#begin()
  }

  get isLooking(): boolean {
    return this.#look !== null
  }

  /** True while this peer is linked to another history, for `mergeWithin` at most. */
  get expectsMerge(): boolean {
    const { peers, now } = this.#context
    if (peers.strangers().length === 0) return false
    this.#mergingUntil ??= now.monotonic + mergeWithin
    return now.monotonic < this.#mergingUntil
  }

  /** True while it is too early for a fork: this peer's history or a linked one may turn out to have a quorum. */
  get expectsQuorum(): boolean {
    const { peers, now } = this.#context
    if (this.isLooking || now.monotonic < this.#electingUntil) return true
    return peers.strangers().some(({ peerId }) => !this.#stranded.has(peerId)) && this.expectsMerge
  }

  /** The host has had no turn since then. */
  paused(since: Instant): void {
    const { machine, now } = this.#context
    if (elapsedAtMost(since, now) > (machine.settings ?? defaultSettings).timing.lease) this.#begin()
  }

  /** Signaling has answered: a server with its peers, or a transport with null. */
  shown(peerIds: readonly PeerId[] | null): void {
    const look = this.#look
    if (!look) return
    if (look.shown === undefined) look.since = this.#context.now.monotonic
    look.shown = peerIds
    this.tick()
  }

  /** This peer has judged that stranger's claim. */
  judged(stranger: PeerId, hasQuorum: boolean): void {
    this.#look?.met.add(stranger)
    if (hasQuorum) this.#stranded.delete(stranger)
    else this.#stranded.add(stranger)
  }

  /** This peer has moved to a fork, whose leader it has not heard yet. */
  wentOver(): void {
    this.#electingUntil = this.#context.now.monotonic + electWithin
  }

  tick(): void {
    const look = this.#look
    if (!look) return
    const isLate = this.#context.now.monotonic >= look.since + lookWithin
    if (isLate || look.shown?.every((peerId) => look.met.has(peerId))) this.#end(look)
  }

  /** True if the claims of that stranger do not count yet. */
  doubts(stranger: PeerId): boolean {
    return this.#look?.strangers.includes(stranger) ?? false
  }

  /** Sees each item from a peer of this history. Returns true if the host has to ignore it. */
  holdsBack(from: PeerId, item: Item): boolean {
    const look = this.#look
    if (!look) return false
    if (!look.stale.includes(from) || (item.type === 'pong' && item.time >= this.lookedAt)) look.met.add(from)
    if (item.type !== 'raft' && item.type !== 'recover') return false
    // A peer that leads or forks has looked already, unless it is the log of a closed tab.
    const leads = item.type === 'recover' || item.message.type === 'heartbeat' || item.message.type === 'append'
    if (leads && look.met.has(from) && !this.#context.peers.peer(from)?.resident) this.#end(look)
    return this.isLooking
  }

  #begin(): void {
    const { raft, now, peers, send } = this.#context
    if (raft.configuration.voters.length === 0) return
    const stale = peers.all().map(({ peerId }) => peerId)
    const strangers = peers.strangers().map(({ peerId }) => peerId)
    this.lookedAt = now.monotonic
    this.#look = { since: now.monotonic, stale, strangers, met: new Set() }
    this.#mergingUntil = null
    this.#stranded.clear()
    for (const peerId of stale) send(peerId, { type: 'ping', time: now.monotonic })
  }

  #end({ met }: Look): void {
    const { raft, self, now, peers } = this.#context
    this.#look = null
    const isThere = (peerId: PeerId): number =>
      Number(peerId === self.peerId || (met.has(peerId) && !!peers.peer(peerId)))
    if (quorumValue(raft.configuration, isThere) > 0) this.#electingUntil = now.monotonic + electWithin
    this.#lookEnded()
  }
}

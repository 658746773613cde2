/**
 * The look under `partition: 'reopen'` (N12). The browser that left last is still the only voter of its history, so
 * this look asks signaling which peers there are, and also waits for the page's mailbox (X2).
 *
 * This file is in the worker's first script, since a lone page must not wait for the second one.
 */
import { defaultSettings } from '../../machine/settings.js'
import type { PeerId } from '../../raft/entry.js'
import { elapsedAtMost, type Instant } from '../../shared/instant.js'
import type { HostContext } from '../context.js'
import type { Item } from '../wire/frame.js'
import { lookWithin } from './limits.js'
import { Lookout } from './lookout.js'

/** The longest wait for a merge with a linked history, ms: the other side's look, and the claims of both. */
const mergeWithin = 5_000

export class Visit extends Lookout {
  readonly #lookEnded: () => void
  /** The strangers whose histories have no quorum, by their last claims. */
  readonly #stranded = new Set<PeerId>()
  /** The peers that a server shows, or null if only a transport has answered. */
  #shown: readonly PeerId[] | null = null
  /** When signaling first answered in this look, and until when a merge is expected: ms of the monotonic clock. */
  #answeredAt: number | null = null
  #mergingUntil: number | null = null
  #awaitsMail: boolean | undefined

  constructor(context: HostContext, lookEnded: () => void) {
    super(context)
    this.#lookEnded = lookEnded
    // A log that has had no leader yet was just founded, after a search for members.
    if (context.raft.term > 1) this.begin()
  }

  /** True while this peer is linked to another history, for `mergeWithin` at most. */
  override get expectsMerge(): boolean {
    const { peers, now } = this.context
    if (peers.strangers().length === 0) return false
    this.#mergingUntil ??= now.monotonic + mergeWithin
    return now.monotonic < this.#mergingUntil
  }

  /** True while it is too early for a fork: this peer's history or a linked one may turn out to have a quorum. */
  override get expectsQuorum(): boolean {
    if (super.expectsQuorum) return true
    return this.context.peers.strangers().some(({ peerId }) => !this.#stranded.has(peerId)) && this.expectsMerge
  }

  paused(since: Instant): void {
    const { machine, now, mail } = this.context
    if (elapsedAtMost(since, now) > (mail?.silenceMax ?? (machine.settings ?? defaultSettings).timing.lease))
      this.begin()
  }

  override shown(peerIds: readonly PeerId[] | null): void {
    this.#answeredAt ??= this.context.now.monotonic
    this.#shown = peerIds
    this.tick()
  }

  override mailRead(): void {
    this.#awaitsMail = false
    this.tick()
  }

  override judged(stranger: PeerId, hasQuorum: boolean): void {
    this.look?.met.add(stranger)
    if (hasQuorum) this.#stranded.delete(stranger)
    else this.#stranded.add(stranger)
  }

  tick(): void {
    const { look } = this
    if (!look || this.#awaitsMail) return
    const isLate = this.context.now.monotonic >= (this.#answeredAt ?? this.lookedAt) + lookWithin
    if (isLate || this.#shown?.every((peerId) => look.met.has(peerId))) this.end()
  }

  holdsBack(from: PeerId, item: Item): boolean {
    const { peers, raft, hasMailbox } = this.context
    const isResident = peers.peer(from)?.resident
    // The log of a closed tab has read no box, so a new peer that has had no look must not follow it yet (X7).
    if (isResident && hasMailbox && raft.lastIndex === 0 && this.#awaitsMail === undefined) this.begin(true)
    const { look } = this
    if (!look) return false
    if (!look.stale.includes(from) || (item.type === 'pong' && item.time >= this.lookedAt)) look.met.add(from)
    if (item.type !== 'raft' && item.type !== 'recover') return false
    // A peer that leads or forks has looked already, unless it is the log of a closed tab.
    const leads = item.type === 'recover' || item.message.type === 'heartbeat' || item.message.type === 'append'
    if (leads && look.met.has(from) && !isResident) this.end()
    return this.isLooking
  }

  override begin(isDue = this.context.raft.configuration.voters.length > 0): void {
    if (!isDue) return
    this.#shown = this.#answeredAt = this.#mergingUntil = null
    this.#awaitsMail = this.context.hasMailbox
    this.#stranded.clear()
    super.begin()
  }

  override end(): void {
    super.end()
    this.#lookEnded()
  }
}

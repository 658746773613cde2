/**
 * Peers whose life has ended for good: they said goodbye (M1), or another tab holds both their
 * locks (L2).
 */
import { encodeInstruction } from '../../machine/instruction.js'
import { findSessionOfPeer } from '../../machine/session/view.js'
import { membersOf } from '../../raft/configuration.js'
import type { Incarnation, PeerId } from '../../raft/entry.js'
import { elapsedAtLeast, elapsedAtMost, type Instant } from '../../shared/instant.js'
import type { HostContext } from '../context.js'
import { sameIncarnation } from '../wire/frame.js'
import type { Peer } from '../wire/peers.js'
import { OrderlyEnds } from './orderly-ends.js'

/**
 * A departure is reported again after this long, ms, while the peer still has a session or is a
 * member.
 */
const repeatAfter = 300

/** A departure is forgotten after this long, ms, when neither is left. */
const keptFor = 60_000

/** Messages that a dead peer sent may arrive for this long, ms. */
const lateFor = 1_500

export type PeerLife = Pick<Peer, 'peerId' | 'incarnation'>

interface Departure {
  readonly incarnation: Incarnation
  readonly proof: 'goodbye' | 'death'
  /** Commands up to this number count if they arrive within a heartbeat (M1). */
  readonly lastNumber: number
  readonly since: Instant
  toldAt: Instant | null
}

export class Departures {
  readonly orderly: OrderlyEnds
  readonly #context: HostContext
  readonly #gone = new Map<PeerId, Departure>()

  constructor(context: HostContext, noted?: () => readonly PeerLife[]) {
    this.#context = context
    this.orderly = new OrderlyEnds(context, noted)
  }

  /**
   * Whether to believe a report of another peer. Reports about this peer's present life are wrong,
   * and unknown peers are ignored. A death is proven by two locks of the browser (L2), so only tabs
   * of that browser can report one.
   */
  isBelievable({ peerId, incarnation }: PeerLife, proof: Departure['proof'], by: Peer): boolean {
    const { self, peers, raft, machine } = this.#context
    if (peerId === self.peerId) return incarnation.counter < self.incarnation.counter
    const peer = peers.peer(peerId)
    const session = findSessionOfPeer(machine, peerId)
    if (!peer && !session && !membersOf(raft.configuration).includes(peerId)) return false
    const browserId = peer?.browserId ?? session?.browserId ?? by.browserId
    return proof === 'goodbye' || browserId === by.browserId
  }

  /**
   * A life speaks long after its death was reported, so the report was wrong. Returns true if that
   * is new. After its own goodbye a life sends nothing more.
   */
  heard({ peerId, incarnation }: PeerLife): boolean {
    const gone = this.#gone.get(peerId)
    if (gone?.proof !== 'death' || !sameIncarnation(gone.incarnation, incarnation)) return false
    return elapsedAtLeast(gone.since, this.#context.now) > lateFor && this.#gone.delete(peerId)
  }

  /** Returns true if the departure is new. */
  note(peerId: PeerId, incarnation: Incarnation, proof: 'goodbye' | 'death', lastNumber: number): boolean {
    if (proof === 'goodbye') this.orderly.heard({ peerId, incarnation })
    const known = this.#gone.get(peerId)
    if (known && known.incarnation.counter >= incarnation.counter) return false
    // Kept even if a later life is connected. That may be a resident (L4), which opens no session,
    // so the earlier life's session has to end because of this report. A host that has just started
    // may not have applied that session yet.
    const isNews = !this.#isBack(peerId, incarnation) || this.#hasSession(peerId, incarnation)
    this.#gone.set(peerId, { incarnation, proof, lastNumber, since: this.#context.now, toldAt: null })
    return isNews
  }

  isGone(peerId: PeerId): boolean {
    const gone = this.#gone.get(peerId)
    if (!gone || this.#isBack(peerId, gone.incarnation)) return false
    const member = this.#context.raft.configuration.incarnations[peerId]
    return !member || member.counter <= gone.incarnation.counter
  }

  /** That life, or a later one, has said goodbye or is proven dead. */
  isOver({ peerId, incarnation }: { readonly peerId: PeerId; readonly incarnation: Incarnation }): boolean {
    const gone = this.#gone.get(peerId)
    return gone !== undefined && gone.incarnation.counter >= incarnation.counter
  }

  /** The new leader has not heard of the departures, or may have forgotten them. */
  leaderChanged(): void {
    for (const gone of this.#gone.values()) gone.toldAt = null
  }

  tick(): void {
    const { raft, now } = this.#context
    for (const [peerId, gone] of this.#gone) {
      if (!this.#leavesTraces(peerId, gone)) {
        if (elapsedAtLeast(gone.since, now) > keptFor) this.#gone.delete(peerId)
        continue
      }
      if (gone.toldAt && elapsedAtMost(gone.toldAt, now) < repeatAfter) continue
      if (raft.role === 'leader') this.#close(peerId, gone)
      else if (raft.leader !== null) this.#tell(raft.leader, peerId, gone)
    }
  }

  #leavesTraces(peerId: PeerId, gone: Departure): boolean {
    if (membersOf(this.#context.raft.configuration).includes(peerId) && this.isGone(peerId)) return true
    return this.#hasSession(peerId, gone.incarnation)
  }

  /** A later life of that peer is connected. */
  #isBack(peerId: PeerId, { counter }: Incarnation): boolean {
    const { self, peers } = this.#context
    const here = peerId === self.peerId ? self : peers.peer(peerId)
    return here !== null && here.incarnation.counter > counter
  }

  /** That life, or an earlier one, still has a session. */
  #hasSession(peerId: PeerId, { counter }: Incarnation): boolean {
    const session = findSessionOfPeer(this.#context.machine, peerId)
    return session !== null && session.incarnation.counter <= counter
  }

  /**
   * Leader only: ends the session, so that its locks are free at once. `leader/voters.ts` removes
   * the member.
   */
  #close(peerId: PeerId, gone: Departure): void {
    const { machine, now, raft } = this.#context
    const session = findSessionOfPeer(machine, peerId)
    if (!session || session.incarnation.counter > gone.incarnation.counter) return
    const outstanding = gone.lastNumber > session.lastNumber
    if (outstanding && elapsedAtLeast(gone.since, now) < (machine.settings?.timing.heartbeat ?? 0)) return
    if (!raft.committedInTerm) return
    gone.toldAt = now
    const close = { type: 'close', peerId, incarnation: gone.incarnation } as const
    // A peer that died may have done something last that the room does not know of. So its locks
    // end as unclean, if the machine's version can store that (F5).
    const isUnclean = !this.orderly.has(session) && machine.version >= 2
    this.#context.submit([encodeInstruction(isUnclean ? { ...close, proof: 'death' } : close)])
  }

  #tell(leader: PeerId, peerId: PeerId, gone: Departure): void {
    if (leader === peerId && !this.#isBack(peerId, gone.incarnation)) return
    gone.toldAt = this.#context.now
    const { incarnation, proof, lastNumber } = gone
    this.orderly.report(leader, { peerId, incarnation }, proof, lastNumber)
  }
}

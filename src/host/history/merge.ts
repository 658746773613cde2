/**
 * What happens when peers of two histories of this room meet (N2, N3). Each peer that is linked
 * with a peer of another history tells it what its own history has agreed on, once its leader has
 * confirmed that with a quorum. It cannot be left to the leaders, which may never reach each other.
 * The history that has to end does so by an entry in its log, so that all its members end it at the
 * same point. A peer without a quorum leaves alone.
 */
import { encodeInstruction } from '../../machine/instruction.js'
import type { MachineState } from '../../machine/machine.js'
import { votersOf } from '../../raft/configuration.js'
import type { EntryId, PeerId } from '../../raft/entry.js'
import type { ReadState } from '../../raft/ready.js'
import { elapsedAtMost, type Instant } from '../../shared/instant.js'
import type { Lineage } from '../../storage/storage.js'
import type { HostContext } from '../context.js'
import type { Stranger } from '../wire/peers.js'
import { type History, type HistoryClaim, isAhead, isSettled, partsAt, yieldsTo } from './compare.js'
import { isContinuedBy } from './continued.js'
import { lastWork } from './last-work.js'

/** Peers of other histories are told again after this long, ms. */
const tellEvery = 1_000
/**
 * After this long without a quorum a peer decides for itself, ms. It is time for several elections.
 */
const aloneAfter = 2_000
/**
 * A history without work ends for one with work after it has heard that one's quorum for this long, ms. A peer of an
 * earlier release may have told it of the places, and then it has ended and stopped its claims within one `tellEvery`.
 */
const givesWayAfter = 1_500
/** A returning peer that alone has work follows no history for this long, ms: its look, its page's probes and its fork. */
const holdsOutFor = 8_000
/**
 * The id of the reads by which a claim is confirmed. Reads of the page are numbered from 1
 * (`page/reads.ts`).
 */
const claimRead = -1

export interface HistoryMergeActions {
  /** This peer leaves its history alone for that one. They share everything before the index. */
  leaveFor(lineage: Lineage, partsAt: number): void
  /** This peer goes over to that fork with its log and its session. Returns false if it cannot. */
  joinFork?(lineage: Lineage): boolean
  /** The machine as it would be after the whole log, committed or not. */
  logged(): MachineState
  /** The identities of this browser that have left their histories. */
  archived(): readonly PeerId[]
}

export class HistoryMerge {
  readonly #context: HostContext
  readonly #lineage: () => Lineage | null
  readonly #actions: HistoryMergeActions
  #quorumSeenAt: Instant
  #toldAt: Instant | null = null
  #ledTerm = 0
  /** The leader has confirmed that index for this history, and this peer has not applied it yet. */
  #confirmed: { readonly lineage: Lineage; readonly index: number } | null = null
  /**
   * The history of which this peer has applied everything that was agreed on when it last asked.
   */
  #known: Lineage | null = null
  /** The entry by which this leader ends its history. */
  #ending: EntryId | null = null
  /** The claim of the whole log with that end. Making one copies the machine, which takes seconds with a large store. */
  #logged: { readonly end: string; readonly claim: HistoryClaim } | null = null
  /** The voters that have left this history for another one. */
  readonly #archived = new Set<PeerId>()
  /**
   * Since when a stranger with a quorum has alone had work, ms of the monotonic clock. Null once one of its claims was
   * not ahead: places at barriers then count as other commands do (N12).
   */
  readonly #aheadSince = new WeakMap<Stranger, number | null>()
  /** X7: the logs of closed tabs that this history outranks. Such a log ends even if it has committed entries. */
  readonly #outranked = new WeakSet<Stranger>()

  constructor(context: HostContext, lineage: () => Lineage | null, actions: HistoryMergeActions) {
    this.#context = context
    this.#lineage = lineage
    this.#actions = actions
    this.#quorumSeenAt = context.now
  }

  /** A stranger has connected and is told at the next tick. */
  met(): void {
    this.#toldAt = null
  }

  tick(): void {
    const { raft, peers, now } = this.#context
    if (raft.hasQuorum) this.#quorumSeenAt = now
    if (raft.role === 'leader') this.#ledTerm = raft.term
    if (peers.strangers().length === 0 || this.#isLooking) return
    if (this.#toldAt && elapsedAtMost(this.#toldAt, now) < tellEvery) return
    if (!raft.hasQuorum && !this.#isAlone) return
    this.#toldAt = now
    if (!raft.hasQuorum) this.#tell(false)
    else if (!this.#isEnding) raft.read(claimRead)
  }

  /**
   * Answers of the core: a quorum has answered a round that the leader began after the question.
   */
  confirmed(states: readonly ReadState[]): void {
    const lineage = this.#lineage()
    for (const { id, index } of states)
      if (id === claimRead && index !== null && lineage) this.#confirmed = { lineage, index }
  }

  /** Sends the confirmed claim as soon as this peer has applied everything in it. */
  serve(): void {
    const { machine } = this.#context
    const confirmed = this.#confirmed
    if (!confirmed || machine.appliedIndex < confirmed.index) return
    this.#confirmed = null
    if (confirmed.lineage !== this.#lineage() || machine.successor) return
    this.#known = confirmed.lineage
    if (!this.#isEnding) this.#tell(true)
  }

  /** These identities have left their histories, and never vote again. */
  noteArchived(peerIds: readonly PeerId[]): void {
    for (const peerId of votersOf(this.#context.raft.configuration))
      if (peerIds.includes(peerId)) this.#archived.add(peerId)
  }

  heard(stranger: Stranger, claim: HistoryClaim): void {
    const { peerId, lineage } = stranger
    const { raft, machine, lookout, reopens, now, mail } = this.#context
    lookout?.judged?.(peerId, claim.hasQuorum)
    this.#noteFounding(lineage, claim)
    const mine = this.#lineage()
    if (!mine || machine.successor || this.#isDraftFor(stranger)) return
    const hasQuorum = raft.hasQuorum && !this.#isLooking
    const isReady = hasQuorum ? !this.#isEnding && (raft.committedInTerm || this.#known === mine) : this.#isAlone
    if (!isReady || (hasQuorum && stranger.resident && !this.#mayClaim(stranger))) return
    if (hasQuorum && mail?.meeting.outranks(stranger, claim)) this.#outranked.add(stranger)
    if (hasQuorum && this.#outranked.has(stranger)) return
    const own: History = { lineage: mine, claim: this.#claim(hasQuorum), isDeserted: this.#isDeserted() }
    const other: History = { lineage, claim }
    const worked: History = { ...own, claim: this.#claimFor(stranger, own.claim) }
    const givesWay = hasQuorum && this.#givesWay(stranger, worked, other)
    if (!givesWay && !yieldsTo(own, other)) return
    // N12: a page that only reads must not reset the counters and phases of one that has worked.
    const sinceLook = now.monotonic - (lookout?.lookedAt ?? 0)
    const isReturning = reopens && lookout && (lookout.isLooking || (sinceLook >= 0 && sinceLook < holdsOutFor))
    if (hasQuorum) this.#end(own, other)
    else if (
      mail?.witness &&
      isContinuedBy(this.#context, mine, other, this.#ledTerm) &&
      this.#actions.joinFork?.(lineage)
    )
      return
    else if (isReturning && mail?.witness !== 'returning' && isAhead(worked, other)) lookout.judged?.(peerId, false)
    else this.#leave(own, other)
  }

  /** V5. With a mailbox the box tells, since the older founding may be a draft that no page has seen saved. */
  #noteFounding({ roomId }: Lineage, { foundedAt }: HistoryClaim): void {
    const { machine, hasMailbox, variables } = this.#context
    if (hasMailbox || !machine.roomId || machine.roomId === roomId || machine.foundedAt === foundedAt) return
    variables?.notice({ type: 'founded', at: 1_000 * Math.max(machine.foundedAt, foundedAt) })
  }

  /** N12: the claim that this stranger is told. It ends with the last work while the stranger may be ahead. */
  #claimFor(stranger: Stranger, claim: HistoryClaim): HistoryClaim {
    const { reopens, raft, machine } = this.#context
    // N2: the elder founding goes on.
    if (this.#outranked.has(stranger)) return { ...claim, foundedAt: Math.max(0, claim.foundedAt - 1) }
    const mayBeAhead = reopens && stranger.lineage.roomId === machine.roomId && this.#aheadSince.get(stranger) !== null
    return mayBeAhead ? { ...claim, lastCommand: lastWork(raft, claim) } : claim
  }

  /** N12: notes whether only the stranger's history has work, and returns true once this one has to end for it. */
  #givesWay(stranger: Stranger, worked: History, other: History): boolean {
    const { monotonic } = this.#context.now
    const since = this.#aheadSince.get(stranger)
    if (since === null || !other.claim.hasQuorum) return false
    const isBehind = isAhead(other, worked) && yieldsTo(worked, other)
    this.#aheadSince.set(stranger, isBehind ? (since ?? monotonic) : null)
    return isBehind && monotonic - (since ?? monotonic) >= givesWayAfter
  }

  #leave(own: History, other: History): void {
    this.#actions.leaveFor(other.lineage, partsAt(own, other, this.#context.raft))
  }

  /** N2, N3: a history that may be about to end invites no other peer. */
  get #isEnding(): boolean {
    const { raft, machine } = this.#context
    return this.#ending !== null && this.#ending.term === raft.term && this.#ending.index > machine.appliedIndex
  }

  /** N6: a peer that has just woken up makes no claim, and decides as one without a quorum. */
  get #isLooking(): boolean {
    return this.#context.lookout?.isLooking === true
  }

  get #isAlone(): boolean {
    if (this.#context.onlyKeepers?.isOnlyVoter) return false
    return this.#isLooking || this.#isLeftBehind || elapsedAtMost(this.#quorumSeenAt, this.#context.now) >= aloneAfter
  }

  /**
   * True if no election is worth waiting for. A leader that ends its history closes its links, so
   * its last messages may not arrive.
   */
  get #isLeftBehind(): boolean {
    const { raft, peers } = this.#context
    if (raft.lastIndex === 0) return !peers.all().some(({ joined }) => joined)
    // A peer that has heard no leader in this life may know only former voters.
    return peers.joined && this.#hasLostVoters()
  }

  /** True if the voters that are not archived are no quorum, or if this peer cannot reach them. */
  #isDeserted(): boolean {
    // The node of a closed tab reaches other browsers only through a page of its own history.
    return this.#context.self.resident || this.#hasLostVoters()
  }

  #hasLostVoters(): boolean {
    const { raft, self } = this.#context
    // A crash can leave this identity listed and in use.
    this.noteArchived(this.#actions.archived().filter((peerId) => peerId !== self.peerId))
    const { voters, outgoing } = raft.configuration
    return [voters, outgoing].some(
      (group) => group.length > 0 && group.filter((peerId) => this.#archived.has(peerId)).length * 2 >= group.length,
    )
  }

  #end(own: History, other: History): void {
    const { roomId, epoch, forkId, foundation } = other.lineage
    const { raft, machine } = this.#context
    // F5: the first version of the machine does not know this field and would ignore the whole
    // entry.
    const parting = machine.version >= 2 ? { partsAt: partsAt(own, other, raft) } : {}
    const to = { roomId, epoch, forkId, foundation: foundation ?? null, ...parting }
    // The last command at the time of the comparison. If the history agrees on more before this
    // entry, the comparison may turn out differently, and the entry is void.
    const lastCommand = isSettled(own, other) ? null : own.claim.lastCommand.index
    const isTaken = this.#context.submit([encodeInstruction({ type: 'yield', to, lastCommand })])
    if (isTaken && raft.role === 'leader') this.#ending = { term: raft.term, index: raft.lastIndex }
  }

  /** X10: without a pairing, a draft meets no other browser's history. The side that ends would get no new links. */
  #isDraftFor({ browserId }: Stranger): unknown {
    return this.#context.mail?.isApart && browserId !== this.#context.self.browserId
  }

  /** X7. The first call of the page's mailbox makes `mail`, and a page that has begun offline has made none. */
  #mayClaim(stranger: Stranger): boolean {
    const { mail, hasMailbox } = this.#context
    if (hasMailbox && !mail) this.#context.emit({ type: 'mail', wantsRead: true })
    return mail?.mayClaim(stranger) ?? !hasMailbox
  }

  #tell(hasQuorum: boolean): void {
    const { peers } = this.#context
    const claim = this.#claim(hasQuorum)
    const peerIds = this.#actions.archived()
    for (const stranger of peers.strangers()) {
      const { peerId } = stranger
      if (this.#isDraftFor(stranger)) continue
      if (hasQuorum && !this.#mayClaim(stranger)) continue
      if (peerIds.length > 0) peers.sendToStranger(peerId, { type: 'archived', peerIds })
      peers.sendToStranger(peerId, { type: 'claim', claim: this.#claimFor(stranger, claim) })
    }
  }

  #claim(hasQuorum: boolean): HistoryClaim {
    const { machine, raft } = this.#context
    const claimOf = ({ foundedAt, lastCommand, branches }: typeof machine): HistoryClaim => ({
      hasQuorum,
      foundedAt,
      lastCommand,
      branches,
    })
    if (hasQuorum) return claimOf(machine)
    const end = `${raft.entryTerm(raft.lastIndex)} ${raft.lastIndex} ${machine.appliedIndex}`
    if (this.#logged?.end !== end) this.#logged = { end, claim: claimOf(this.#actions.logged()) }
    return this.#logged.claim
  }
}

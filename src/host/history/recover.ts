/**
 * A new quorum of the peers that are left, for a user that accepts the loss (`recover()`, N3). The
 * peer with the best log of all that can be asked begins a fork from there, and the others follow
 * it with their own logs.
 *
 * The best log contains everything that any of these peers knows to be committed. The leader that
 * wrote its last entry had all of that (Leader Completeness), and the entries before are the same
 * as that leader's (Log Matching). So no peer has to undo what it has applied.
 */

import type { MergeRecords } from '../../contract/merges.js'
import type { Founding, Reply } from '../../contract/messages.js'
import { votersOf } from '../../raft/configuration.js'
import type { EntryId, PeerId } from '../../raft/entry.js'
import { elapsedAtMost, type Instant } from '../../shared/instant.js'
import type { Lineage } from '../../storage/storage.js'
import type { HostContext } from '../context.js'
import type { Item } from '../wire/frame.js'
import type { Peer } from '../wire/peer.js'
import { pingEvery, turnsOf, usualSilence } from '../wire/pings.js'
import { foundAnewAfter } from './limits.js'
import { forkSaved } from './saved-fork.js'

/**
 * A peer that has not answered within this time, ms, is left out. It joins the new history when it
 * is back.
 */
const answersWithin = 2_000
/**
 * For this long after its answer, ms, a peer neither sends nor accepts messages of the old history,
 * so that its answer stays true.
 */
const standsByFor = 5_000
/** The attempt has failed if there is no new quorum after this long, ms. */
const doneWithin = 10_000

/** How far a peer's log reaches in the history that is to end. */
export interface Position {
  readonly term: number
  readonly last: EntryId
}

type Done = (reply: Reply<null>) => void

/** The attempt that this peer has begun. */
interface Attempt {
  readonly forkId: string
  readonly since: Instant
  readonly positions: Map<PeerId, Position>
  readonly unanswered: Set<PeerId>
  readonly founds: Founding
  isDecided: boolean
}

interface Agreed {
  readonly forkId: string
  readonly by: PeerId
  readonly since: Instant
  /** The position that this peer has told. */
  readonly position: Position
}

export interface RecoveryActions {
  /** Begins that history with this peer's log, as its only voter. */
  fork(forkId: string, term: number, members: number): void
  /** Founds the room anew, because no peer that is left has anything of its log. */
  foundAnew(term: number): void
  /** Where a saved state to fork is found. Undefined without `partition: 'continue'`. */
  readonly merges: MergeRecords | undefined
  /** This peer's core has begun that history from a saved state. */
  forkedSaved(lineage: Lineage): void
  /** True while the log is already that of the next history, which is not on the disk yet. */
  isForking(): boolean
  randomText(): string
}

export class Recovery {
  readonly #context: HostContext
  readonly #lineage: () => Lineage | null
  readonly #actions: RecoveryActions
  #attempt: Attempt | null = null
  #waiting: { readonly done: Done; readonly since: Instant }[] = []
  /** The attempt that this peer has agreed to. */
  #agreed: Agreed | null = null
  readonly #begunAt: Instant

  /** `begunAt`: when the host has started. */
  constructor(context: HostContext, lineage: () => Lineage | null, actions: RecoveryActions, begunAt: Instant) {
    this.#context = context
    this.#lineage = lineage
    this.#actions = actions
    this.#begunAt = begunAt
  }

  /**
   * This peer has told its position, so no message of the old history may reach its core for a
   * while.
   */
  get isStandingBy(): boolean {
    return this.#agreed !== null && elapsedAtMost(this.#agreed.since, this.#context.now) < standsByFor
  }

  /** The page calls `recover()`. */
  begin(done: Done, founds: Founding = 'after-search'): void {
    const { raft, self, now, lookout, reopens, peers } = this.#context
    if (raft.hasQuorum) {
      done(refused('enough members are online: there is nothing to recover'))
      return
    }
    if (lookout?.expectsQuorum || this.#actions.isForking()) {
      done(refused('this page has just started, woken up or joined the room anew, and still looks for the others'))
      return
    }
    // N12: a new tab has found the room if the log of a closed tab has it.
    const hasLog = reopens && peers.all().some(({ resident, founded }) => resident && founded)
    const isOutside = raft.configuration.voters.length === 0 && !hasLog
    if (isOutside && founds !== 'at-once' && elapsedAtMost(this.#begunAt, now) < foundAnewAfter) {
      done(refused(`this peer has not reached the room yet, and looks for it for ${foundAnewAfter} ms`))
      return
    }
    this.#waiting.push({ done, since: now })
    // An attempt of another peer or of an earlier call is under way.
    if (this.#attempt || this.isStandingBy) return
    const others = this.#peersToAsk()
    if (!this.#lineage() && others.length === 0) {
      this.#foundAnew(raft.term + 2, founds)
      return
    }
    this.#attempt = {
      forkId: this.#actions.randomText(),
      since: now,
      positions: new Map(),
      unanswered: new Set(others.map(({ peerId }) => peerId)),
      founds,
      isDecided: false,
    }
    const { forkId } = this.#attempt
    this.#agree(forkId, self.peerId)
    for (const { peerId } of others) this.#context.send(peerId, { type: 'recover', forkId })
    this.#decide()
  }

  item(from: PeerId, item: Extract<Item, { type: 'recover' | 'position' | 'lead' }>): void {
    switch (item.type) {
      case 'recover':
        this.#asked(from, item.forkId)
        break
      case 'position':
        this.#answered(from, item.forkId, item.position)
        break
      case 'lead':
        if (this.isStandingBy && this.#agreed?.forkId === item.forkId) this.#lead(item)
        break
      default:
        item satisfies never
    }
  }

  /**
   * True if this peer has agreed to exactly that history and its log is still the one that it told
   * of.
   */
  hasAgreedTo({ forkId }: Lineage): boolean {
    if (!this.isStandingBy || this.#agreed?.forkId !== forkId) return false
    const [told, now] = [this.#agreed.position, this.#position()]
    return told.term === now.term && told.last.term === now.last.term && told.last.index === now.last.index
  }

  /** This peer belongs to another history now. */
  ended(): void {
    this.#agreed = null
    this.#attempt = null
  }

  tick(): void {
    const { now, raft } = this.#context
    if (this.#agreed && !this.isStandingBy) this.#agreed = null
    if (this.#attempt && elapsedAtMost(this.#attempt.since, now) >= answersWithin) {
      this.#attempt.unanswered.clear()
      this.#decide()
    }
    if (this.#waiting.length === 0) return
    if (raft.hasQuorum && !this.isStandingBy) this.#settle({ ok: true, value: null })
    else if (this.#waiting.some(({ since }) => elapsedAtMost(since, now) >= doneWithin)) this.#giveUp()
  }

  fail(reply: Extract<Reply<null>, { ok: false }>): void {
    this.ended()
    this.#settle(reply)
  }

  /**
   * With `continueAfter` or `'reopen'` a silent peer is left out at once (N6). It is not even asked: it would
   * agree when it wakes up, to a history that was begun without regard to its log.
   */
  #peersToAsk(): readonly Peer[] {
    const { peers, lookout, mail, self } = this.#context
    const asksAll = !lookout
    // X10: without a pairing, a draft belongs to one browser.
    const all = peers.all().filter(({ browserId }) => !mail?.isApart || browserId === self.browserId)
    // Each peer is pinged within its turn. One more round is for the answer.
    const silentAfter = (turnsOf(all.length) + 1) * pingEvery
    return all.filter(({ peerId, founded }) => founded && (asksAll || peers.isReachable(peerId, silentAfter)))
  }

  /**
   * If two peers ask at once, the one with the smaller id goes on, so that their peers join one
   * history.
   */
  #asked(from: PeerId, forkId: string): void {
    // A peer that hears another leader refuses, since the room still has its quorum.
    if (this.#hearsLeaderOtherThan(from) || !this.#lineage() || this.#actions.isForking()) {
      this.#context.send(from, { type: 'position', forkId, position: null })
      return
    }
    if (this.isStandingBy && this.#agreed && this.#agreed.by < from) return
    this.#withdraw()
    this.#agree(forkId, from)
    this.#context.send(from, { type: 'position', forkId, position: this.#position() })
  }

  /** After stalls the core counts on a dead leader for up to 10 s (M5), so the link has to be heard too. */
  #hearsLeaderOtherThan(asker: PeerId): boolean {
    const { raft, self, peers, quorumTrip } = this.#context
    if (!raft.hasQuorum || raft.leader === null || raft.leader === asker) return false
    return raft.leader === self.peerId || peers.isReachable(raft.leader, usualSilence(quorumTrip))
  }

  #answered(from: PeerId, forkId: string, position: Position | null): void {
    const isWithdrawn = !position && this.#agreed?.by === from && this.#agreed.forkId === forkId
    if (isWithdrawn) this.#agreed = null
    const attempt = this.#attempt
    if (attempt?.forkId !== forkId || attempt.isDecided || !attempt.unanswered.delete(from)) return
    if (position) {
      attempt.positions.set(from, position)
      this.#decide()
      return
    }
    this.#withdraw()
    this.ended()
    this.#settle(refused(`enough members are online: ${from} is in touch with them`))
  }

  /** Drops this peer's attempt. If that has named no leader, no fork can follow, so the asked peers stop standing by. */
  #withdraw(): void {
    const attempt = this.#attempt
    this.#attempt = null
    if (!attempt || attempt.isDecided) return
    for (const peerId of [...attempt.positions.keys(), ...attempt.unanswered])
      this.#context.send(peerId, { type: 'position', forkId: attempt.forkId, position: null })
  }

  #decide(): void {
    const attempt = this.#attempt
    if (!attempt || attempt.isDecided || attempt.unanswered.size > 0) return
    attempt.isDecided = true
    const { self, raft } = this.#context
    const positions = new Map([...attempt.positions, [self.peerId, this.#position()]])
    const best = bestOf(positions, votersOf(raft.configuration))
    // One more than the term of a promised vote (M2).
    const term = Math.max(...[...positions.values()].map((position) => position.term)) + 2
    if (positions.get(best)?.last.index === 0) {
      this.#foundAnew(term, attempt.founds)
      return
    }
    // A log that was cut off while it loaded may end long before the page's own state.
    if (positions.size === 1 && this.#isLoading && this.#forksSaved()) return
    this.#context.send(best, { type: 'lead', forkId: attempt.forkId, term, members: positions.size })
  }

  /** This peer has never had a session in its log, so that log has nothing of its page. */
  get #isLoading(): boolean {
    const { machine, self } = this.#context
    return !machine.peers.has(self.peerId)
  }

  /** The fork gets an id of its own, since no other peer can follow it with its log. */
  #forksSaved(): boolean {
    const lineage = forkSaved(this.#context, this.#actions.merges, this.#actions.randomText)
    if (lineage) this.#actions.forkedSaved(lineage)
    return lineage !== null
  }

  #foundAnew(term: number, founds: Founding): void {
    if (this.#forksSaved()) return
    if (founds === 'never')
      this.fail(refused('no peer in reach has the room, and this page has joined with create: false'))
    else this.#actions.foundAnew(term)
  }

  #lead({ forkId, term, members }: Extract<Item, { type: 'lead' }>): void {
    if (term <= this.#context.raft.term + 1 || members < 1) return
    this.#attempt = null
    this.#actions.fork(forkId, term, members)
  }

  #agree(forkId: string, by: PeerId): void {
    this.#agreed = { forkId, by, since: this.#context.now, position: this.#position() }
  }

  #position(): Position {
    const { raft } = this.#context
    return { term: raft.term, last: { term: raft.entryTerm(raft.lastIndex) ?? 0, index: raft.lastIndex } }
  }

  #giveUp(): void {
    const { raft, peers, self } = this.#context
    const missing = raft.configuration.voters.filter((peerId) => peerId !== self.peerId && !peers.isReachable(peerId))
    this.fail({
      ok: false,
      failure: { code: 'no-quorum', message: 'too few members have gone on with this page', details: { missing } },
    })
  }

  #settle(reply: Reply<null>): void {
    const waiting = this.#waiting
    this.#waiting = []
    for (const { done } of waiting) done(reply)
  }
}

/**
 * The best log as in an election (Raft paper 5.4.1). Of equal ones a voter's is preferred, since
 * other peers may not want to vote or may keep their logs in memory; then the smallest id.
 */
export function bestOf(positions: ReadonlyMap<PeerId, Position>, voters: readonly PeerId[]): PeerId {
  const rank = (peerId: PeerId) => (voters.includes(peerId) ? 0 : 1)
  const ranked = [...positions].sort(
    ([a, { last: one }], [b, { last: other }]) =>
      other.term - one.term || other.index - one.index || rank(a) - rank(b) || (a < b ? -1 : a > b ? 1 : 0),
  )
  const [best] = ranked
  if (!best) throw new RangeError('positions: expected at least one')
  return best[0]
}

function refused(message: string): Extract<Reply<null>, { ok: false }> {
  return { ok: false, failure: { code: 'conflict', message } }
}

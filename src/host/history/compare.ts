/**
 * Decides which of two histories of one room goes on (N2, N3). The rule is a pure function and
 * gives the same result on both sides.
 *
 * For histories that have their quorums, the rule is a total order. So however many histories meet
 * at once, and however old their knowledge of each other is, they cannot all end: what a history
 * agreed on only grows, its place in the order with it, and a history ends only for one that
 * already stood above it.
 */
import type { Branch } from '../../machine/command.js'
import { type EntryId, noEntry } from '../../raft/entry.js'
import type { Lineage } from '../../storage/storage.js'
import { baseOf } from './raised-base.js'

/** What one history has agreed on, as one of its peers tells it. */
export interface HistoryClaim {
  /** A quorum has answered a heartbeat round that the leader started for this claim. */
  readonly hasQuorum: boolean
  /** When the room was founded, in seconds of wall time. */
  readonly foundedAt: number
  /**
   * The last command of a client that was agreed on. Without a quorum it is the last one in the
   * log, since its client may have been told that it was agreed on.
   */
  readonly lastCommand: EntryId
  /** The forks that led from the founding to this history, in order. */
  readonly branches: readonly Branch[]
}

export interface History {
  readonly lineage: Lineage
  readonly claim: HistoryClaim
  /** Its peer cannot get a quorum again, since too many voters have left for other histories or are out of its reach. */
  readonly isDeserted?: boolean
}

const lastOfAll: EntryId = { term: Number.MAX_SAFE_INTEGER, index: Number.MAX_SAFE_INTEGER }

/**
 * True if `mine` ends in favour of `other`. That requires that the quorum of `other` supports its
 * claim.
 */
export function yieldsTo(mine: History, other: History): boolean {
  if (!other.claim.hasQuorum) return false
  if (mine.claim.hasQuorum) return compareHistories(other, mine) > 0
  // The peers without a quorum may have agreed on more than this peer knows, but their room goes on
  // in the other history.
  if (other.lineage.roomId === mine.lineage.roomId) return true
  if (mine.isDeserted) return true
  // Having agreed on nothing, this history loses nothing. If it has ended already, no peer of it
  // may be left to say so.
  return !hasActed(mine) || compareAge(other, mine) > 0
}

/** True if `mine` ends in favour of `other` whatever else it agrees on meanwhile. */
export function isSettled(mine: History, other: History): boolean {
  return yieldsTo({ ...mine, claim: { ...mine.claim, lastCommand: lastOfAll } }, other)
}

/**
 * Positive if `one` goes on. Of two foundings (N2), the one that has agreed on something goes on,
 * then the older one. Within one founding (N3), the one goes on that has more of what was agreed
 * before the two parted. So the original history goes on if it has agreed on anything since a fork
 * left it, and otherwise a fork that has.
 */
export function compareHistories(one: History, other: History): number {
  return (
    Number(hasActed(one)) - Number(hasActed(other)) || compareAge(one, other) || compareWays(one.claim, other.claim)
  )
}

/** True if the two have one founding, and only `mine` has agreed on a command since they parted. */
export function isAhead(mine: History, other: History): boolean {
  const step = sharedForks(mine.claim, other.claim)
  const endOf = ({ claim }: History): EntryId => (claim.branches[step] ?? claim).lastCommand
  const hasNews = ({ claim }: History): boolean =>
    [mine, other].some((one) => comparePlaces(claim.lastCommand, endOf(one)) > 0)
  return mine.lineage.roomId === other.lineage.roomId && hasNews(mine) && !hasNews(other)
}

/** The number of forks that both have taken. */
function sharedForks(one: HistoryClaim, other: HistoryClaim): number {
  const step = one.branches.findIndex(({ forkId }, i) => forkId !== other.branches[i]?.forkId)
  return step < 0 ? one.branches.length : step
}

function compareAge(one: History, other: History): number {
  return other.claim.foundedAt - one.claim.foundedAt || -compareTexts(one.lineage.roomId, other.lineage.roomId)
}

function hasActed({ claim }: History): boolean {
  return comparePlaces(claim.lastCommand, noEntry) > 0
}

function compareWays(one: HistoryClaim, other: HistoryClaim): number {
  for (let step = 0; step < Math.max(one.branches.length, other.branches.length); step++) {
    const order = compareSteps(one, other, step)
    if (order !== 0) return order
  }
  return 0
}

/** Compares one step of the two lists of forks. 0 if both took the same fork. */
function compareSteps(one: HistoryClaim, other: HistoryClaim, step: number): number {
  const [mine, its] = [one.branches[step], other.branches[step]]
  const [myEnd, itsEnd] = [mine?.lastCommand ?? one.lastCommand, its?.lastCommand ?? other.lastCommand]
  return (
    comparePlaces(myEnd, itsEnd) ||
    // Both are equal up to here. The one that has agreed on more since goes on.
    Number(comparePlaces(one.lastCommand, myEnd) > 0) - Number(comparePlaces(other.lastCommand, itsEnd) > 0) ||
    // The original goes on before its fork. Of two forks, the one that more peers began, then the
    // lower id.
    Number(its !== undefined) - Number(mine !== undefined) ||
    (mine?.members ?? 0) - (its?.members ?? 0) ||
    -compareTexts(mine?.forkId ?? '', its?.forkId ?? '')
  )
}

/**
 * As in Raft: of two commands at one index, only the one of the later term can have been agreed on.
 */
function comparePlaces(one: EntryId, other: EntryId): number {
  return one.term - other.term || one.index - other.index
}

function compareTexts(one: string, other: string): number {
  return one < other ? -1 : one > other ? 1 : 0
}

/** The terms of this peer's log. */
export interface LogTerms {
  readonly lastIndex: number
  /** Null if the entry is compacted or does not exist. */
  entryTerm(index: number): number | null
}

/**
 * The first index of `mine` that is not known to be in `other` too; 1 if nothing is known to be
 * shared. Everything that `mine` agreed on before this index is in `other`.
 */
export function partsAt(mine: History, other: History, log: LogTerms): number {
  if (mine.lineage.roomId !== other.lineage.roomId) return 1
  const myWay = mine.claim.branches
  const shared = sharedForks(mine.claim, other.claim)
  // The forks that both took share what they began with.
  const before = (myWay[shared - 1]?.lastCommand.index ?? 0) + 1
  const [myBase] = basesOf(mine, shared)
  const itsBases = basesOf(other, shared)
  // `mine` is a fork and `other` the history that it left. The entries that a fork begins with were
  // confirmed to clients only in the history that it left, so nothing is lost with them.
  if (myBase && itsBases.length === 0) return Math.max(before, myBase.index + 1)
  // Both forks began with entries of one leader. A leader's log only grows, so the longer part
  // contains the shorter one.
  const alike = itsBases.find((base) => base.term === myBase?.term)
  if (myBase && alike) return Math.max(before, Math.min(myBase.index, alike.index) + 1)
  // After a fork equal terms do not mean equal entries, so only the common part is compared.
  const lastOfOne = Math.min(log.lastIndex, myBase?.index ?? log.lastIndex)
  return Math.max(before, ...itsBases.map((base) => lastInCommon(base, lastOfOne, log) + 1))
}

/**
 * The last index up to which this log equals one that ends with the given entry; 0 if none is
 * known. Two logs with a common entry are equal up to it (Raft paper 5.3). Two logs with entries of
 * one term are equal up to the end of the shorter one, such as that of a peer that was behind when
 * it lost its connections.
 */
function lastInCommon({ term, index }: EntryId, lastOfOne: number, log: LogTerms): number {
  let at = Math.min(index, lastOfOne)
  while ((log.entryTerm(at) ?? 0) > term) at -= 1
  return log.entryTerm(at) === term ? at : 0
}

/**
 * What the fork at that step began with: its last entry, and the last command before it. Empty if
 * the history has fewer forks.
 */
function basesOf({ lineage: { foundation, forkId }, claim: { branches } }: History, step: number): EntryId[] {
  const fork = branches[step]
  if (!fork) return []
  // Of earlier forks only the last command is known.
  if (!foundation || fork.forkId !== forkId) return [fork.lastCommand]
  return [baseOf(foundation), fork.lastCommand]
}

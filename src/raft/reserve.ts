import { isPairQuorum, isVoter } from './configuration.js'
import { configurationOf, lastIndex } from './log.js'
import type { Progress } from './progress.js'
import type { Leading, RaftState } from './state.js'

/**
 * A commit in a busy group needs the leader and the faster half of the other voters. A voter whose
 * acknowledgement came too late for this many commits in a row is in reserve. Like a learner, it
 * gets entries only once they are committed. That takes one message instead of two, and the voter
 * is idle while the others work. It does not have to know: to the voter it looks like a slower
 * link.
 *
 * The voters that are not in reserve are always a quorum, because each of these commits had a
 * quorum without the reserve, or because one follower is a quorum with the leader.
 */
const lateCommitsForReserve = 8
/**
 * If an entry is not committed after this many ticks, it is sent to the reserve too, and so are the
 * entries after it.
 */
export const reserveDelayTicks = 10

export function isInReserve({ leading }: RaftState, { peerId, lateCommits }: Progress): boolean {
  return lateCommits >= lateCommitsForReserve && leading?.transfer?.to !== peerId
}

/** Called when the entries from `first` on have been committed. */
export function updateReserve(state: RaftState, leading: Leading, first: number): void {
  const { log } = state
  leading.withheldSince = null
  const configuration = configurationOf(log)
  for (const progress of leading.progress.values()) {
    const isLate = progress.match < log.commit && isVoter(configuration, progress.peerId)
    progress.lateCommits = isLate ? progress.lateCommits + 1 : 0
  }
  preferOnlyClient(state, leading, first)
  spareLateVoters(leading, first)
}

/**
 * Equally fast voters take turns at being late, so none is late often enough in a row. If no
 * follower has waited for the last commits, those that were late for this one are in reserve.
 */
function spareLateVoters(leading: Leading, first: number): void {
  const members = [...leading.progress.values()]
  leading.ownCommits = members.some(({ lastAwaited }) => lastAwaited >= first) ? 0 : leading.ownCommits + 1
  if (leading.ownCommits < lateCommitsForReserve) return
  for (const progress of members) if (progress.lateCommits > 0) progress.lateCommits = lateCommitsForReserve
}

/**
 * A follower that is a quorum with the leader sees its commits after one round trip (pair.ts), but
 * in reserve only after two. So if the last commits were all for one such follower, the third voter
 * is in reserve, even if it is the faster one.
 */
function preferOnlyClient(state: RaftState, leading: Leading, first: number): void {
  const members = [...leading.progress.values()]
  const waiting = members.filter(({ lastAwaited }) => lastAwaited >= first)
  const client = waiting.length === 1 ? waiting[0] : undefined
  for (const progress of members) progress.ownCommits = progress === client ? progress.ownCommits + 1 : 0
  if (client?.state !== 'replicate' || client.ownCommits < lateCommitsForReserve) return
  if (!isPairQuorum(configurationOf(state.log), state.peerId, client.peerId)) return
  for (const progress of members) {
    const isThird = progress !== client && isVoter(configurationOf(state.log), progress.peerId)
    progress.lateCommits = isThird ? lateCommitsForReserve : 0
  }
}

/** Called when an entry was not sent to a voter in reserve. */
export function noteWithheldEntries({ clock, log }: RaftState, leading: Leading): void {
  if (log.commit < lastIndex(log)) leading.withheldSince ??= clock
}

/**
 * Ends the reserve: all voters get all entries again, and each one has to be late anew to return to
 * it. Called when the other voters may no longer be a quorum.
 */
export function endReserve(leading: Leading): void {
  leading.withheldSince = null
  leading.ownCommits = 0
  for (const progress of leading.progress.values()) {
    if (progress.lateCommits >= lateCommitsForReserve) leading.dirty = true
    progress.lateCommits = 0
    progress.ownCommits = 0
  }
}

/** Ends the reserve if the other voters take too long to commit an entry. */
export function endReserveIfLate(state: RaftState, leading: Leading): void {
  if (ticksUntilReserveEnds(state, leading) <= 0) endReserve(leading)
}

export function ticksUntilReserveEnds({ clock }: RaftState, { withheldSince }: Leading): number {
  return withheldSince === null ? Number.POSITIVE_INFINITY : withheldSince + reserveDelayTicks - clock
}

/**
 * Called for each heartbeat. If nothing was committed since the last one, all voters get all
 * entries, because any of them may lead next.
 */
export function endReserveIfIdle({ log }: RaftState, leading: Leading): void {
  if (leading.commitAtHeartbeat === log.commit) endReserve(leading)
  leading.commitAtHeartbeat = log.commit
}

import type { PeerId } from './entry.js'
import { configurationOf, lastIndex } from './log/log.js'
import type { Progress } from './replication/progress.js'
import { type Leading, type RaftState, send } from './state.js'

/**
 * - `started`: the target is told to campaign once it has the whole log. Until then the leader
 *   accepts no proposals.
 * - `not-leader`: only the leader can hand over.
 * - `not-voter`: the target must be another voter.
 */
export type TransferResult = 'started' | 'not-leader' | 'not-voter'

/**
 * Dissertation 3.10. A second transfer to the same target changes nothing. A transfer to another
 * target replaces the first one.
 */
export function transferLeadership(state: RaftState, to: PeerId): TransferResult {
  const { leading } = state
  if (leading === null) return 'not-leader'
  const progress = leading.progress.get(to)
  if (progress === undefined || !configurationOf(state.log).voters.includes(to)) return 'not-voter'
  if (leading.transfer?.to === to) return 'started'
  leading.transfer = { to, due: state.clock + state.timing.electionTicks, isTold: false }
  leading.dirty = true
  handOver(state, leading, progress)
  return 'started'
}

/**
 * Called when the target has acknowledged entries. If it has the whole log now, it is told to
 * campaign.
 */
export function handOver(state: RaftState, leading: Leading, progress: Progress): void {
  const { transfer } = leading
  if (transfer?.to !== progress.peerId || transfer.isTold || progress.match !== lastIndex(state.log)) return
  transfer.isTold = true
  leading.hasHandedOver = true
  const { peerId: from, term } = state
  send(state, { type: 'timeoutNow', from, to: transfer.to, term })
}

/**
 * A leader that has lost its vote cannot wait for a transfer. It tells the voter with the longest
 * log to campaign, so that the group does not wait for a time-out.
 */
export function nameSuccessor(state: RaftState, { progress }: Leading): void {
  const matchOf = (peerId: PeerId) => progress.get(peerId)?.match ?? 0
  const to = configurationOf(state.log).voters.reduce((best, next) => (matchOf(next) > matchOf(best) ? next : best))
  send(state, { type: 'timeoutNow', from: state.peerId, to, term: state.term })
}

/** The target did not take over within an election time-out, so this leader continues. */
export function expireTransfer({ clock }: RaftState, leading: Leading): void {
  if (leading.transfer !== null && clock >= leading.transfer.due) leading.transfer = null
}

/** The target cannot be reached. */
export function abandonTransfer(leading: Leading, peerId: PeerId): void {
  if (leading.transfer?.to === peerId) leading.transfer = null
}

import { isJoint, isVoter } from './configuration.js'
import type { PeerId } from './entry.js'
import { configurationIndexOf, configurationOf, lastIndex } from './log/log.js'
import type { MessageOf } from './message.js'
import { voteResult } from './quorum.js'
import { answerHeartbeat, hearHeartbeat } from './replication/follower.js'
import { hasCommittedInTerm, type Leading, type RaftState } from './state.js'
import { admit } from './step.js'

/**
 * What a core contributes to the rest of an idle group (M6). Its caller decides when a group rests
 * and for how long. At rest, `tick` is not called. To other peers this looks like a slow clock,
 * which does not affect the safety of Raft.
 */

/**
 * Leader: the members that have not answered lately, if all others have everything and are a
 * quorum. Null if the group has to stay awake.
 */
export function laggardsAtRest(state: RaftState): PeerId[] | null {
  return state.promise === null ? laggardsWhenIdle(state) : null
}

/**
 * The same for a group that still calls `tick`, but sends fewer messages. A promised vote does not
 * prevent that.
 */
export function laggardsWhenIdle(state: RaftState): PeerId[] | null {
  const { leading, log, timing } = state
  if (leading === null || !isSettled(state, leading)) return null
  const rounds = Math.max(2, Math.ceil(timing.electionTicks / timing.heartbeatTicks))
  const configuration = configurationOf(log)
  const missedMax = (peerId: PeerId) => rounds * (isVoter(configuration, peerId) ? 1 : (timing.learnerRounds ?? 1))
  const laggards: PeerId[] = []
  for (const { peerId, departing, round, match, state: way } of leading.progress.values()) {
    if (departing > 0) return null
    if (leading.round - round > missedMax(peerId)) laggards.push(peerId)
    else if (match !== lastIndex(log) || way !== 'replicate') return null
  }
  // Without a quorum the leader stays awake, so that its quorum check can make it step down.
  return voteResult(configuration, (peerId) => !laggards.includes(peerId)) === 'won' ? laggards : null
}

/**
 * True if no entry is uncommitted or unwritten, and no read, handover or commit notice is open.
 * Then a rest delays nothing.
 */
function isSettled(state: RaftState, leading: Leading): boolean {
  const { log } = state
  if (log.commit !== lastIndex(log) || !hasCommittedInTerm(state) || !isOnDisk(state)) return false
  if (log.applying !== log.commit || leading.dirty || leading.maybeCommitted > log.commit) return false
  if (leading.waitingReads.length > 0 || leading.confirmingReads.length > 0) return false
  return leading.transfer === null && leading.noticesDue === Number.POSITIVE_INFINITY && !isJoint(configurationOf(log))
}

function isOnDisk({ log, out, term }: RaftState): boolean {
  const isIdle = log.writes.length === 0 && log.unwrittenSnapshot === null
  return isIdle && log.stable === lastIndex(log) && out.stableTerm === term
}

/**
 * Leader: marks the heartbeats of the round that has just begun as a request to rest. Call this
 * before a Ready takes them.
 */
export function offerRest({ leading, out }: RaftState): void {
  out.messages = out.messages.map((message) =>
    message.type === 'heartbeat' && message.round === leading?.round ? { ...message, quiet: true } : message,
  )
}

/**
 * Handles a heartbeat that asks for rest, first like any other one. If this follower has all
 * entries of its leader, knows that they are committed, and waits for nothing, it agrees: it marks
 * its answer and returns true. Its timers are then not needed while the leader's process is alive.
 */
export function stepQuiet(state: RaftState, message: MessageOf<'heartbeat'>): boolean {
  if (!admit(state, message) || state.role === 'leader') return false
  hearHeartbeat(state, message)
  const agrees = agreesToRest(state, message)
  answerHeartbeat(state, message.from, message.round, agrees)
  return agrees
}

function agreesToRest(state: RaftState, { from, term, commitIndex }: MessageOf<'heartbeat'>): boolean {
  const { log } = state
  if (state.role !== 'follower' || state.leader !== from || state.term !== term) return false
  if (log.commit !== commitIndex || lastIndex(log) !== commitIndex || configurationIndexOf(log) > commitIndex)
    return false
  return isOnDisk(state) && state.forwardedReads.size === 0
}

/** Leader: ends the lease, because this core's clock stands still from now on (M6). */
export function rest({ leading }: RaftState): void {
  if (leading === null) return
  leading.leaseUntil = 0
  leading.roundsSentAt.clear()
}

/**
 * Ends the rest after `ticks`. This time does not count as silence, or each long rest would end in
 * an election. For a follower, the silence counts from the last sign of life of its leader's
 * process, `silence` ticks ago. A leader begins a round with its next tick. It needs the answers of
 * a quorum within an election time-out, whatever it heard before the rest.
 */
export function wake(state: RaftState, ticks: number, silence: number): void {
  const { leading } = state
  state.clock += ticks
  if (leading === null) {
    state.elapsed = Math.min(state.elapsed + ticks, silence)
    return
  }
  state.elapsed = 0
  state.heartbeatElapsed = state.timing.heartbeatTicks
  for (const progress of leading.progress.values()) progress.active = false
}

/**
 * Tells the leader that this follower is awake. The message is a heartbeat reply for no round. It
 * wakes the leader, or makes it step down if this peer is in a later term.
 */
export function nudge(state: RaftState, to: PeerId): void {
  if (state.role !== 'leader' && to !== state.peerId) answerHeartbeat(state, to, 0)
}

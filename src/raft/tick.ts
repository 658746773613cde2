import { assert } from './assert.js'
import { isVoter } from './configuration.js'
import { campaign, canCampaign } from './elections/candidate.js'
import { configurationOf } from './log/log.js'
import { expireForwardedReads } from './reads/read-index.js'
import { beatIfDue, tickLeader } from './replication/leader.js'
import { drawTimeout, dropLeader, type RaftState } from './state.js'

/**
 * Each timer fires at most once, however many ticks have passed. After a sleep of a minute there is
 * one election check (C3).
 */
export function tick(state: RaftState, ticks: number): void {
  advanceClock(state, ticks)
  if (state.forwardedReads.size > 0) expireForwardedReads(state)
  if (state.leading !== null) tickLeader(state, state.leading)
  else if (state.elapsed >= state.timeout) onElectionTimeout(state)
}

/**
 * No follower gives up its leader here, because messages may be waiting in the queue. A leader
 * sends a heartbeat at once, because its followers have waited just as long.
 */
export function stall(state: RaftState, ticks: number): void {
  advanceClock(state, ticks)
  if (state.leading !== null) beatIfDue(state, state.leading)
}

function advanceClock(state: RaftState, ticks: number): void {
  assert(ticks >= 0 && ticks < Number.POSITIVE_INFINITY, 'ticks must be a finite number from 0')
  state.clock += ticks
  state.elapsed += ticks
  if (state.leading !== null) state.heartbeatElapsed += ticks
}

function onElectionTimeout(state: RaftState): void {
  if (!canCampaign(state)) dropLeader(state)
  else if (mustWaitForHeir(state)) waitForHeir(state)
  else campaign(state)
}

/**
 * The leader named a fitter voter as its heir. The heir gets one time-out to campaign first, and
 * only one, because it may be gone too.
 */
function mustWaitForHeir({ heir, peerId, hasWaitedForHeir, role, log }: RaftState): boolean {
  return (
    role === 'follower' && !hasWaitedForHeir && heir !== null && heir !== peerId && isVoter(configurationOf(log), heir)
  )
}

function waitForHeir(state: RaftState): void {
  state.hasWaitedForHeir = true
  dropLeader(state)
  state.elapsed = 0
  state.timeout = drawTimeout(state, state.electionTicks)
}

/**
 * Infinity if nothing will be due: a new peer, or a learner without a leader, waits for a message.
 */
export function ticksUntilDue(state: RaftState): number {
  let due = Number.POSITIVE_INFINITY
  // The first read is due first unless the election time-out has changed. Then this read may fail a
  // little late.
  for (const read of state.forwardedReads.values()) {
    due = read.due - state.clock
    break
  }
  const { electionTicks, heartbeatTicks } = state.timing
  if (state.leading !== null) {
    due = Math.min(due, electionTicks - state.elapsed, heartbeatTicks - state.heartbeatElapsed)
    due = Math.min(due, state.leading.noticesDue - state.clock)
    if (state.leading.transfer !== null) due = Math.min(due, state.leading.transfer.due - state.clock)
  } else if (state.leader !== null || canCampaign(state)) {
    due = Math.min(due, state.timeout - state.elapsed)
  }
  return Math.max(0, due)
}

import { isVoter } from '../configuration.js'
import type { PeerId } from '../entry.js'
import { configurationOf } from '../log/log.js'
import { quorumValue } from '../quorum.js'
import { extendLease, noteRoundSent } from '../reads/lease.js'
import { answerReads, assignReadsToRound } from '../reads/read-index.js'
import { type Leading, type RaftState, send } from '../state.js'
import type { Progress } from './progress.js'

/** Begins a heartbeat round, because it is time or because reads wait for one. */
export function beginRound(state: RaftState, leading: Leading): void {
  leading.round++
  noteRoundSent(state, leading)
  state.heartbeatElapsed = 0
  assignReadsToRound(state, leading)
  const { peerId: from, term } = state
  const { learnerRounds = 1 } = state.timing
  const configuration = configurationOf(state.log)
  const isForLearners = leading.round >= leading.learnersDue
  if (isForLearners) leading.learnersDue = leading.round + learnerRounds
  const heir = heirOf(state, leading)
  for (const progress of leading.progress.values()) {
    const isLearner = !isVoter(configuration, progress.peerId)
    // A learner that is catching up gets every heartbeat, since its answers trigger the appends.
    if (isLearner && !isForLearners && progress.state === 'replicate') continue
    const electionTicks = state.timing.electionTicks * (isLearner ? learnerRounds : 1)
    // Never more than the member has acknowledged: a heartbeat proves nothing about its log.
    const commitIndex = Math.min(progress.match, state.log.commit)
    const { round } = leading
    const heartbeat = { type: 'heartbeat', from, to: progress.peerId, term, commitIndex, round, electionTicks } as const
    send(state, heir === null ? heartbeat : { ...heartbeat, heir })
  }
  confirmRounds(state, leading)
}

/** The fittest voter that was heard lately. Null if all are equally fit. */
function heirOf({ log, peerId }: RaftState, leading: Leading): PeerId | null {
  const { voters } = configurationOf(log)
  let heir: Progress | null = null
  let isChosen = false
  for (const progress of leading.progress.values()) {
    if (progress.peerId === peerId || !progress.active || !voters.includes(progress.peerId)) continue
    if (heir !== null && heir.priority !== progress.priority) isChosen = true
    if (heir === null || progress.priority > heir.priority) heir = progress
  }
  return isChosen && heir !== null ? heir.peerId : null
}

/**
 * Confirms the rounds that a quorum has answered. A leader that is the only voter confirms them at
 * once.
 */
export function confirmRounds(state: RaftState, leading: Leading): void {
  const confirmed = quorumValue(configurationOf(state.log), (peerId) =>
    peerId === state.peerId ? leading.round : (leading.progress.get(peerId)?.round ?? 0),
  )
  if (confirmed <= leading.confirmedRound) return
  leading.confirmedRound = confirmed
  leading.hasQuorum = true
  leading.missedChecks = 0
  extendLease(state, leading)
  answerReads(state, leading)
}

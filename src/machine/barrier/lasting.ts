/**
 * The lasting votes of a barrier (S19). A vote is a kept seat without a deadline, and the seat of a `wait()` only
 * hears its verdict. Each call has a random id, by which the room knows it again in another session or history.
 */

import { compareStrings } from '../../shared/codec.js'
import { isSameRound, openRound } from '../../shared/round.js'
import { isSameBytes } from '../../shared/same-bytes.js'
import type { Failed, OutcomeOf } from '../define.js'
import { keptRounds } from './capacity.js'
import type { BarrierCommands, Cast } from './commands.js'
import { callsMax, recentRounds, roundsBytesMax, roundsMax, withdrawnMax } from './limits.js'
import { deletedRound, missed } from './missed.js'
import type { BarrierTurn } from './phase.js'
import { seatsIn } from './seats.js'
import type { Barrier, Barriers, RoundRecord, Seat, Verdict } from './state.js'
import { bytesOf, refuseValue } from './values.js'

export function votesIn({ seats }: Barrier): Seat[] {
  return seats.filter(({ calls }) => calls)
}

export function hasVote(barrier: Barrier, user: string | undefined): boolean {
  return votesIn(barrier).some((seat) => seat.user === user)
}

/** The ids of the calls whose votes stand. */
export function callsIn({ seats }: Barrier): string[] {
  return seats.flatMap(({ calls = [] }) => calls)
}

/** Adds the calls to the user's vote. The first value stands. `peerId` is for the view. */
export function addVote(
  { machine, index }: BarrierTurn,
  barrier: Barrier,
  user: string,
  calls: readonly string[],
  value: Uint8Array | undefined,
  peerId = '',
): void {
  const vote: Seat = votesIn(barrier).find((seat) => seat.user === user) ?? {
    ...{ session: 0, request: 1, lease: 0, once: true, at: 'arrived', counted: 0, user },
    arrival: { request: 1, since: machine.clusterTime, index },
    kept: { peerId, at: 0, index, isBack: true },
  }
  if (!vote.calls) barrier.seats.push(vote)
  vote.calls = joined(vote.calls, calls, callsMax)
  const first = seatsIn(barrier, 'arrived').find((seat) => seat.user === user && seat.value)?.value ?? value
  if (first) vote.value ??= first
}

/** Takes back each vote that has one of these calls, with all its calls. None of them counts again. */
export function withdraw(turn: BarrierTurn, barrier: Barrier, ids: readonly string[]): void {
  const votes = barrier.seats.filter(({ calls }) => calls?.some((id) => ids.includes(id)))
  barrier.withdrawn = joined(barrier.withdrawn, [...ids, ...callsIn({ ...barrier, seats: votes })], withdrawnMax)
  barrier.seats = barrier.seats.filter((seat) => {
    const ends = seat.once && votes.some(({ user }) => user === seat.user)
    if (ends && !seat.kept) turn.answer(seat, takenBack(barrier))
    return !ends
  })
}

/** The answer to a call that adds no vote, since its round is over or it was taken back. Else null. */
export function answerAgain(
  barrier: Barrier | undefined,
  name: string,
  user: string,
  { call, round }: Cast,
): OutcomeOf<BarrierCommands, 'barrier.wait'> | Failed | null {
  const deleted = round && deletedRound(barrier, round)
  if (deleted) return deleted
  const rounds = barrier ? keptRounds(barrier) : []
  const own =
    rounds.find(({ calls }) => calls.flat().includes(call)) ??
    rounds.find((one) => round && isSameRound(one, round) && one.arrived.includes(user))
  if (barrier && own) {
    const { phase, token } = barrier
    return { type: 'barrier.passed', ...verdictIn(own), late: false, next: { phase, token } }
  }
  if (barrier?.withdrawn?.includes(call)) return takenBack(barrier)
  const open = openRound(barrier)
  if (!round || isSameRound(round, open) || (barrier && callsIn(barrier).includes(call))) return null
  return missed(name, round.phase, round.phase < open.phase && !rounds.some(({ phase }) => phase === round.phase))
}

/**
 * The seed of the open round. It follows from the votes alone, so two histories that pass a round with the same votes
 * go on with the same round. The factor is that of FNV-1a.
 */
export function seedOf(barrier: Barrier): number {
  const ids = votesIn(barrier).map(({ calls }) => calls?.[0] ?? '')
  let seed = openRound(barrier).after
  for (const char of ids.sort(compareStrings).join()) seed = Math.imul(seed ^ char.charCodeAt(0), 0x01000193)
  return seed >>> 0
}

/** The open round with that verdict, or with the votes so far. */
export function recordOf(barrier: Barrier, verdict: Verdict): RoundRecord {
  const calls = verdict.arrived.map((name) => votesIn(barrier).find(({ user }) => user === name)?.calls ?? [])
  return { ...verdict, ...openRound(barrier), calls, withdrawn: barrier.withdrawn ?? [] }
}

/** Keeps the round that passes, the recent ones, and the latest one of each user. */
export function keepRound(barrier: Barrier, verdict: Verdict): void {
  const users = new Set<string>()
  let bytes = -bytesOf(verdict.values)
  barrier.rounds = [recordOf(barrier, verdict), ...keptRounds(barrier)]
    .filter(({ arrived }, i) => {
      const before = users.size
      for (const user of arrived) users.add(user)
      return i < recentRounds || users.size > before
    })
    .filter(({ values }, i) => {
      bytes += bytesOf(values)
      return i < roundsMax && bytes <= roundsBytesMax
    })
  barrier.withdrawn = []
}

/**
 * Adds what another history had in the open round. Returns that history's verdict if it has passed the round with
 * exactly the votes that the room has now, so that its players keep their result and their next votes.
 */
export function addRound(turn: BarrierTurn, barrier: Barrier, round: RoundRecord): Verdict | null {
  const valueFor = (user?: string) => round.values?.find(({ name }) => name === user)?.value
  withdraw(turn, barrier, round.withdrawn)
  const added = round.arrived.filter((user, i) => {
    const calls = round.calls[i] ?? []
    const isVoid = calls.some((id) => barrier.withdrawn?.includes(id))
    if (isVoid || refuseValue(turn.machine, barrier.seats, user, valueFor(user))) return false
    addVote(turn, barrier, user, calls, valueFor(user))
    return true
  })
  const isOwn = ({ user = '', value, calls }: Seat): boolean => {
    const its = valueFor(user)
    return added.includes(user) && (!calls || (value && its ? isSameBytes(value, its) : value === its))
  }
  const isSame = added.length === round.arrived.length && seatsIn(barrier, 'arrived').every(isOwn)
  return isSame && round.seed !== undefined ? verdictIn(round) : null
}

/** Of the barriers that have votes and no page, the one whose last vote is the oldest. Below `capacitySince` it gives way in a full room. */
export function longestAbandoned(state: Barriers): Barrier | undefined {
  const lastVote = ({ seats }: Barrier): number => seats.at(-1)?.arrival?.index ?? 0
  return [...state.values()]
    .filter(({ seats }) => seats.length > 0 && seats.every(({ calls }) => calls))
    .sort((a, b) => lastVote(a) - lastVote(b))[0]
}

function verdictIn({ after: _, calls: __, withdrawn: ___, ...verdict }: RoundRecord): Verdict {
  return verdict
}

function joined(old: readonly string[] = [], added: readonly string[], max: number): string[] {
  return [...new Set([...old, ...added])].slice(-max)
}

function takenBack({ name, phase }: Barrier): Failed {
  const message = `this arrival at the barrier ${JSON.stringify(name.slice(0, 100))} was taken back by its user or by a time-out`
  return { type: 'failed', failure: { code: 'barrier-broken', message, details: { phase } } }
}

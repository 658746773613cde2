/**
 * When a phase passes, and which parties belong to it. `docs/barriers.md` has the rules and the
 * reason for each.
 */
import type { CommandTarget, Turn } from '../define.js'
import type { Outcome } from '../outcome.js'
import type { BarrierCommands } from './commands.js'
import { shareWhole } from './limits.js'
import type { Arrival, Barrier, Barriers, Seat, SeatState, Verdict } from './state.js'

export type BarrierTurn = Turn<Barriers, BarrierCommands>

/** The number of arrivals with which the open phase can pass. */
export function arrivalsNeeded({ parties, share, size }: Barrier): number {
  return share === null ? parties : Math.ceil((share * Math.max(size, parties)) / shareWhole)
}

export function seatsIn({ seats }: Barrier, ...states: readonly SeatState[]): Seat[] {
  return seats.filter(({ at }) => states.includes(at))
}

/**
 * Call this after each change of a phase: a party joins, arrives or leaves, or the time-out is
 * over. Passes or breaks the phase if it can, and goes on with the next one, which parties that
 * wait only once may complete at once.
 */
export function advance(turn: BarrierTurn, barrier: Barrier, isTimeOut = false): void {
  let isOver = isTimeOut
  admit(turn, barrier, false)
  for (;;) {
    const arrived = seatsIn(barrier, 'arrived')
    const isComplete = seatsIn(barrier, 'due').length === 0
    const isEnough = arrived.length >= arrivalsNeeded(barrier)
    if (isEnough && (isComplete || barrier.share !== null || isOver)) pass(turn, barrier)
    else if (isOver && arrived.length > 0) breakUp(turn, barrier)
    else return
    isOver = false
  }
}

/**
 * Moves waiting parties into the open phase. The first arrival closes a phase to new parties, not
 * its opening: if four workers start within a second, the first two would otherwise go through the
 * first phase alone. A phase that has too few parties stays open to new ones.
 */
function admit(turn: BarrierTurn, barrier: Barrier, isOpening: boolean): void {
  for (const seat of seatsIn(barrier, 'next')) {
    const isClosed =
      seatsIn(barrier, 'arrived').length > 0 && seatsIn(barrier, 'due', 'arrived').length >= barrier.parties
    if (isClosed && !isOpening) break
    if (seat.once) markArrived(seat, arrivalOf(turn, seat.request))
    else {
      seat.at = 'due'
      turn.answer(seat, { type: 'barrier.joined', ...openPhase(barrier) })
    }
  }
  updateSize(barrier)
}

function openPhase({ phase, token }: Barrier): { phase: number; token: number } {
  return { phase, token }
}

function updateSize(barrier: Barrier): void {
  barrier.size = Math.max(barrier.size, seatsIn(barrier, 'due', 'arrived').length)
}

function arrivalOf({ machine, index }: BarrierTurn, request: number): Arrival {
  return { request, since: machine.clusterTime, index }
}

function markArrived(seat: Seat, arrival: Arrival): void {
  seat.at = 'arrived'
  seat.arrival = arrival
}

/**
 * Gives all parties of the phase the same verdict, and opens the next phase in the same entry,
 * under a new token.
 */
function pass(turn: BarrierTurn, barrier: Barrier): void {
  const verdict = verdictOf(turn, barrier)
  if (turn.machine.version >= 4) {
    keepEarlier(barrier)
    expectStragglers(turn, barrier, verdict)
  }
  barrier.last = verdict
  barrier.phase += 1
  barrier.token = turn.token()
  const told = { type: 'barrier.passed', ...verdict, late: false, next: openPhase(barrier) } as const
  endPhase(turn, barrier, told, verdict.phase)
  admit(turn, barrier, true)
}

/** A page that catches up by a snapshot has missed its answer, and arrives again to get it (S10). */
function keepEarlier(barrier: Barrier): void {
  const { earlier = [], last, token } = barrier
  const wanted = new Set(seatsIn(barrier, 'due', 'absent').map(({ counted }) => counted))
  barrier.earlier = [...earlier, ...(last ? [{ ...last, token }] : [])].filter(({ phase }) => wanted.has(phase))
}

function expectStragglers({ machine, index }: BarrierTurn, barrier: Barrier, verdict: Verdict): void {
  const count = barrier.parties - seatsIn(barrier, 'due', 'arrived', 'absent').length
  if (count > 0) barrier.stragglers = { verdict, count, told: [], at: machine.clusterTime + barrier.timeout, index }
  else delete barrier.stragglers
}

/**
 * Answers a `wait()` that comes after a threshold has passed its phase, and returns true for it.
 * Otherwise it would be alone in the next phase until the time-out.
 */
export function tellStraggler(turn: BarrierTurn, barrier: Barrier, caller: CommandTarget): boolean {
  if (!barrier.stragglers) return false
  const { verdict, count, told } = barrier.stragglers
  const peerId = turn.machine.sessions.get(caller.session)?.peerId ?? ''
  if (verdict.arrived.includes(peerId) || told.includes(peerId)) return false
  told.push(peerId)
  if (told.length >= count) delete barrier.stragglers
  turn.answer(caller, { type: 'barrier.passed', ...verdict, late: true, next: openPhase(barrier) })
  return true
}

/**
 * Too few parties have arrived by the time-out: undoes their arrivals, and opens the same phase
 * again.
 */
function breakUp(turn: BarrierTurn, barrier: Barrier): void {
  const { phase, arrived, missing } = verdictOf(turn, barrier)
  const name = JSON.stringify(barrier.name.slice(0, 100))
  const message = `phase ${phase} of the barrier ${name} has ended after ${barrier.timeout} ms with ${arrived.length} of ${arrivalsNeeded(barrier)} arrivals`
  const details = { phase, arrived, missing }
  endPhase(turn, barrier, { type: 'failed', failure: { code: 'barrier-broken', message, details } }, null)
  admit(turn, barrier, false)
}

type Told = Extract<Outcome, { type: 'barrier.passed' | 'failed' }>

/**
 * `counted`: the phase that has passed, or null if it was broken. A party that missed the verdict
 * becomes `absent`, and later phases do not wait for it. Otherwise one player who left the table
 * would cost a time-out in every turn.
 */
function endPhase(turn: BarrierTurn, barrier: Barrier, told: Told, counted: number | null): void {
  for (const seat of seatsIn(barrier, 'due')) seat.at = 'absent'
  for (const seat of seatsIn(barrier, 'arrived')) {
    if (seat.arrival) turn.answer({ session: seat.session, request: seat.arrival.request }, told)
    seat.at = 'due'
    seat.arrival = null
    if (counted !== null) seat.counted = counted
  }
  barrier.seats = barrier.seats.filter(({ once, at }) => !once || at === 'next')
  barrier.size = 0
  updateSize(barrier)
}

function verdictOf({ machine }: BarrierTurn, barrier: Barrier): Verdict {
  const ids = (state: SeatState) =>
    seatsIn(barrier, state).map(({ session }) => machine.sessions.get(session)?.peerId ?? '')
  return { phase: barrier.phase, arrived: ids('arrived'), missing: ids('due') }
}

/**
 * An arrival names its phase. Where three of four parties are enough, the arrival of the fourth may
 * still be on its way when the phase passes. It must not count as the first arrival of the next
 * phase: the party gets the last verdict, and the open phase waits for it again.
 */
export function arrive(turn: BarrierTurn, barrier: Barrier, seat: Seat, phase: number, request: number): void {
  const own = seat.counted === phase && barrier.earlier?.find((verdict) => verdict.phase === phase)
  if (own) {
    const { token, ...verdict } = own
    const next = { phase: phase + 1, token }
    turn.answer({ session: seat.session, request }, { type: 'barrier.passed', ...verdict, late: false, next })
    return
  }
  if (phase < barrier.phase && barrier.last) {
    if (seat.at === 'absent') seat.at = 'due'
    updateSize(barrier)
    const late = seat.counted < phase
    turn.answer(
      { session: seat.session, request },
      { type: 'barrier.passed', ...barrier.last, late, next: openPhase(barrier) },
    )
    return
  }
  // An arrival that is sent again keeps its time, because the time-out counts from the first one.
  markArrived(seat, seat.arrival ? { ...seat.arrival, request } : arrivalOf(turn, request))
  updateSize(barrier)
  advance(turn, barrier)
}

/**
 * When a phase passes, and which parties belong to it. The docstrings of `src/client/barrier.ts` have the rules
 * and their reasons.
 */
import type { CommandTarget, Turn } from '../define.js'
import type { Outcome } from '../outcome.js'
import { type MachineState, userOf } from '../state.js'
import type { BarrierCommands } from './commands.js'
import { isAway, reclaimSeats } from './kept.js'
import { callsIn, keepRound, seedOf, votesIn, withdraw } from './lasting.js'
import { barrierTimeMax, shareWhole } from './limits.js'
import { awaited, distinct, isUserIn, nameOf, partiesIn, seatsIn } from './seats.js'
import type { Arrival, Barrier, Barriers, Seat, Verdict } from './state.js'
import { valuesOf } from './values.js'

export type BarrierTurn = Turn<Barriers, BarrierCommands>

/** The number of arrivals with which the open phase can pass. */
export function arrivalsNeeded({ parties, share, size }: Barrier): number {
  return share === null ? parties : Math.ceil((share * Math.max(size, parties)) / shareWhole)
}

/**
 * Call this after each change of a phase: a party joins, arrives or leaves, or the time-out is
 * over. Passes or breaks the phase if it can, and goes on with the next one, which parties that
 * wait only once may complete at once.
 */
export function advance(turn: BarrierTurn, barrier: Barrier, isTimeOut = false): void {
  let isOver = isTimeOut
  admit(turn, barrier, false)
  reclaimSeats(barrier)
  for (;;) {
    const arrived = partiesIn(barrier, 'arrived')
    // Until the time-out, a user who is away passes no phase: the user may be gone, or call `wait()` again.
    const present = isOver ? arrived : arrived.filter((seat) => !isAway(seat))
    const isComplete = awaited(barrier).length === 0 && present.length === arrived.length
    const isEnough = present.length >= arrivalsNeeded(barrier)
    if (isEnough && (isComplete || barrier.share !== null || isOver)) pass(turn, barrier)
    else if (isOver && arrived.length > 0) breakUp(turn, barrier)
    else return
    isOver = false
  }
}

/**
 * Moves waiting parties into the open phase. The first arrival closes a phase to new parties, not
 * its opening: if four workers start within a second, the first two would otherwise go through the
 * first phase alone. A phase that has too few parties stays open to new ones, and any phase to
 * another tab of a user who is in it. A lasting barrier closes no phase, since its users come at different times.
 */
function admit(turn: BarrierTurn, barrier: Barrier, isOpening: boolean): void {
  for (const seat of seatsIn(barrier, 'next')) {
    const isClosed =
      seatsIn(barrier, 'arrived').length > 0 && partiesIn(barrier, 'due', 'arrived').length >= barrier.parties
    if (isClosed && !isOpening && !barrier.lasting && !isUserIn(barrier, seat, 'due', 'arrived')) continue
    if (seat.once) markArrived(turn, barrier, seat, arrivalOf(turn, seat.request), seat.value)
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
  barrier.size = Math.max(barrier.size, partiesIn(barrier, 'due', 'arrived').length)
}

function arrivalOf({ machine, index }: BarrierTurn, request: number): Arrival {
  return { request, since: machine.clusterTime, index }
}

/** The first value of a name counts. Each later arrival copies it, so it stays if the first tab closes. */
function markArrived(
  { machine }: BarrierTurn,
  barrier: Barrier,
  seat: Seat,
  arrival: Arrival,
  value?: Uint8Array,
): void {
  const name = nameOf(machine, seat)
  const first = seatsIn(barrier, 'arrived').find((one) => one.value && nameOf(machine, one) === name)?.value ?? value
  if (first) seat.value = first
  seat.at = 'arrived'
  seat.arrival = arrival
}

/**
 * Gives all parties of the phase the same verdict, and opens the next phase in the same entry,
 * under a new token. `given`: the verdict of another history on the same votes.
 */
export function pass(turn: BarrierTurn, barrier: Barrier, given?: Verdict): void {
  const { machine } = turn
  const verdict: Verdict = given ?? {
    ...verdictSoFar(machine, barrier),
    // The sum rises with each phase, and has a part that is not known before the last arrival.
    ...(machine.version >= 5 && { seed: (barrier.token + machine.clusterTime) % 2 ** 32 }),
    ...((barrier.lasting || votesIn(barrier).length > 0) && { seed: seedOf(barrier) }),
  }
  if (barrier.withdrawn) keepRound(barrier, verdict)
  if (machine.version >= 4) {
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

/** A page that catches up by a snapshot has missed its answer, and arrives again to get it (S10). Values are not kept for it. */
function keepEarlier(barrier: Barrier): void {
  const { earlier = [], last, token } = barrier
  const wanted = new Set(seatsIn(barrier, 'due', 'absent').map(({ counted }) => counted))
  barrier.earlier = [...earlier, ...(last ? [{ ...last, token, ...(last.values && { values: null }) }] : [])].filter(
    ({ phase }) => wanted.has(phase),
  )
}

function expectStragglers({ machine, index }: BarrierTurn, barrier: Barrier, verdict: Verdict): void {
  const count = barrier.parties - partiesIn(barrier, 'due', 'arrived', 'absent').length
  const at = machine.clusterTime + (barrier.timeout ?? barrierTimeMax)
  if (count > 0) barrier.stragglers = { verdict, count, told: [], at, index }
  else delete barrier.stragglers
}

/**
 * Answers a `wait()` that comes after a threshold has passed its phase, and returns true for it.
 * Otherwise it would be alone in the next phase until the time-out.
 */
export function tellStraggler(turn: BarrierTurn, barrier: Barrier, caller: CommandTarget): boolean {
  if (!barrier.stragglers) return false
  const { verdict, count, told } = barrier.stragglers
  const name = barrier.count ? userOf(turn.machine, caller.session) : nameOf(turn.machine, caller)
  if (verdict.arrived.includes(name) || told.includes(name)) return false
  told.push(name)
  if (told.length >= count) delete barrier.stragglers
  turn.answer(caller, { type: 'barrier.passed', ...verdict, late: true, next: openPhase(barrier) })
  return true
}

/**
 * Too few parties have arrived by the time-out: undoes their arrivals, and opens the same phase
 * again.
 */
function breakUp(turn: BarrierTurn, barrier: Barrier): void {
  const { phase, arrived, missing } = verdictSoFar(turn.machine, barrier)
  const name = JSON.stringify(barrier.name.slice(0, 100))
  const message = `phase ${phase} of the barrier ${name} has ended after ${barrier.timeout} ms with ${arrived.length} of ${arrivalsNeeded(barrier)} arrivals`
  const details = { phase, arrived, missing }
  const calls = callsIn(barrier)
  endPhase(turn, barrier, { type: 'failed', failure: { code: 'barrier-broken', message, details } }, null)
  if (barrier.withdrawn) withdraw(turn, barrier, calls)
  admit(turn, barrier, false)
}

type Told = Extract<Outcome, { type: 'barrier.passed' | 'failed' }>

/**
 * `counted`: the phase that has passed, or null if it was broken. A party that missed the verdict
 * becomes `absent`, and later phases do not wait for it. Otherwise one player who left the table
 * would cost a time-out in every turn.
 */
function endPhase(turn: BarrierTurn, barrier: Barrier, told: Told, counted: number | null): void {
  for (const seat of awaited(barrier)) seat.at = 'absent'
  for (const seat of seatsIn(barrier, 'arrived')) {
    if (seat.arrival && !seat.kept) turn.answer({ session: seat.session, request: seat.arrival.request }, told)
    seat.at = 'due'
    seat.arrival = null
    delete seat.value
    if (counted !== null) seat.counted = counted
  }
  barrier.seats = barrier.seats.filter(({ once, at }) => !once || at === 'next')
  barrier.size = 0
  updateSize(barrier)
}

/** The open phase as a verdict without a seed. */
export function verdictSoFar(machine: MachineState, barrier: Barrier): Verdict {
  const names = (seats: readonly Seat[]) => distinct(seats).map((seat) => nameOf(machine, seat))
  const [{ phase }, arrived] = [barrier, seatsIn(barrier, 'arrived')]
  const values = valuesOf(machine, arrived)
  return { phase, arrived: names(arrived), missing: names(awaited(barrier)), ...(values.length > 0 && { values }) }
}

/**
 * An arrival names its phase. Where three of four parties are enough, the arrival of the fourth may
 * still be on its way when the phase passes. It must not count as the first arrival of the next
 * phase: the party gets the last verdict, and the open phase waits for it again.
 */
export function arrive(
  turn: BarrierTurn,
  barrier: Barrier,
  seat: Seat,
  phase: number,
  request: number,
  value?: Uint8Array,
): void {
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
  markArrived(turn, barrier, seat, seat.arrival ? { ...seat.arrival, request } : arrivalOf(turn, request), value)
  updateSize(barrier)
  advance(turn, barrier)
}

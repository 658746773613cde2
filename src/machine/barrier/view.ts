import { type MachineState, userOf } from '../state.js'
import { distinct, seatsIn } from './seats.js'
import type { Barriers, SeatState, Verdict } from './state.js'
import { isRemembered } from './values.js'

/** A user with several seats is shown with the first of these states that one of them has. */
const shownFirst: readonly SeatState[] = ['arrived', 'due', 'next', 'absent']

/** A barrier as a page observes it. */
export interface BarrierRecord {
  readonly phase: number
  readonly parties: readonly { readonly peerId: string; readonly user: string; readonly state: SeatState }[]
  /** The verdict on the phase before the open one; null in the first phase. */
  readonly last: (Verdict & { readonly seed: number }) | null
  /**
   * When the open phase ends at the latest, in cluster time, ms; null while no party has arrived,
   * and without a time-out.
   */
  readonly endsAt: number | null
  /** The machine's cluster time when this was read, ms. */
  readonly clusterTime: number
}

/** Null if the barrier has no parties and is not remembered. */
export function viewBarrier(
  state: Barriers,
  name: string,
  { sessions, clusterTime }: MachineState,
): BarrierRecord | null {
  const found = state.get(name)
  if (!found || (found.seats.length === 0 && !isRemembered(found))) return null
  const shown = distinct(shownFirst.flatMap((at) => seatsIn(found, at)))
  const arrivals = found.seats.flatMap(({ arrival }) => (arrival ? [arrival.since] : []))
  return {
    phase: found.phase,
    parties: found.seats
      .filter((seat) => shown.includes(seat))
      .map(({ session, at, user, kept }) => ({
        peerId: (kept ?? sessions.get(session))?.peerId ?? '',
        user: user ?? userOf({ sessions }, session),
        state: at,
      })),
    last: found.last && { seed: found.token, ...found.last },
    endsAt: arrivals.length > 0 && found.timeout ? Math.min(...arrivals) + found.timeout : null,
    clusterTime,
  }
}

/** The peers with a party that has arrived at a barrier and waits for the others. */
export function peersAtBarriers({ parts, sessions }: MachineState): string[] {
  const seats = [...(parts.get('barrier') as Barriers).values()].flatMap((one) => one.seats)
  return seats.flatMap(({ session, at }) => (at === 'arrived' && sessions.get(session)?.peerId) || [])
}

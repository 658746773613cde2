import { compareStrings } from '../../shared/codec.js'
import { type MachineState, userOf } from '../state.js'
import { existing } from './deleted.js'
import { distinct, seatsIn } from './seats.js'
import type { Barriers, SeatState, Verdict } from './state.js'
import { isRemembered } from './values.js'

/** A user with several seats is shown with the first of these states that one of them has. */
const shownFirst: readonly SeatState[] = ['arrived', 'due', 'next', 'absent']

/** A barrier as a page observes it. */
export interface BarrierRecord {
  /** How often a barrier of this name was deleted. Absent for 0. */
  readonly generation?: number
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

/** Null if the barrier has no parties, is not remembered and was never deleted. */
export function viewBarrier(
  state: Barriers,
  name: string,
  { sessions, clusterTime }: MachineState,
): BarrierRecord | null {
  const found = state.get(name)
  if (!found || (found.seats.length === 0 && !isRemembered(found) && !found.generation)) return null
  const shown = distinct(shownFirst.flatMap((at) => seatsIn(found, at)))
  const arrivals = found.seats.flatMap(({ arrival }) => (arrival ? [arrival.since] : []))
  return {
    ...(found.generation && { generation: found.generation }),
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

/** The names of the room's barriers, sorted. */
export function barrierNames({ parts }: MachineState): string[] {
  return existing(parts.get('barrier') as Barriers)
    .map(({ name }) => name)
    .sort(compareStrings)
}

/** The peers with a party that has arrived at a barrier and waits for the others. */
export function peersAtBarriers({ parts, sessions }: MachineState): string[] {
  const seats = [...(parts.get('barrier') as Barriers).values()].flatMap((one) => one.seats)
  return seats.flatMap(({ session, at }) => (at === 'arrived' && sessions.get(session)?.peerId) || [])
}

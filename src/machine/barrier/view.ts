import type { MachineState } from '../state.js'
import type { Barriers, SeatState } from './state.js'

/** A barrier as a page observes it. */
export interface BarrierRecord {
  readonly phase: number
  readonly parties: readonly { readonly peerId: string; readonly state: SeatState }[]
  /**
   * When the open phase ends at the latest, in cluster time, ms; null while no party has arrived.
   */
  readonly endsAt: number | null
  /** The machine's cluster time when this was read, ms. */
  readonly clusterTime: number
}

/** Null if the barrier has no parties. */
export function viewBarrier(
  state: Barriers,
  name: string,
  { sessions, clusterTime }: MachineState,
): BarrierRecord | null {
  const found = state.get(name)
  if (!found?.seats.length) return null
  const arrivals = found.seats.flatMap(({ arrival }) => (arrival ? [arrival.since] : []))
  return {
    phase: found.phase,
    parties: found.seats.map(({ session, at }) => ({ peerId: sessions.get(session)?.peerId ?? '', state: at })),
    endsAt: arrivals.length > 0 ? Math.min(...arrivals) + found.timeout : null,
    clusterTime,
  }
}

/** The peers with a party that has arrived at a barrier and waits for the others. */
export function peersAtBarriers({ parts, sessions }: MachineState): string[] {
  const seats = [...(parts.get('barrier') as Barriers).values()].flatMap((one) => one.seats)
  return seats.flatMap(({ session, at }) => (at === 'arrived' && sessions.get(session)?.peerId) || [])
}

/** Which seats of a barrier count, and under which name. With `count: 'users'` the seats of one user count as one. */
import type { MachineState } from '../state.js'
import type { Barrier, Seat, SeatState } from './state.js'

export function seatsIn({ seats }: Barrier, ...states: readonly SeatState[]): Seat[] {
  return seats.filter(({ at }) => states.includes(at))
}

/** The same with only the first seat of each user, if the barrier counts users. */
export function partiesIn(barrier: Barrier, ...states: readonly SeatState[]): Seat[] {
  return distinct(seatsIn(barrier, ...states))
}

/** Leaves out the later seats of a user. */
export function distinct(seats: readonly Seat[]): Seat[] {
  return seats.filter((seat) => seat.user === undefined || seats.find(({ user }) => user === seat.user) === seat)
}

/** Whether the barrier counts users, and the user of this seat has one in such a state. */
export function isUserIn(barrier: Barrier, { user }: Seat, ...states: readonly SeatState[]): boolean {
  return user !== undefined && seatsIn(barrier, ...states).some((seat) => seat.user === user)
}

/** The seats that the open phase waits for. */
export function awaited(barrier: Barrier): Seat[] {
  return seatsIn(barrier, 'due').filter((seat) => !isUserIn(barrier, seat, 'arrived'))
}

/** The name of a party in a verdict: its user if the barrier counts users, else its peer. */
export function nameOf({ sessions }: MachineState, { user, session }: Pick<Seat, 'user' | 'session'>): string {
  return user ?? sessions.get(session)?.peerId ?? ''
}

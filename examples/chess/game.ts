/** All that the game needs from Comity: the room of the page's address, and the rules as its state machine. */
import type { Room } from 'comity'
import { observePeople, openRoom } from 'comity/app'
import { type Replicated, replicate } from 'comity/reducer'
import { type Action, colorOf, type Game, initial, isTimeUp, migrate, type Player, reduce, version } from './rules.js'

/** Time between two looks at the clocks, ms. Players do not notice a delay of that length. */
const lookEvery = 250

export interface Table {
  readonly room: Room
  readonly game: Replicated<Game, Action>
}

/**
 * Resolves once the person has given a name. If the room does not open, the bar says why and the call rejects.
 * `tell` gets the game's errors, and each move that was refused after a reload or a merge.
 */
export async function openTable(tell: (error: { message: string }) => void): Promise<Table> {
  // A learner has no vote, so the game does not wait for a spectator that sleeps.
  const room = await openRoom('chess', { askName: true, role: 'learner' })
  const game = replicate(room, 'game', { initial, reduce, version, migrate, onError: tell, onDropped: tell })

  // A seat belongs to `room.user`, which all tabs of a person share. The pages of a player offer their vote.
  const stop = game.subscribe(() => {
    if (!colorOf(game.confirmed, room.user)) return
    stop()
    // The choice stays in force if the call rejects for want of a quorum.
    room.setRole('voter').catch(() => {})
  })

  // Any page may say that the time is up. The rules decide whether that is true.
  setInterval(() => {
    if (room.status === 'ready' && isTimeUp(game.current, game.now())) game.dispatch({ type: 'time' }).catch(() => {})
  }, lookEvery)
  return { room, game }
}

/** The present game with the players' present names, since a person can change her name in the bar. */
export function namedGame({ room, game: { current } }: Table): Game {
  const people = observePeople(room).current
  const named = (seat: Player | null): Player | null =>
    seat && { ...seat, name: people.get(seat.user)?.name ?? seat.name }
  return { ...current, seats: { w: named(current.seats.w), b: named(current.seats.b) } }
}

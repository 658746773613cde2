/** The lobby and the score of rock-paper-scissors, as a reducer. This file does not import Comity. */

export interface Match {
  /** Rises when a game ends or loses a player. */
  table: number
  seats: string[]
  isOn: boolean
  /** The users who have won each round. The key is the round, so that it counts once, whichever pages report it. */
  winners: Record<string, string[]>
}

export type Step =
  | { type: 'sit' | 'start' | 'reset' }
  | { type: 'keep'; seats: string[] }
  | { type: 'score'; round: string; users: string[] }

export const initial: Match = { table: 0, seats: [], isOn: false, winners: {} }

/** Each move, and the move that it beats. */
export const beats: Record<string, string> = { Rock: 'Scissors', Paper: 'Rock', Scissors: 'Paper' }

/** Returns the match after a step. A step for an earlier table changes nothing, so two players may press at once. */
export function reduce(state: Match, action: Step & { table: number }, { user }: { user: string }): Match {
  if (action.table !== state.table) return state
  if (action.type === 'score') return { ...state, winners: { ...state.winners, [action.round]: action.users } }
  if (action.type === 'reset') return { ...initial, table: state.table + 1 }
  if (action.type === 'keep') return { ...state, table: state.table + 1, seats: action.seats }
  if (state.isOn) return state
  if (action.type === 'start') return { ...state, isOn: state.seats.length > 1 }
  return { ...state, seats: [...new Set([...state.seats, user])] }
}

/** The users whose move beats another move of that round. `moves` has each user's move. */
export function winnersOf(moves: ReadonlyMap<string, string>): string[] {
  const played = [...moves.values()]
  return [...moves].filter(([, move]) => played.includes(beats[move] ?? '')).map(([user]) => user)
}

/** The number of rounds that this user has won. */
export function scoreOf({ winners }: Match, user: string): number {
  return Object.values(winners).filter((users) => users.includes(user)).length
}

/** The rules of Nim, which docs/guide/games.md explains. */
export type Nim = { seats: string[]; turn: number; sticks: number | null } // sticks is null in the lobby
export type Move = { type: 'sit' | 'start' | 'reset' } | { type: 'take'; count: number }

export function reduce(state: Nim, action: Move & { turn: number }, { user }: { user: string }): Nim {
  const { seats, turn, sticks } = state
  if (action.turn !== turn) throw new Error('That turn is over')
  if (action.type === 'reset') return { seats: [], turn: turn + 1, sticks: null }
  if (action.type === 'take') {
    if (!sticks || seats[turn % seats.length] !== user) throw new Error('It is not your turn')
    if (![1, 2, 3].includes(action.count) || action.count > sticks) throw new Error('You cannot take so many')
    const left = sticks - action.count
    return { seats, turn: left > 0 ? turn + 1 : turn, sticks: left } // the winner keeps the turn
  }
  if (sticks !== null) throw new Error('The game has begun')
  if (action.type === 'sit') return { ...state, seats: [...new Set([...seats, user])] }
  if (seats.length < 2) throw new Error('A game needs two players')
  return { ...state, sticks: 21 }
}

/** The match as a reducer. Other pages made the moves, so they are checked before they are played. */
import * as v from 'valibot'
import type { Rules } from '../../src/reducer/index.js'
import { isOver, type Match, newMatch, play, seedCount } from './rules.js'

const integer = v.pipe(v.number(), v.integer(), v.minValue(0))
const moveSchema = v.object({
  round: integer,
  turn: integer,
  field: integer,
})

/** A field, with the match and the turn that it is meant for. */
export type Move = v.InferOutput<typeof moveSchema>
/** `round` counts the matches of the room. */
export type State = { readonly round: number; readonly match: Match }
/** The moves of a turn with their users, or the wish for a new match after that round. */
export type Action = { readonly moves: readonly (readonly [string, Move])[] } | { readonly after: number }

export function isOpen(move: Move, { round, match }: State): boolean {
  return move.round === round && move.turn === match.turn && !isOver(match)
}

/** Several pages dispatch the same action. The first one counts, and the others are refused. */
export const rules: Rules<State, Action> = {
  initial: { round: 0, match: newMatch(0) },
  reduce(state, action, { random }) {
    const { round, match } = state
    if ('after' in action) {
      if (action.after !== round) throw new Error('The new game has begun already')
      const seed = (match.seed + 1 + Math.floor(random() * (seedCount - 1))) % seedCount
      return { round: round + 1, match: newMatch(seed) }
    }
    const moves = action.moves.filter(([, move]) => v.is(moveSchema, move) && isOpen(move, state))
    if (moves.length === 0) throw new Error('That turn was played already')
    const orders = moves.map(([user, { field }]) => ({ user, field }))
    return { round, match: play(match, orders) }
  },
}

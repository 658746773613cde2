/** The sentences of the page. */
import type { Color } from 'chess.js'
import { colorNames, type Game, other, type Result, turnOf, type Wish } from './rules.js'

const endings: Readonly<Record<Result['by'], string>> = {
  checkmate: 'by checkmate',
  resignation: 'by resignation',
  time: 'on time',
  stalemate: 'by stalemate',
  material: 'because neither side can mate',
  repetition: 'by threefold repetition',
  fifty: 'by the fifty-move rule',
  agreement: 'by agreement',
}

const wishes: Readonly<Record<Wish, string>> = { undo: 'to undo a move', draw: 'for a draw', rematch: 'for a rematch' }

function nameOf(game: Game, color: Color): string {
  return game.seats[color]?.name ?? colorNames[color]
}

/** Where the game stands for the player of `me`, or for a spectator if that is null. */
export function describeGame(game: Game, me: Color | null): string {
  const { seats, result, plies } = game
  if (result?.winner)
    return `${result.winner === me ? 'You win' : `${nameOf(game, result.winner)} wins`} ${endings[result.by]}`
  if (result) return result.by === 'time' ? 'Draw: a lone king cannot win on time' : `Draw ${endings[result.by]}`
  if (!seats.w) return 'Chess for two browsers'
  if (!seats.b) return me ? 'Waiting for an opponent' : `${nameOf(game, 'w')} invites you to play`
  const turn = turnOf(game) === me ? 'Your move' : `${nameOf(game, turnOf(game))} to move`
  return plies.at(-1)?.san.endsWith('+') ? `Check! ${turn}` : turn
}

/** Empty without an open offer. */
export function describeOffer(game: Game, me: Color | null): string {
  if (!game.offer) return ''
  const { wish, by } = game.offer
  if (by === me) return `You have asked ${nameOf(game, other(by))} ${wishes[wish]}.`
  return `${nameOf(game, by)} asks ${wishes[wish]}.`
}

/** Minutes and seconds, rounded up, so that 0:00 means that the time is up. */
export function describeTime(ms: number): string {
  const seconds = Math.ceil(ms / 1_000)
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`
}

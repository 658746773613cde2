/** The rules of a game with seats, clocks and offers, as a pure function. chess.js judges the moves. */
import { Chess, type Color, DEFAULT_POSITION, type Square } from 'chess.js'

export interface Player {
  readonly user: string
  readonly name: string
}

/** A move of one side, with the position after it. So no action has to replay the game. */
export interface Ply {
  readonly san: string
  readonly from: Square
  readonly to: Square
  readonly fen: string
}

/** The time of each player for the game, and what each move adds to it, ms. */
export interface Pace {
  readonly base: number
  readonly increment: number
}

export interface Result {
  /** Null for a draw. */
  readonly winner: Color | null
  readonly by: 'checkmate' | 'resignation' | 'time' | 'stalemate' | 'material' | 'repetition' | 'fifty' | 'agreement'
}

/** What needs the consent of both players. */
export type Wish = 'undo' | 'draw' | 'rematch'

export interface Game {
  readonly seats: Readonly<Record<Color, Player | null>>
  readonly pace: Pace
  readonly plies: readonly Ply[]
  /** Rises with each move, undo and rematch, so no number comes twice. */
  readonly turn: number
  /** The turn with which this game began. */
  readonly firstTurn: number
  /** The time that each side had left at `since`, ms. */
  readonly clocks: Readonly<Record<Color, number>>
  /** When the running clock was started, by the room's clock. Null before the first move and after the end. */
  readonly since: number | null
  readonly offer: { readonly wish: Wish; readonly by: Color } | null
  readonly result: Result | null
}

/** `turn` is the one that the player saw. A late move, as from a phone that was offline, is refused by it. */
export type Move = { type: 'move'; turn: number; from: Square; to: Square; promotion?: string }

/** The first player to sit down chooses the pace. */
export type Action = { type: 'sit'; name: string; pace?: Pace } | Move | (Word & { turn: number }) | { type: 'time' }

/** What a player says beside the board. It counts in each turn of the game in which it was said. */
export type Word = { type: 'offer' | 'accept'; wish: Wish } | { type: 'decline' | 'resign' }

export const colorNames: Readonly<Record<Color, string>> = { w: 'White', b: 'Black' }
/** Longest name of a player, code units: it fits beside a clock on a phone. */
const nameMax = 20
const tenMinutes = 600_000
/** An undo takes no increment back below this time, ms, so that it ends no game. */
const leastAfterUndo = 1_000

export const initial: Game = newGame({ w: null, b: null }, { base: tenMinutes, increment: 0 }, 0)

/** Raise it with each release that changes the rules. */
export const version = 2
/** A game of version 0 has no turns. */
export const migrate = (game: Game, from: number): Game =>
  from === 0 ? { ...game, turn: game.plies.length, firstTurn: 0 } : game

/** Returns the game after an action of `user` at `time`, ms. Throws an `Error` with a sentence for the player. */
export function reduce(game: Game, action: Action, { user, time }: { user: string; time: number }): Game {
  // Any action that comes too late ends the game, also a move that would have been mate.
  if (isTimeUp(game, time)) return end(game, resultOnTime(game), time)
  if (action.type === 'time') return game
  if (action.type === 'sit') return sit(game, user, action.name, action.pace)

  const color = colorOf(game, user)
  if (!color) throw new Error('Only the two players can do that.')
  if (action.turn < game.firstTurn) throw new Error('That game is over.')
  switch (action.type) {
    case 'move':
      return move(game, color, action, time)
    case 'resign':
      checkPlaying(game)
      return end(game, { winner: other(color), by: 'resignation' }, time)
    case 'offer':
      return offer(game, color, action.wish, time)
    case 'accept':
      if (game.offer?.wish !== action.wish || game.offer.by === color) throw new Error('That offer is no longer open.')
      return grant(game, action.wish, game.offer.by, time)
    case 'decline':
      return { ...game, offer: null }
    default:
      throw new Error('This page does not know that action.')
  }
}

export function other(color: Color): Color {
  return color === 'w' ? 'b' : 'w'
}

/** The side that this user plays, or null for a spectator. */
export function colorOf({ seats }: Game, user: string): Color | null {
  return seats.w?.user === user ? 'w' : seats.b?.user === user ? 'b' : null
}

export function turnOf({ plies }: Game): Color {
  return plies.length % 2 === 0 ? 'w' : 'b'
}

export function fenOf({ plies }: Game): string {
  return plies.at(-1)?.fen ?? DEFAULT_POSITION
}

export function isPlaying({ seats, result }: Game): boolean {
  return seats.b !== null && result === null
}

/** What the clock of a side shows at `time`, ms. */
export function timeLeft(game: Game, color: Color, time: number): number {
  const used = game.since !== null && turnOf(game) === color ? time - game.since : 0
  return Math.max(0, game.clocks[color] - used)
}

export function isTimeUp(game: Game, time: number): boolean {
  return game.since !== null && timeLeft(game, turnOf(game), time) === 0
}

/** Whether the state of the game allows this wish of a side. */
export function mayWish(game: Game, color: Color, wish: Wish): boolean {
  if (wish === 'rematch') return game.result !== null
  if (wish === 'undo') return isPlaying(game) && game.plies.length > (color === 'w' ? 0 : 1)
  return wish === 'draw' && isPlaying(game)
}

function newGame(seats: Game['seats'], pace: Pace, turn: number): Game {
  const clocks = { w: pace.base, b: pace.base }
  return { seats, pace, plies: [], turn, firstTurn: turn, clocks, since: null, offer: null, result: null }
}

function checkPlaying(game: Game): void {
  if (!isPlaying(game)) throw new Error(game.result ? 'The game is over.' : 'The game needs a second player.')
}

function sit(game: Game, user: string, name: string, { base, increment }: Pace = game.pace): Game {
  if (colorOf(game, user)) return game
  if (game.seats.b) throw new Error('Both seats are taken. You can watch.')
  const player = { user, name: name.trim().slice(0, nameMax).trim() || 'Guest' }
  if (game.seats.w) return { ...game, seats: { ...game.seats, b: player } }
  if (!(Number.isInteger(base) && base > 0 && Number.isInteger(increment) && increment >= 0))
    throw new Error('The clocks need a time above zero.')
  return newGame({ w: player, b: null }, { base, increment }, game.turn)
}

function move(game: Game, color: Color, { turn, from, to, promotion }: Move, time: number): Game {
  checkPlaying(game)
  if (color !== turnOf(game)) throw new Error('It is not your turn.')
  if (turn !== game.turn) throw new Error('The position has changed. Choose your move again.')
  const board = new Chess(fenOf(game))
  let san: string
  try {
    san = board.move({ from, to, ...(promotion && { promotion }) }).san
  } catch (cause) {
    throw new Error('That move is not legal.', { cause })
  }
  const plies = [...game.plies, { san, from, to, fen: board.fen() }]
  const clocks = { ...game.clocks, [color]: timeLeft(game, color, time) + game.pace.increment }
  // A move declines the opponent's offer. A player's own offer of a draw stays open.
  const isKept = game.offer?.wish === 'draw' && game.offer.by === color
  const next = { ...game, plies, turn: turn + 1, clocks, since: time, offer: isKept ? game.offer : null }
  const result = resultOf(board, plies)
  return result ? end(next, result, time) : next
}

function resultOf(board: Chess, plies: readonly Ply[]): Result | null {
  if (board.isCheckmate()) return { winner: other(board.turn()), by: 'checkmate' }
  if (board.isStalemate()) return { winner: null, by: 'stalemate' }
  if (board.isInsufficientMaterial()) return { winner: null, by: 'material' }
  if (board.isDrawByFiftyMoves()) return { winner: null, by: 'fifty' }
  // The board knows only the last move. A position is a FEN without its two counters.
  const position = `${board.fen().split(' ', 4).join(' ')} `
  const same = [DEFAULT_POSITION, ...plies.map(({ fen }) => fen)].filter((fen) => fen.startsWith(position))
  return same.length >= 3 ? { winner: null, by: 'repetition' } : null
}

/** A lone king cannot win on time. */
function resultOnTime(game: Game): Result {
  const winner = other(turnOf(game))
  const pieces = new Chess(fenOf(game)).board().flat()
  return { winner: pieces.some((piece) => piece?.color === winner && piece.type !== 'k') ? winner : null, by: 'time' }
}

function offer(game: Game, color: Color, wish: Wish, time: number): Game {
  if (!mayWish(game, color, wish)) throw new Error('You cannot ask for that now.')
  if (game.offer?.by !== other(color)) return { ...game, offer: { wish, by: color } }
  // Two offers that cross are an agreement. Two wishes to undo are not, since they mean different moves.
  if (game.offer.wish === wish && wish !== 'undo') return grant(game, wish, color, time)
  throw new Error("Answer your opponent's offer first.")
}

function grant(game: Game, wish: Wish, asker: Color, time: number): Game {
  if (wish === 'rematch') return newGame({ w: game.seats.b, b: game.seats.w }, game.pace, game.turn + 1)
  if (wish === 'draw') return end(game, { winner: null, by: 'agreement' }, time)
  // The asker's last move goes, with the reply if there is one, and with their increments. Time that was used stays used.
  const plies = game.plies.slice(0, turnOf(game) === asker ? -2 : -1)
  const since = plies.length > 0 ? time : null
  const clocks = { ...clocksAt(game, time) }
  for (const color of turnOf(game) === asker ? [asker, other(asker)] : [asker])
    clocks[color] = Math.max(clocks[color] - game.pace.increment, Math.min(clocks[color], leastAfterUndo))
  return { ...game, plies, turn: game.turn + 1, clocks, since, offer: null }
}

function end(game: Game, result: Result, time: number): Game {
  return { ...game, clocks: clocksAt(game, time), since: null, offer: null, result }
}

function clocksAt(game: Game, time: number): Game['clocks'] {
  return { w: timeLeft(game, 'w', time), b: timeLeft(game, 'b', time) }
}

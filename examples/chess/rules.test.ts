import { Chess, type Square } from 'chess.js'
import { describe, expect, it } from 'vitest'
import {
  type Action,
  colorOf,
  fenOf,
  type Game,
  initial,
  migrate,
  reduce,
  timeLeft,
  turnOf,
  type Word,
} from './rules.js'

const pace = { base: 60_000, increment: 2_000 }
/** A word without a turn is said in the present one. */
const by = (user: string, game: Game, action: Action | Word, time = 0): Game =>
  reduce(game, { turn: game.turn, ...action } as Action, { user, time })
const waiting = by('ann', initial, { type: 'sit', name: 'Ann', pace })
const fresh = by('ben', waiting, { type: 'sit', name: 'Ben' })
const sansOf = ({ plies }: Game): string[] => plies.map(({ san }) => san)

function moveOf({ turn }: Game, text: string): Action {
  const [from, to] = [text.slice(0, 2), text.slice(2, 4)] as [Square, Square]
  return { type: 'move', turn, from, to, ...(text[4] && { promotion: text[4] }) }
}

/** Plays moves such as `e2e4 a7a8q`, each by the player whose turn it is. */
function play(start: Game, moves: string, time = 0): Game {
  const next = (game: Game, text: string): Game =>
    by(game.seats[turnOf(game)]?.user ?? '', game, moveOf(game, text), time)
  return moves.split(' ').reduce(next, start)
}

/** A game in this position, with Black to move and its clock running from 0. */
function at(fen: string): Game {
  return { ...fresh, since: 0, plies: [{ san: 'Ka1', from: 'a2', to: 'a1', fen }] }
}

describe('seats', () => {
  it('go to the first two users, and the first one chooses the pace', () => {
    const game = by('ben', waiting, { type: 'sit', name: 'Ben', pace: { base: 1, increment: 0 } })
    expect(['ann', 'ben', 'cy'].map((user) => colorOf(game, user))).toEqual(['w', 'b', null])
    expect(game.clocks).toEqual({ w: 60_000, b: 60_000 })
    expect(() => by('cy', game, { type: 'sit', name: 'Cy' })).toThrow('Both seats are taken')
  })

  it('are one for each user, however often it sits down', () => {
    expect(by('ann', waiting, { type: 'sit', name: 'Ann' })).toBe(waiting)
  })

  it('have a short name that is never empty', () => {
    const nameOf = (name: string): unknown => by('ben', waiting, { type: 'sit', name }).seats.b?.name
    expect([' Ben ', '  ', 'n'.repeat(99)].map(nameOf)).toEqual(['Ben', 'Guest', 'n'.repeat(20)])
  })

  it.each([0, -1, Number.NaN])('are refused with a time of %d', (base) => {
    expect(() => by('ann', initial, { type: 'sit', name: 'Ann', pace: { ...pace, base } })).toThrow('above zero')
  })

  it.each<Action | Word>([
    moveOf(fresh, 'e2e4'),
    { type: 'resign' },
    { type: 'decline' },
    { type: 'offer', wish: 'draw' },
    { type: 'accept', wish: 'draw' },
  ])('are needed for $type', (action) => {
    expect(() => by('cy', fresh, action)).toThrow('Only the two players')
  })
})

describe('a move', () => {
  it('needs an opponent, the turn and a legal target', () => {
    expect(() => play(waiting, 'e2e4')).toThrow('needs a second player')
    expect(() => by('ben', fresh, moveOf(fresh, 'e7e5'))).toThrow('not your turn')
    for (const move of ['e2e5', 'e7e5', 'z9z9']) expect(() => play(fresh, move)).toThrow('not legal')
  })

  it('follows a game that was stored without turns', () => {
    const { turn, firstTurn, ...stored } = play(fresh, 'e2e4')
    expect(play(migrate(stored as Game, 0), 'e7e5')).toEqual(play(fresh, 'e2e4 e7e5'))
  })

  it('is refused if it was chosen in an earlier position', () => {
    expect(() => by('ann', play(fresh, 'e2e4 e7e5'), moveOf(fresh, 'd2d4'))).toThrow('position has changed')
  })

  it('can capture en passant, promote and castle', () => {
    const game = play(fresh, 'e2e4 g8f6 e4e5 d7d5 e5d6 g7g6 d6c7 f8g7 c7b8n e8g8')
    expect(sansOf(game).join(' ')).toBe('e4 Nf6 e5 d5 exd6 g6 dxc7 Bg7 cxb8=N O-O')
    expect(new Chess(fenOf(game)).get('b8')).toEqual({ color: 'w', type: 'n' })
  })

  it('to the last rank has to name the new piece', () => {
    for (const move of ['h2h1', 'h2h1k'])
      expect(() => play(at('7k/8/8/8/8/8/7p/K7 b - - 0 9'), move)).toThrow('not legal')
  })
})

describe('the game ends', () => {
  it.each([
    ['checkmate', 'b', fresh, 'f2f3 e7e5 g2g4 d8h4'],
    ['stalemate', null, at('7k/8/8/8/8/1q6/8/K7 b - - 0 9'), 'b3c2'],
    ['material', null, at('7k/6Q1/8/8/8/8/8/K7 b - - 0 9'), 'h8g7'],
    ['fifty', null, at('7k/7r/8/8/8/8/8/K7 b - - 99 90'), 'h7h6'],
    ['repetition', null, fresh, 'g1f3 g8f6 f3g1 f6g8 g1f3 g8f6 f3g1 f6g8'],
  ])('by %s', (reason, winner, start, moves) => {
    const game = play(start, moves)
    expect(game.result).toEqual({ winner, by: reason })
    expect(() => play(game, 'a2a3')).toThrow('The game is over')
  })

  it('by resignation, once', () => {
    const game = by('ben', fresh, { type: 'resign' })
    expect(game.result).toEqual({ winner: 'w', by: 'resignation' })
    expect(() => by('ann', game, { type: 'resign' })).toThrow('The game is over')
  })
})

describe('the clocks', () => {
  const opened = play(fresh, 'e2e4', 500_000)
  const clocksAt = (game: Game, time: number): number[] => [timeLeft(game, 'w', time), timeLeft(game, 'b', time)]

  it('start with the first move, run for the side to move, and gain the increment', () => {
    expect(clocksAt(fresh, 500_000)).toEqual([60_000, 60_000])
    expect(clocksAt(opened, 510_000)).toEqual([62_000, 50_000])
    expect(clocksAt(play(opened, 'e7e5', 510_000), 511_000)).toEqual([61_000, 52_000])
  })

  it('stop at the end', () => {
    expect(clocksAt(by('ann', opened, { type: 'resign' }, 510_000), 999_000)).toEqual([62_000, 50_000])
  })

  it('let any user say that the time is up, which changes nothing if it is early or repeated', () => {
    expect(by('cy', opened, { type: 'time' }, 559_999)).toBe(opened)
    const game = by('cy', opened, { type: 'time' }, 560_000)
    expect(game.result).toEqual({ winner: 'w', by: 'time' })
    expect(by('ann', game, { type: 'time' }, 560_001)).toBe(game)
  })

  it('turn a late move into a loss', () => {
    expect(play(opened, 'e7e5', 560_000)).toMatchObject({ plies: opened.plies, result: { winner: 'w', by: 'time' } })
  })

  it('give a lone king only a draw', () => {
    const game = by('ann', at('7k/7r/8/8/8/8/8/K7 b - - 0 9'), { type: 'time' }, 60_000)
    expect(game.result).toEqual({ winner: null, by: 'time' })
  })
})

describe('an offer', () => {
  const opened = play(fresh, 'e2e4 e7e5 g1f3')
  const over = by('ann', opened, { type: 'resign' })
  const asked = by('ann', opened, { type: 'offer', wish: 'undo' })

  it("to undo takes back the asker's last move, and the reply", () => {
    expect(sansOf(by('ben', asked, { type: 'accept', wish: 'undo' }))).toEqual(['e4', 'e5'])
    const game = by('ann', by('ben', opened, { type: 'offer', wish: 'undo' }), { type: 'accept', wish: 'undo' }, 9_000)
    expect(sansOf(game)).toEqual(['e4'])
    expect([timeLeft(game, 'w', 10_000), timeLeft(game, 'b', 10_000)]).toEqual([62_000, 50_000])
  })

  it('to undo does not make a player lose on time who has used her increment', () => {
    const late = by('ben', opened, { type: 'offer', wish: 'undo' })
    expect(timeLeft(by('ann', late, { type: 'accept', wish: 'undo' }, 60_500), 'b', 60_500)).toBe(1_000)
  })

  it('is not accepted by its own player, twice, or as another wish', () => {
    expect(by('ann', asked, { type: 'offer', wish: 'undo' })).toEqual(asked)
    const accept: Word = { type: 'accept', wish: 'undo' }
    expect(() => by('ann', asked, accept)).toThrow('no longer open')
    expect(() => by('ben', by('ben', asked, accept), accept)).toThrow('no longer open')
    expect(() => by('ben', asked, { type: 'accept', wish: 'draw' })).toThrow('no longer open')
  })

  it("ends when either player declines it, and with the opponent's move", () => {
    for (const user of ['ann', 'ben']) expect(by(user, asked, { type: 'decline' })).toEqual(opened)
    expect(play(asked, 'b8c6').offer).toBeNull()
    expect(play(by('ben', opened, { type: 'offer', wish: 'draw' }), 'b8c6').offer).toEqual({ wish: 'draw', by: 'b' })
  })

  it('has to fit the game', () => {
    expect(() => by('ben', play(fresh, 'e2e4'), { type: 'offer', wish: 'undo' })).toThrow('cannot ask')
    expect(() => by('ben', opened, { type: 'offer', wish: 'rematch' })).toThrow('cannot ask')
    expect(() => by('ben', over, { type: 'offer', wish: 'draw' })).toThrow('cannot ask')
  })

  it('that crosses the same one is an agreement, except to undo', () => {
    const draw: Word = { type: 'offer', wish: 'draw' }
    expect(by('ben', by('ann', opened, draw), draw).result).toEqual({ winner: null, by: 'agreement' })
    expect(() => by('ben', asked, { type: 'offer', wish: 'undo' })).toThrow('offer first')
  })

  it('of an undo does not bring back a move that was chosen in that position before', () => {
    const late = moveOf(play(fresh, 'e2e4 e7e5'), 'd2d4')
    const undone = by('ben', asked, { type: 'accept', wish: 'undo' })
    expect(() => by('ann', undone, late)).toThrow('position has changed')
  })

  it('of a rematch refuses a late resignation from the game before', () => {
    const game = by('ben', by('ann', over, { type: 'offer', wish: 'rematch' }), { type: 'accept', wish: 'rematch' })
    expect(() => by('ann', game, { type: 'resign', turn: over.turn })).toThrow('That game is over')
  })

  it('of a rematch gives a new game with the colors swapped', () => {
    const game = by('ben', by('ann', over, { type: 'offer', wish: 'rematch' }), { type: 'accept', wish: 'rematch' })
    expect(game).toEqual({
      ...fresh,
      turn: over.turn + 1,
      firstTurn: over.turn + 1,
      seats: { w: fresh.seats.b, b: fresh.seats.w },
    })
  })
})

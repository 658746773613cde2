import { expect, it } from 'vitest'
import { type Action, allCards, type Card, fits, rules, type State, viewOf } from './rules'

/** The user `table` is a member, and all others are guests. An action without a turn is made in the present one. */
function act(state: State, user: string, given: unknown, random = (): number => 0): State {
  const action = (given instanceof Object ? { turnNumber: state.turnNumber, ...given } : given) as Action
  return rules.reduce(state, action, { user, time: 0, random, ...(user !== 'table' && { guest: { role: 'player' } }) })
}

function lobbyOf(...users: string[]): State {
  const empty = act(rules.initial, 'table', { type: 'online', users })
  return users.reduce((state, name) => act(state, name, { type: 'sit', name }), empty)
}

const game: State = {
  ...lobbyOf('ann', 'ben', 'cy'),
  phase: 'playing',
  tickets: { player: 'p', spectator: 's' },
  players: [
    { user: 'ann', name: 'Ann', wins: 0, hand: ['5 of spades', '2 of hearts', '8 of clubs', 'King of clubs'] },
    { user: 'ben', name: 'Ben', wins: 0, hand: ['3 of hearts'] },
    { user: 'cy', name: 'Cy', wins: 0, hand: ['4 of clubs'] },
  ],
  deck: ['Ace of diamonds'],
  pile: ['5 of hearts', '9 of hearts'],
  suit: 'hearts',
  turn: 'ann',
}

it.each([
  ['5 of spades', 'spades'],
  ['2 of hearts', 'hearts'],
  ['8 of clubs', 'diamonds'],
] as const)('takes the %s on the 5 of hearts, and then asks for %s', (card, suit) => {
  const next = act(game, 'ann', { type: 'play', card, suit: 'diamonds' })
  expect(next).toMatchObject({ suit, turn: 'ben', pile: [card, ...game.pile] })
})

it.each<[string, unknown, string]>([
  ['ben', { type: 'play', card: '3 of hearts' }, 'not your turn'],
  ['stranger', { type: 'draw' }, 'not your turn'],
  ['stranger', { type: 'sit', name: 'Dee' }, 'has begun'],
  ['table', { type: 'deal' }, 'has begun'],
  ['ann', { type: 'play', card: 'King of clubs' }, 'does not fit'],
  ['ann', { type: 'play', card: '3 of hearts' }, 'do not have'],
  ['ann', { type: 'play', card: {} }, 'do not have'],
  ['ann', { type: 'play', card: '8 of clubs', suit: 'stars' }, 'Name a suit'],
  ['ann', { type: 'pass' }, 'Draw a card'],
  ['ann', { type: 'remove', user: 'ben' }, 'no move'],
  ['ben', { type: 'skip', user: 'ann' }, 'no move'],
  ['ben', { type: 'online', users: ['ben'] }, 'no move'],
  ['ann', null, 'no move'],
  ['ann', 8, 'no move'],
])('refuses %s the action %j', (user, action, refusal) => {
  expect(() => act(game, user, action)).toThrow(refusal)
})

it.each<unknown>(['', ' \u200b', 'Thirteen long', 7, ' A NN'])('refuses the name %j', (name) => {
  expect(() => act(lobbyOf('ann'), 'ben', { type: 'sit', name })).toThrow(/Enter a name|is taken/)
})

it('seats two to six players, each once', () => {
  expect(() => act(lobbyOf('a'), 'table', { type: 'deal' })).toThrow('two players')
  expect(() => lobbyOf(...'abcdefg')).toThrow('All seats')
  expect(() => lobbyOf('a', 'a')).toThrow('seat already')
})

it('gives one card in a turn, then from the pile, and then none', () => {
  const drawAndPass = (state: State, user: string) => act(act(state, user, { type: 'draw' }), user, { type: 'pass' })
  expect(() => act(act(game, 'ann', { type: 'draw' }), 'ann', { type: 'draw' })).toThrow('drawn already')
  const { players, pile, turn } = ['ann', 'ben', 'cy'].reduce(drawAndPass, game)
  expect(players.map(({ hand }) => hand.at(-1))).toEqual(['Ace of diamonds', '9 of hearts', '4 of clubs'])
  expect([pile, turn]).toEqual([['5 of hearts'], 'ann'])
})

it('refuses a move of an earlier turn, as from a phone that wakes', () => {
  const { turnNumber } = viewOf(game, { user: 'ann' })
  const later = ['ann', 'ben', 'cy'].reduce((state, user) => act(state, 'table', { type: 'skip', user }), game)
  expect(() => act(later, 'ann', { type: 'draw', turnNumber })).toThrow('That turn is over')
  expect(act(later, 'table', { type: 'skip', user: 'ann', turnNumber }).turn).toBe('ann')
})

it('skips players that are away, unless all are', () => {
  expect(act(game, 'table', { type: 'online', users: ['cy'] }).turn).toBe('cy')
  expect(act(game, 'table', { type: 'online', users: ['table'] }).turn).toBe('ann')
})

it('says which players it has skipped', () => {
  const online = (state: State, ...users: string[]) => act(state, 'table', { type: 'online', users })
  const played = act(online(game, 'ann'), 'ann', { type: 'play', card: '2 of hearts' })
  expect(played.news).toBe('Ann played the 2 of hearts. Ben and Cy are away, and were skipped.')
  expect(online(played, 'ben').news).toBe('Ann is away, and was skipped.')
  expect(online(played, 'ann', 'ben').news).toBe(played.news)
})

it('keeps the number of the turn through a deploy', () => {
  expect(rules.migrate?.({ ...game, turnNumber: 7 }, 2).turnNumber).toBe(7)
})

it('skips one turn if two tables ask for it', () => {
  const skip = (state: State) => act(state, 'table', { type: 'skip', user: 'ann' })
  expect(skip(skip(game)).turn).toBe('ben')
})

it('goes on without a removed player, and lets the last one win', () => {
  const two = act(game, 'table', { type: 'remove', user: 'ann' })
  expect([two.turn, two.pile[0], two.pile.length]).toEqual(['ben', '5 of hearts', 6])
  expect(act(two, 'table', { type: 'remove', user: 'ben' })).toMatchObject({ phase: 'over', turn: 'cy' })
})

it('keeps the wins in a rematch, which the player after the winner begins', () => {
  const over = act({ ...game, turn: 'ben' }, 'ben', { type: 'play', card: '3 of hearts' })
  const { players, turn } = act(over, 'table', { type: 'deal' })
  expect([turn, ...players.map(({ wins, hand }) => `${wins} ${hand.length}`)]).toEqual(['cy', '0 5', '1 5', '0 5'])
})

it.each([2, 3, 4, 5, 6])('a whole game of %i loses no card, and no view has a hidden one', (size) => {
  let seed = size
  const random = (): number => {
    seed = (seed * 48_271) % 2_147_483_647
    return seed / 2_147_483_647
  }
  let state = act(lobbyOf(...'abcdef'.slice(0, size)), 'table', { type: 'deal' }, random)
  for (let moves = 0; state.phase === 'playing' && moves < 1_000; moves++) {
    const { players, deck, pile, suit, turn, hasDrawn } = state
    const top = pile[0] as Card
    expect([...deck, ...pile, ...players.flatMap(({ hand }) => hand)].sort()).toEqual([...allCards].sort())
    for (const { user, hand } of [...players, { user: 'spectator', hand: [] }]) {
      const shown = JSON.stringify(viewOf(state, { user }))
      expect(allCards.filter((card) => shown.includes(card)).sort()).toEqual([top, ...hand].sort())
    }
    const card = players.find(({ user }) => user === turn)?.hand.find((card) => fits(card, top, suit))
    const move = card ? { type: 'play', card, suit: 'clubs' } : { type: hasDrawn ? 'pass' : 'draw' }
    state = act(state, turn as string, move, random)
  }
  expect(state.players.find(({ user }) => user === state.turn)).toMatchObject({ hand: [], wins: 1 })
})

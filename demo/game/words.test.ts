import { expect, test } from 'vitest'
import { peopleOf } from '../../src/app/people/people.js'
import { playersOf } from './players.js'
import { newMatch, play, turnCount } from './rules.js'
import { wordsFor } from './words.js'

const people = (...here: string[]) =>
  peopleOf(new Map(['Ann', 'Ben', 'Cem'].map((name) => [name, { name, isHere: here.includes(name) }])), new Map())
const orders = [
  { user: 'Ann', field: 24 },
  { user: 'Ben', field: 0 },
]

test('paint stays with a player who is gone, and a newcomer begins with none', () => {
  const parties = [
    { user: 'Cem', state: 'due' },
    { user: 'Ben', state: 'due' },
  ] as const
  const players = playersOf(play(newMatch(0), orders), parties, people('Cem'), 'Cem')
  expect(players.map(({ name, state, fields }) => `${name} ${state} ${fields}`)).toEqual([
    'Ann gone 5',
    'Ben lost 3',
    'Cem due 0',
  ])
})

test.each([
  ['Ann', 'You win!'],
  ['Ben', 'Ann wins'],
  ['Cem', 'Ann wins'],
])('%s, who is alone with a finished game, reads "%s"', (self, title) => {
  let match = newMatch(0)
  for (let turn = 0; turn < turnCount; turn++) match = play(match, orders)
  const players = playersOf(match, [{ user: self, state: 'due' }], people(self), self)
  expect(wordsFor({ part: 'picking', match, players })).toEqual([title, '5 of 45 fields'])
})

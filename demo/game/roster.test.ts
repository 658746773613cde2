import { expect, test } from 'vitest'
import { playersOf } from './roster.js'
import { newMatch, play } from './rules.js'

const names = ['Ann', 'Ben', 'Cleo']
const match = play(
  newMatch(0),
  names.map((name, index) => ({ color: index + 1, name, field: [0, 24, 48][index] ?? 0 })),
)
const show = (peerId: string) => ({ name: peerId, color: names.indexOf(peerId) + 1, you: peerId === 'Ann' })
const ann = { peerId: 'Ann', user: 'Ann', state: 'arrived' } as const
const ben = { peerId: 'Ben', user: 'Ben', state: 'due' } as const

function statesOf(...args: Parameters<typeof playersOf>) {
  return playersOf(...args).map(({ name, state, fields }) => `${name} ${state} ${fields}`)
}

test('a player that a turn waits for is lost while it is out of reach', () => {
  const members = names.map((peerId) => ({ peerId, user: peerId, connected: peerId !== 'Ben' }))
  expect(statesOf(match, [ben, ann], members, show)).toEqual(['Ann arrived 3', 'Ben lost 5', 'Cleo watching 3'])
})

test('a player that has stopped is watching, or gone: when it has left, and when it has crashed and is still a member', () => {
  const members = names.map((peerId) => ({ peerId, user: peerId, connected: true }))
  const crashed = members.map((member) => ({ ...member, connected: member.peerId !== 'Cleo' }))
  const expected = ['Ann arrived 3', 'Ben due 5']
  expect(statesOf(match, [ann, ben], members, show)).toEqual([...expected, 'Cleo watching 3'])
  expect(statesOf(match, [ann, ben], crashed, show)).toEqual([...expected, 'Cleo gone 3'])
  expect(statesOf(match, [ann, ben], members.slice(0, 2), show)).toEqual([...expected, 'Cleo gone 3'])
})

test('a move shows under its player when its peer has gone', () => {
  const unknown = (peerId: string) => ({ name: `Peer ${peerId}`, color: null, you: false })
  expect(statesOf(match, [{ ...ann, peerId: '' }], [], unknown)).toEqual(['Ann arrived 3', 'Ben gone 5', 'Cleo gone 3'])
})

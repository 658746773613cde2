import { expect, test } from 'vitest'
import type { Value } from '../../src/index.js'
import { type Item, itemsOf, movePrefix, placeAbove } from './list.js'

type Values = Record<string, Value>

const listOf = (keys: Values, moves: Values = {}): Item[] =>
  itemsOf(
    new Map(Object.entries(keys).map(([key, value]) => [`item/${key}`, { value, revision: 1 }])),
    new Map(Object.entries(moves)),
  )
const textsOf = (keys: Values, moves?: Values): (string | null)[] => listOf(keys, moves).map(({ text }) => text)

test('an item moves above the shown one before it, also past a deleted one and from an equal place', () => {
  const keys = { 'a/place': 'a0', 'a/text': 'A', 'b/place': 'a1', 'c/place': 'a1', 'c/text': 'C' }
  const raised = (all: Values) => textsOf(all, { 'item/c/': placeAbove(listOf(all), 'item/c/') })
  expect(raised({ ...keys, 'b/text': 'B' })).toEqual(['A', 'C', 'B'])
  expect(raised(keys)).toEqual(['C', 'A', null])
  expect(placeAbove(listOf(keys), 'item/a/')).toBeNull()
})

test('keys without a place are no item', () => {
  expect(textsOf({ 'b/text': 'B', 'c/place': 7, 'c/text': 'C', 'd/done': true })).toEqual([])
})

test('a board of 0.16.0 keeps its moves, its deletions and their undos', () => {
  const moved = { 'a/place': 'a0', 'a/text': 'A', 'b/place': 'Zz', 'b/text': 'B', 'b/deleted': false }
  expect(textsOf({ ...moved, 'c/place': 'a2', 'c/text': 'C', 'c/deleted': true })).toEqual(['B', 'A'])
})

test('a board of 0.17.0 keeps its moves', () => {
  const [a, b] = [
    '1799524219612-1a33120e-1b9d-4cda-9dd9-e53f80b55f0a',
    '1799524219613-44bd1bf3-3cac-49bc-85ab-dd52ca47a91d',
  ]
  const keys = { [`${a}/place`]: 'a0', [`${a}/text`]: 'A', [`${b}/place`]: 'a1', [`${b}/text`]: 'B' }
  expect(textsOf(keys, { [`move/item/${b}/`.replace(movePrefix, '')]: 'Zz' })).toEqual(['B', 'A'])
})

import { expect, test } from 'vitest'
import type { Revised, Value } from '../../src/index.js'
import { itemsOf, placeAbove } from './list.js'

const viewOf = (keys: Record<string, Value>): Map<string, Revised<Value>> =>
  new Map(Object.entries(keys).map(([key, value]) => [`item/${key}`, { value, revision: 1 }]))
const textsOf = (keys: Record<string, Value>): string[] => itemsOf(viewOf(keys)).map(({ text }) => text)

test('an item moves above the shown one before it, also past a deleted one and from an equal place', () => {
  const keys = { 'a/place': 'a0', 'a/text': 'A', 'b/place': 'a1', 'b/text': 'B', 'c/place': 'a1', 'c/text': 'C' }
  const raised = (all: Record<string, Value>) =>
    textsOf({ ...all, 'c/place': placeAbove(itemsOf(viewOf(all)), 'item/c/') })
  expect(raised(keys)).toEqual(['A', 'C', 'B'])
  expect(raised({ ...keys, 'b/deleted': true })).toEqual(['C', 'A', 'B'])
  expect(placeAbove(itemsOf(viewOf(keys)), 'item/a/')).toBeNull()
})

test('keys without a text and a place are no item', () => {
  expect(textsOf({ 'a/place': 'a0', 'b/text': 'B', 'c/place': 7, 'c/text': 'C', 'd/done': true })).toEqual([])
})

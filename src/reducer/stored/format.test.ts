import { expect, it } from 'vitest'
import { type Action, doubtOf, encodeContent, idOf } from '../game/action.js'
import { encodeKind, readKind } from './format.js'

const refused = { author: 'ann', count: 3 } as Action

it.each([
  ['dismiss', [idOf(refused)]],
  ['dismiss', []],
  ['doubt', [doubtOf(refused)]],
  ['spend', null],
] as const)('[G7][G10] a %s with %j is stored as a dismissal, and is read back as its own kind', (kind, value) => {
  expect(encodeKind(kind)).toBe(2)
  expect(readKind(2, encodeContent({ value }))).toBe(kind)
  expect(readKind(encodeKind('app'), encodeContent({ value }))).toBe('app')
})

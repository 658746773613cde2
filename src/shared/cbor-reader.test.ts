import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { changed, cut, outcomeOf, repeated, weight } from '../../test/damage.js'
import { decode, encode } from './codec.js'
import { decodeValue, encodeValue, type Value, valueDepthMax } from './value.js'

const numRuns = 500
const values = fc.anything({
  maxDepth: 3,
  withBigInt: true,
  withDate: true,
  withMap: true,
  withSet: true,
  withTypedArray: true,
})

describe.each([
  { name: 'plain data', read: decode, valid: fc.oneof(fc.jsonValue({ maxDepth: 3 }), fc.uint8Array()).map(encode) },
  { name: 'a value', read: decodeValue, valid: values.map((value) => encodeValue(value)) },
])('$name', ({ read, valid }) => {
  it('that is cut is refused with a TypeError', async () => {
    await fc.assert(
      fc.property(cut(valid), (bytes) => void expect(() => read(bytes)).toThrow(TypeError)),
      { numRuns },
    )
  })

  it('that is changed is refused with a TypeError, or is no larger than its bytes', async () => {
    await fc.assert(
      fc.property(changed(valid), (bytes) => {
        const outcome = outcomeOf(() => read(bytes))
        if ('error' in outcome) expect(outcome.error).toBeInstanceOf(TypeError)
        else expect(weight(outcome.value)).toBeLessThanOrEqual(bytes.length)
      }),
      { numRuns },
    )
  })

  it('that is nested deeply is refused at a depth that does not depend on the stack', async () => {
    const opening = fc.constantFrom([0x81], [0xa1, 0x61, 0x61], [0xa1], [0xd9, 0xa0, 0x28])
    await fc.assert(
      fc.property(opening, fc.integer({ min: 1_025, max: 100_000 }), (opening, depth) => {
        expect(() => read(repeated([], opening, depth))).toThrow(new TypeError('malformed CBOR: more than 1024 levels'))
      }),
    )
  })
})

it('the deepest value that a page can write is read', () => {
  let value: Value = new Date(0)
  for (let depth = 1; depth < valueDepthMax; depth++) value = new Set<Value>([value])
  const bytes = encodeValue(value)
  expect(encodeValue(decodeValue(bytes))).toEqual(bytes)
  expect(() => encodeValue([value])).toThrow('nested deeper')
})

it('a typed array that ends inside an element is refused with a TypeError', () => {
  expect(() => decodeValue(Uint8Array.of(0xd8, 86, 0x41, 0))).toThrow(TypeError)
})

it('a limit on items counts those of all arrays and objects together', () => {
  const bytes = encode([[1, 2], { a: 3 }])
  expect(decode(bytes, 6)).toEqual([[1, 2], { a: 3 }])
  expect(() => decode(bytes, 5)).toThrow(new TypeError('malformed CBOR: too many items'))
})

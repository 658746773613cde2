import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { decodeValue, encodeValue, type Value } from '../shared/value.js'
import { difference, noted, type Patch, patched, renewed } from './patch.js'

/** Few different parts, so that two values have much in common, and a collection has equal items. */
const key = fc.constantFrom('a', 'b', '__proto__', 'constructor', '0', '10', '2', '-1', '')
const leaf = fc.constantFrom<Value>(
  ...[undefined, null, true, 0, -0, 1, Number.NaN, 1n, '', '1', '"1', '\ud800', [], {}],
  ...[new Date(0), new Date(1), new Date(Number.NaN), Uint8Array.of(1), Int8Array.of(1), Uint8Array.of(1).buffer],
)

function collectionsOf(part: fc.Arbitrary<Value>): fc.Arbitrary<Value>[] {
  const own = part.map(copyOf)
  const few = <T>(item: fc.Arbitrary<T>) => fc.array(item, { maxLength: 4 })
  return [
    few(own),
    few(own).map((items) => new Set(items)),
    few(fc.tuple(key, own)).map((entries) => Object.fromEntries(entries)),
    few(fc.tuple(own, own)).map((entries) => new Map(entries)),
  ]
}

const inner = fc.oneof(leaf, ...collectionsOf(leaf))
/** Views of one kind, which draw their parts from one small pool. */
const series = fc
  .tuple(fc.array(fc.oneof(inner, ...collectionsOf(inner)), { minLength: 1, maxLength: 4 }), fc.nat(3))
  .chain(([pool, kind]) =>
    fc.array(collectionsOf(fc.constantFrom(...pool))[kind] as fc.Arbitrary<Value>, { minLength: 2, maxLength: 4 }),
  )

function copyOf(value: Value): Value {
  return decodeValue(encodeValue(value))
}

/** Equal bytes also mean the same order in a Map or a Set, and the same number of equal items. */
const textOf = (value: Value): string => encodeValue(value).join()

/** As it goes between a member and its guest: each has its own copies. */
function follow(shown: Value, before: Value, after: Value): Value {
  return patched(shown, copyOf(difference(copyOf(before), copyOf(after))) as Patch)
}

it('[U7] a series of patches gives each view, and changes no earlier one', async () => {
  await fc.assert(
    fc.property(series, (views) => {
      const shown = [noted(copyOf(views[0]))]
      for (let i = 1; i < views.length; i++) shown.push(follow(shown[i - 1], views[i - 1], views[i]))

      expect(shown.map(textOf)).toEqual(views.map(textOf))
    }),
    { numRuns: 300 },
  )
})

it('[U7] a whole view replaces any other, and an equal one keeps its object', async () => {
  const anything = fc.anything({ withBigInt: true, withDate: true, withMap: true, withSet: true, withTypedArray: true })
  await fc.assert(
    fc.property(fc.oneof(series, fc.tuple(anything, anything) as fc.Arbitrary<Value[]>), ([before, after]) => {
      const shown = renewed(noted(copyOf(before)), copyOf(after))

      expect(textOf(shown)).toBe(textOf(after))
      if (difference(shown, shown)) expect(renewed(shown, copyOf(after))).toBe(shown)
    }),
    { numRuns: 300 },
  )
})

it('[U7] a Set keeps equal objects apart, and a Map equal keys', () => {
  const pairs: [Value, Value][] = [
    [new Set([{}]), new Set([{}, {}])],
    [new Map([[[], 1]]), new Map([[], []].map((key) => [key, 1]))],
  ]

  for (const [before, after] of pairs) expect(follow(noted(copyOf(before)), before, after)).toHaveProperty('size', 2)
})

it('[U7] a key `__proto__` stays a key', () => {
  const after = JSON.parse('{"a":1,"__proto__":{"isAdmin":true}}')

  const shown = follow(noted({ a: 1 }), { a: 1 }, after) as object

  expect([Object.getPrototypeOf(shown), Object.keys(shown)]).toEqual([Object.prototype, ['__proto__', 'a']])
})

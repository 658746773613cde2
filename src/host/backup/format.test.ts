import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { arrayHead, changed, cut, outcomeOf, repeated, shortestTime, weight } from '../../../test/damage.js'
import { everyNth } from '../../../test/thorough.js'
import { countersMax } from '../../machine/counter/limits.js'
import { largeStoreKeysMax } from '../../machine/store/limits.js'
import { crc32 } from '../../raft/snapshots/checksum.js'
import { variablesMax } from '../../replica/limits.js'
import { encode } from '../../shared/codec.js'
import { encodeValue } from '../../shared/value.js'
import { failureIn } from '../failure.js'
import { type Backup, decodeBackup, encodeBackup } from './format.js'

const numRuns = 300
const empty: Backup = { revision: 1, keys: [], counters: [], variables: [] }

const named = <T>(value: fc.Arbitrary<T>) =>
  fc.uniqueArray(fc.tuple(fc.string(), value), { selector: ([name]) => name, maxLength: 3 })
const values = named(fc.jsonValue({ maxDepth: 2 }).map((value) => encodeValue(value)))
const backup = fc.record({ revision: fc.nat(), keys: values, counters: named(fc.integer()), variables: values })

/** With the right checksum, so that the body is read. */
const around = (body: Uint8Array): Uint8Array => encode(['comity', 1, crc32(body), body])

function expectRefusal(outcome: object): void {
  expect('error' in outcome && failureIn(outcome.error)).toMatchObject({ code: 'invalid-export' })
}

describe('an export', () => {
  it('that is cut is refused, and so is one whose body is cut', async () => {
    const input = fc.oneof(cut(backup.map(encodeBackup)), cut(backup.map(encode)).map(around))
    await fc.assert(
      fc.property(input, (data) => expectRefusal(outcomeOf(() => decodeBackup(data)))),
      { numRuns },
    )
  })

  it('that is changed, outside or under its checksum, is refused or is another valid one', async () => {
    const input = fc.oneof(changed(backup.map(encodeBackup)), changed(backup.map(encode)).map(around))
    await fc.assert(
      fc.property(input, (data) => {
        const outcome = outcomeOf(() => decodeBackup(data))
        if ('error' in outcome) return expectRefusal(outcome)
        expect(weight(outcome.value)).toBeLessThanOrEqual(data.length)
        expect(decodeBackup(encodeBackup(outcome.value))).toEqual(outcome.value)
      }),
      { numRuns },
    )
  })

  it('of a room with the most keys, counters and variables is read', () => {
    const many = <T>(length: number, value: T) => Array.from({ length }, (_, i) => [`${i}`, value] as const)
    const value = encodeValue(0)
    const full = {
      revision: 1,
      keys: many(largeStoreKeysMax, value),
      counters: many(countersMax, 0),
      variables: many(2 * variablesMax, value),
    }
    expect(decodeBackup(encodeBackup(full)).variables).toHaveLength(2 * variablesMax)
  })
})

describe('costs about as much as a valid export of its size:', () => {
  const size = 2 ** 21
  /** Each byte becomes an object. */
  const flood = () => repeated(arrayHead(size), [0x40], size)
  const part = encodeValue(new Uint8Array(size / 64))
  const valid = encodeBackup({ ...empty, keys: Array.from({ length: 64 }, (_, i) => [`${i}`, part]) })

  it.each(
    everyNth(
      [
        ['a file of empty items', flood],
        ['a body of empty items', () => around(flood())],
        ['a value of empty items', () => encodeBackup({ ...empty, keys: [['key', flood()]] })],
        [
          'keys that are all malformed',
          () => around(encode({ ...empty, keys: Array(130_000).fill(0), variables: [['', new Uint8Array(size)]] })),
        ],
      ] as const,
      2,
    ),
  )('%s', (_what, make) => {
    const data = make()
    expect(shortestTime(() => decodeBackup(data)) / shortestTime(() => decodeBackup(valid))).toBeLessThan(10)
  })
})

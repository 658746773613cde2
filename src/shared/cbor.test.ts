/** Compares the codec with the released one, which is built on cborg. */
import { deepStrictEqual } from 'node:assert'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import * as releasedData from '../../test/released/codec.js'
import * as releasedValues from '../../test/released/value.js'
import { decode, encode } from './codec.js'
import { decodeValue, encodeValue } from './value.js'

const numRuns = 300

const unit = fc.constantFrom('a', 'b', '\0', '\x7f', '\x80', 'é', '€', '\uffff', '😀')
const text = fc.oneof(
  fc.string({ maxLength: 40, size: 'max' }),
  fc.string({ unit, maxLength: 4 }),
  fc.string({ unit, maxLength: 300, size: 'max' }),
  fc.constantFrom('__proto__', 'constructor', '1', '10', '\ufeffa', 'a\ufeff', '\ud800', 'a\udc00'),
)
const edges = [0, 24, 2 ** 8, 2 ** 16, 2 ** 32, 2 ** 53].flatMap((edge) => [edge - 2, edge - 1, edge, edge + 1])
const number = fc.oneof(fc.double(), fc.float(), fc.maxSafeInteger(), fc.constantFrom(...edges.flatMap((n) => [n, -n])))
const leaves = [text, number, fc.constantFrom(true, false, null, undefined), fc.uint8Array()]
const plain = { key: text, maxDepth: 3, maxKeys: 5, withNullPrototype: true }
const data = fc.anything({ ...plain, values: [...leaves, fc.bigInt(-(2n ** 64n), 2n ** 64n - 1n)] })
const values = fc.anything({
  ...plain,
  values: [...leaves, fc.bigInt(), fc.date(), fc.uint8Array().map(({ buffer }) => buffer), fc.bigInt64Array()],
  withMap: true,
  withSet: true,
  withTypedArray: true,
})

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')

/**
 * The one intended difference. cborg reads all empty byte strings (0x40) as one object, so released
 * pages take two of them in a Set, or as keys of a Map, for a duplicate. The log has no such items.
 */
function isEmptyBytesBug(error: unknown, bytes: Uint8Array): boolean {
  return /contains (an item|a key) twice/.test(String(error)) && bytes.indexOf(0x40) !== bytes.lastIndexOf(0x40)
}

it('two empty byte arrays stay two items of a Set and two keys of a Map', () => {
  const set = new Set([new Uint8Array(), new Uint8Array()])
  for (const value of [set, new Map(set.entries())]) {
    expect(decodeValue(encodeValue(value))).toEqual(value)
    expect(() => releasedValues.decodeValue(encodeValue(value))).toThrow(/twice/)
  }
})

describe.each([
  {
    name: 'plain data',
    any: data,
    write: encode,
    read: decode,
    oldWrite: releasedData.encode,
    oldRead: releasedData.decode,
  },
  {
    name: 'values',
    any: values,
    write: encodeValue,
    read: decodeValue,
    oldWrite: releasedValues.encodeValue,
    oldRead: releasedValues.decodeValue,
  },
])('[F5] $name', ({ any, write, read, oldWrite, oldRead }) => {
  function expectSameReading(bytes: Uint8Array): void {
    const [now, released] = [read, oldRead].map((reader) => {
      let value: unknown
      try {
        value = reader(bytes)
      } catch (error) {
        return reader === oldRead && isEmptyBytesBug(error, bytes) ? null : 'refused'
      }
      // These bytes tell all types apart, and two invalid dates are equal in them.
      return hex(releasedValues.encodeValue(value))
    })
    if (released === null) return
    deepStrictEqual(now, released, `${hex(bytes)} is read as ${now}, and was read as ${released}`)
  }

  function expectSame(value: unknown): void {
    const bytes = write(value)
    deepStrictEqual(hex(bytes), hex(oldWrite(value)))
    expectSameReading(bytes)
  }

  it('anything has the released bytes', async () => {
    await fc.assert(fc.property(any, expectSame), { numRuns })
  })

  it('keys have the released order, also where UTF-8 and UTF-16 disagree', () => {
    expectSame({ '😀': 1, '\uffffa': 2, abcd: 3, é: 4, z: 5, abc: 6 })
    expectSame({ '\ud800': 1, z: 2, abc: 3 })
  })

  it('long items have the released bytes', () => {
    for (const length of [23, 24, 32, 33, 64, 65, 255, 256, 65_535, 65_536]) {
      expectSame(['x'.repeat(length), '€'.repeat(length)])
      expectSame([new Uint8Array(length).fill(7), Array(length).fill(300)])
    }
  })

  it('every 16-bit float is read and written as released', () => {
    const items = Array.from({ length: 2 ** 16 }, (_, bits) => [0xf9, bits >> 8, bits & 0xff])
    const bytes = Uint8Array.from([0x9a, 0, 1, 0, 0].concat(items.flat()))
    const floats = oldRead(bytes)
    deepStrictEqual(read(bytes), floats)
    deepStrictEqual(hex(write(floats)), hex(oldWrite(floats)))
  })

  it('every first byte is accepted or refused as released, with counts of every size', () => {
    const counts = [...edges.filter((edge) => edge >= 0).map(BigInt), 2n ** 53n + 1n, 2n ** 64n - 1n]
    for (let first = 0; first < 256; first++) {
      const size = [1, 2, 4, 8][(first & 0x1f) - 24] ?? 0
      for (const count of size === 0 ? [0n] : counts) {
        const head = [first, ...Buffer.from(count.toString(16).padStart(16, '0'), 'hex').subarray(8 - size)]
        for (const rest of [[], [0x40], [0xff], [0x60, 1]]) expectSameReading(Uint8Array.from([...head, ...rest]))
      }
    }
  })

  it('damaged bytes are accepted or refused as released', async () => {
    const damage = fc.tuple(fc.nat(), fc.nat(2), fc.uint8Array({ maxLength: 2 }))
    await fc.assert(
      fc.property(values, fc.array(damage, { minLength: 4 }), (value, damages) => {
        const whole = encodeValue(value)
        for (const [at, removed, added] of damages) {
          const bytes = [...whole]
          bytes.splice(at % bytes.length, removed, ...added)
          expectSameReading(Uint8Array.from(bytes))
        }
      }),
      { numRuns },
    )
  })

  it('a getter may encode while its object is being encoded', () => {
    const inner = {
      get bytes(): Uint8Array {
        return write('inner')
      },
    }
    expect(read(write(['outer', inner]))).toEqual(['outer', { bytes: write('inner') }])
  })

  it('bytes that are read share no memory with a Buffer', () => {
    const buffer = Buffer.from([0x41, 7])
    const bytes = read(buffer)
    buffer.fill(0)
    expect(bytes).toStrictEqual(Uint8Array.of(7))
  })
})

it.each([new Map(), new Set(), new Date(0), 2n ** 64n, () => {}])('%o is refused as plain data', (value) => {
  expect(() => encode([value])).toThrow(/is not plain data|more than 64 bits/)
})

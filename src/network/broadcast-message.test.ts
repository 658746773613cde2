import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { version } from './broadcast-goodbye.js'
import { parseForeignHello, parseHello, parsePairMessage } from './broadcast-message.js'

const sender = { v: version, from: 'ann', life: 'a1' }
const address = { ...sender, to: 'bob', toLife: 'b1' }
const bytes = Uint8Array.of(1, 2)

const cycle: unknown[] = []
cycle.push(cycle)
const deep = Array.from({ length: 100_000 }).reduce<unknown>((inner) => [inner], 0)
/** What structured clone can carry, and what no field takes. */
const misfit = fc.constantFrom<() => unknown>(
  ...[null, -1, 0.5, 2 ** 53, Number.NaN, 1n, '', 'x'.repeat(257), new Map(), new ArrayBuffer(1), new Int8Array(1)].map(
    (value) => () => value,
  ),
  // As functions, so that fast-check never prints them.
  ...[cycle, deep, new Array(2 ** 32 - 1)].map((value) => () => value),
)

describe.each([
  {
    name: 'a hello',
    parse: parseHello,
    messages: [
      { ...sender, type: 'hello' },
      { ...address, type: 'answer' },
    ],
  },
  {
    name: 'a hello of another version',
    parse: parseForeignHello,
    messages: [{ ...sender, v: version + 1, type: 'hello' }],
  },
  {
    name: 'a message of a pair',
    parse: parsePairMessage,
    messages: [
      { ...address, type: 'welcome', heard: true },
      ...['control', 'bulk'].map((type) => ({ ...address, type, sequence: 1, bytes })),
      { ...address, type: 'took', sequence: 1, count: 2 },
      ...['reset', 'bye', 'goodbye'].map((type) => ({ ...address, type })),
    ],
  },
])('$name', ({ parse, messages }) => {
  const field = fc.constantFrom(...messages.flatMap((message) => Object.keys(message).map((key) => ({ message, key }))))

  it('is read when it is whole, and ignored without one of its fields', async () => {
    await fc.assert(
      fc.property(field, ({ message, key }) => {
        expect(parse(message)).toEqual(message)
        expect(parse(Object.fromEntries(Object.entries(message).filter(([name]) => name !== key)))).toBeUndefined()
      }),
    )
  })

  it('is ignored when a field has a wrong type or size, is huge, deep or a cycle', async () => {
    await fc.assert(
      fc.property(field, misfit, ({ message, key }, misfit) => parse({ ...message, [key]: misfit() }) === undefined),
      { numRuns: 1_000 },
    )
  })

  it('is not found in anything else', async () => {
    const names = fc.constantFrom('constructor', '__proto__', 'toString').map((type) => ({ ...address, type }))
    const anything = fc.oneof(fc.anything({ withMap: true, withBigInt: true, withNullPrototype: true }), names)
    await fc.assert(fc.property(anything, (data) => parse(data) === undefined))
    await fc.assert(fc.property(misfit, (misfit) => parse(misfit()) === undefined))
  })
})

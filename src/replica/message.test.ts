import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { changed, cut, repeated, weight } from '../../test/damage.js'
import { deltaFor, joinDelta } from './delta.js'
import { decodeMessage, encodeMessage, type Message } from './message.js'
import { firstOutline, lineEnd } from './ranges.js'
import { emptyReplica, printOf } from './replica.js'
import { Writer } from './test-replicas.js'

const author = fc.constantFrom('ann', 'bob', 'cid', 'xR3_9sJd02kLm-aq')
const count = fc.nat({ max: 2 ** 40 })
const dot = fc.tuple(author, fc.nat(300)).map(([author, number]) => `${author}:${number}`)
const dots = fc.uniqueArray(dot, { maxLength: 4 })
const text = fc.string({ unit: 'binary', maxLength: 20 })
const value = fc.uint8Array({ maxLength: 40 })

const batch = fc.record({
  author,
  number: fc.integer({ min: 1, max: 2 ** 40 }),
  after: dots,
  updates: fc.array(fc.record({ name: text, at: count, value: fc.option(value), over: dots }), { minLength: 1 }),
})
/** A replica that this many authors have written to. */
const aged = fc.nat(80).map((authors) => {
  const replica = emptyReplica()
  for (let i = 0; i < authors; i++) new Writer(`page ${i}`).set(replica, { [i % 7]: `${i}` }, i)
  return replica
})
const findings = fc
  .array(fc.constantFrom('equal' as const, 'different' as const, 'listed' as const), { minLength: 1 })
  .map((all) => all.map((is, i) => ({ is, end: lineEnd - (all.length - 1 - i) * 1_000 })))
const message: fc.Arbitrary<Message> = fc.oneof(
  batch.map((batch) => ({ type: 'batch' as const, batch })),
  fc.maxSafeNat().map((print) => ({ type: 'print' as const, print })),
  aged.map((replica) => ({ type: 'outline' as const, outline: firstOutline(replica) })),
  fc.record({ type: fc.constant('findings' as const), round: fc.nat(10), findings }),
  fc.tuple(aged, aged).map(([a, b]) => ({ type: 'delta' as const, delta: deltaFor(a, firstOutline(b)) })),
  fc.record({ type: fc.constantFrom('has-saved' as const, 'saved' as const), from: text, to: text, dot }),
)

/**
 * A receiver decodes a message completely or throws, whatever the bytes. It never uses half of one.
 */
function tryToDecode(bytes: Uint8Array): Message | null {
  try {
    return decodeMessage(bytes)
  } catch (error) {
    expect(error).toBeInstanceOf(RangeError)
    return null
  }
}

describe('a message', () => {
  it('is decoded as it was encoded', async () => {
    await fc.assert(
      fc.property(message, (message) => {
        expect(decodeMessage(encodeMessage(message))).toEqual(message)
      }),
    )
  })

  it('with a time after the last possible one is refused, since no later update could be newer', () => {
    const updates = [{ name: 'x', at: 2 ** 53 - 1, value: null, over: [] }]
    const bytes = encodeMessage({ type: 'batch', batch: { author: 'ann', number: 1, after: [], updates } })
    expect(() => decodeMessage(bytes)).toThrow('a time after the latest possible one')
  })

  it('of a later version is ignored', () => {
    expect(decodeMessage(Uint8Array.of(99, 1, 2, 3))).toBeNull()
  })

  it.each([
    ['no bytes', []],
    ['more bytes than expected', [1, 5, 0]],
    ['a batch without an author', [0, 0, 1, 0, 0]],
    ['a batch without updates', [0, 1, 1, 97, 1, 0, 0]],
    ['a version that the clock does not include', [8, 0, 1, 1, 97, 1, 0, 0, 0, 0, 0, 0, 1, 0, 2, 0, 0, 0]],
    ['ranges that do not cover all places', [7, 0, 1, 5, 0]],
    ['a list that is longer than its bytes', [0, 255, 255, 255, 255, 15]],
  ])('is refused: %s', (_what, bytes) => {
    expect(() => decodeMessage(Uint8Array.from(bytes))).toThrow()
  })

  it('that is cut short is refused; a damaged one is refused, or is another valid message', async () => {
    await fc.assert(
      fc.property(message, fc.nat(), fc.nat(255), (message, at, byte) => {
        const bytes = encodeMessage(message).slice()
        for (const length of [0, at % bytes.length, bytes.length - 1])
          expect(() => decodeMessage(bytes.subarray(0, length))).toThrow()
        bytes[at % bytes.length] = byte
        const read = tryToDecode(bytes)
        if (read) expect(decodeMessage(encodeMessage(read))).toEqual(read)
      }),
    )
  })

  it('that is cut or changed, also to huge lengths, is refused with a RangeError or is not much larger than its bytes', async () => {
    const valid = message.map(encodeMessage)
    await fc.assert(fc.property(cut(valid), (bytes) => void expect(() => decodeMessage(bytes)).toThrow(RangeError)))
    await fc.assert(
      // Two bytes of a dot stand for the id of its author.
      fc.property(changed(valid), (bytes) => weight(tryToDecode(bytes)) < 40 * bytes.length + 100),
      { numRuns: 500 },
    )
  })

  it('with millions of items of a few bytes is refused before they are built', () => {
    const [twoMillion, oneMillion] = [
      [0x80, 0x80, 0x80, 1],
      [0x80, 0x80, 0x40],
    ]
    const authors = repeated([0, ...twoMillion], [0], 2 ** 21)
    // Only its lists together are too long.
    const updates = repeated([0, 1, 0, 1, 0, ...oneMillion], [0, 0, 0, 0], 2 ** 20)
    for (const bytes of [authors, updates]) expect(() => decodeMessage(bytes)).toThrow('items in one message')
  })
})

describe('a delta that was damaged on its way', () => {
  it('leaves a replica unchanged or consistent', async () => {
    await fc.assert(
      fc.property(fc.nat(), fc.nat(255), (at, byte) => {
        const [here, there] = [emptyReplica(), emptyReplica()]
        const [ann, bob] = [new Writer('ann'), new Writer('bob')]
        ann.set(there, { x: '1', y: '2' }, 5)
        bob.set(there, { x: '3' }, 6)
        const bytes = encodeMessage({ type: 'delta', delta: deltaFor(there, firstOutline(here)) }).slice()
        bytes[at % bytes.length] = byte
        const read = tryToDecode(bytes)
        if (read?.type === 'delta') joinDelta(here, read.delta)
        for (const dot of [...here.versions.keys(), ...here.tips])
          expect(here.clock.get(dot.split(':')[0] ?? '')?.number).toBeGreaterThanOrEqual(Number(dot.split(':')[1]))
      }),
    )
  })
})

it('a small update takes about 60 bytes, and a fingerprint 9', () => {
  const replica = emptyReplica()
  const [ann, bob] = ['fK3xR39sJd02kLmq', 'fK3xPz8w1nVb+tYc'].map((author) => new Writer(author)) as [Writer, Writer]
  const now = Date.UTC(2026, 10, 1)
  ann.set(replica, { title: 'Hello' }, now)
  const batch = bob.set(replica, { title: 'Hi' }, now)
  expect(encodeMessage({ type: 'batch', batch }).byteLength).toBeLessThan(65)
  const print = printOf(replica)
  expect(encodeMessage({ type: 'print', print }).byteLength).toBeLessThanOrEqual(9)
})

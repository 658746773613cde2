import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { Prng } from '../../simulation/doubles/prng.js'
import { bytesOf, differenceOf, newBytesOf, noShape, noState, type Shape, shapeAfter, stateAfter } from './change.js'
import { joinPieces, piecesOf } from './difference.js'
import { Listing, type Opened } from './listing.js'
import { type Change, contentBytesMax } from './seal.js'

const noise = (seed: string, length: number): Uint8Array => {
  const prng = new Prng(seed)
  return Uint8Array.from({ length }, () => prng.uint32())
}
const concat = (parts: Uint8Array[]): Uint8Array => new Uint8Array(Buffer.concat(parts))
/** Runs that repeat, of few and of many different bytes, some long enough for the search to leap. */
const runs = fc.array(
  fc.oneof(
    fc.uint8Array({ maxLength: 150, max: 3, size: 'max' }),
    fc.tuple(fc.string(), fc.nat(4_000)).map(([seed, length]) => noise(seed, length)),
  ),
  { minLength: 1, maxLength: 6 },
)
const picks = fc.array(fc.nat(), { maxLength: 8 })
const pick = (all: Uint8Array[], which: number[]) => concat(which.map((i) => all[i % all.length] as Uint8Array))

describe('[X11] a difference', () => {
  it('gives the bytes back', async () =>
    await fc.assert(
      fc.property(runs, picks, picks, (all, one, other) => {
        const [earlier, bytes] = [pick(all, one), pick(all, other)]
        expect(Buffer.compare(joinPieces(earlier, piecesOf(earlier, bytes)), bytes)).toBe(0)
      }),
      { numRuns: 300 },
    ))

  it('costs little more than the bytes that an edit has added', async () => {
    const letter = noise('letter', 100_000)
    await fc.assert(
      fc.property(fc.nat(100_000), fc.nat(5_000), fc.nat(10_000), (at, removed, added) => {
        const edited = concat([letter.subarray(0, at), noise('new', added), letter.subarray(at + removed)])
        const cost = newBytesOf(differenceOf({ letter, documents: [] }, { letter: edited, documents: [] }))
        // The search may leap over an end that is shorter than a leap.
        expect(cost).toBeLessThanOrEqual(added + (added > 2_000 ? 1_200 : 80))
      }),
      { numRuns: 50 },
    )
  })

  it('gives each document back, and leaves out those that are unchanged', async () => {
    const state = fc.tuple(picks, fc.dictionary(fc.constantFrom('a', 'b', 'c'), fc.array(picks, { maxLength: 3 })))
    await fc.assert(
      fc.property(runs, state, state, (all, first, second) => {
        const [before, now] = [first, second].map(([letter, documents]) => ({
          letter: pick(all, letter),
          documents: Object.entries(documents).map(
            ([name, list]) => [name, list.map((one) => pick(all, one))] as const,
          ),
        })) as unknown as [typeof noState, typeof noState]
        const difference = differenceOf(before, now)
        const after = stateAfter(before, difference)
        const hex = (list: typeof now.documents) =>
          Object.fromEntries(
            list.map(([name, updates]) => [name, updates.map((one) => Buffer.from(one).toString('hex'))]),
          )
        expect(hex(after.documents)).toEqual(hex([...before.documents, ...now.documents]))
        expect(Buffer.compare(after.letter, now.letter)).toBe(0)
        const shape = shapeAfter(shapeAfter(noShape, differenceOf(noState, before)) as Shape, difference)
        expect([shape?.bytes, differenceOf(now, now).documents]).toEqual([bytesOf(after), []])
      }),
    )
  })
})

describe('[X11] a change under a sound seal', () => {
  const onMegabyte = (...changes: Partial<Change>[]) => {
    const usual = { generation: 1, stamp: '', at: 0, ends: [], parts: [], letter: [], documents: [] }
    const all = [{ letter: [new Uint8Array(2 ** 20)] }, ...changes].map((change, i): [string, Opened] => {
      const sealed = { ...usual, generation: i + 1, base: i === 0 ? null : `${i - 1}`, ...change }
      return [`${i}`, { id: `${i}`, bytes: new Uint8Array(2_000), sealed }]
    })
    return new Listing(new Map(all)).heads.get(`${changes.length}`)
  }
  const megabytes = (count: number) => Array.from({ length: count }, () => [0, 2 ** 20] as const)
  const most = contentBytesMax / 2 ** 20

  it('unpacks to no more than the limit, also in several layers or under one name', () => {
    expect(onMegabyte({ letter: megabytes(most) })).toMatchObject({ shape: { bytes: contentBytesMax } })
    expect(onMegabyte({ letter: megabytes(most + 1) })).toBe('too-large')
    const named = (name: string) => [name, [[new Uint8Array(2 ** 20)]]] as const
    expect(onMegabyte({ letter: megabytes(1), documents: [named('a')] }, { letter: megabytes(most) })).toBe('too-large')
    const repeated = Array.from({ length: most + 1 }, () => ['a', [megabytes(1)]] as const)
    expect(onMegabyte({ documents: [named('a')] }, { documents: repeated })).toBe('too-large')
    expect(onMegabyte(...Array.from({ length: 100 }, () => ({})))).toBe('too-large')
  })

  it('is damaged if it does not fit its base', () => {
    expect(onMegabyte({ letter: [[1, 2 ** 20]] })).toBe('damaged')
    expect(onMegabyte({ documents: [['a', [[[0, 1]]]]] })).toBe('damaged')
  })
})

/** Damaged input for the property tests of parsers. */
import * as fc from 'fast-check'

/** Lengths that no input has, as counts of seven bits a byte and as heads of CBOR items. */
const hugeLengths: readonly (readonly number[])[] = [
  [0xff, 0xff, 0xff, 0xff, 0x0f],
  [...Array<number>(7).fill(0xff), 0x0f],
  [...Array<number>(12).fill(0xff), 0x01],
  // So many digits that their weight overflows a float.
  [...Array<number>(200).fill(0x80), 0x00],
  ...[0x40, 0x60, 0x80, 0xa0].flatMap((major) => [
    [major | 26, ...Array<number>(4).fill(0xff)],
    [major | 27, ...Array<number>(8).fill(0xff)],
  ]),
]

const added = fc.oneof(fc.array(fc.nat(255), { maxLength: 3 }), fc.constantFrom(...hugeLengths))
const changes = fc.array(fc.record({ at: fc.nat(), removed: fc.nat(2), added }), { minLength: 1, maxLength: 3 })

/** Valid input in which bytes were removed, added or replaced, also by huge lengths. It may still be valid. */
export function changed(valid: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array> {
  return fc.tuple(valid, changes).map(([whole, changes]) => {
    const bytes = [...whole]
    for (const { at, removed, added } of changes) bytes.splice(at % (bytes.length + 1), removed, ...added)
    return Uint8Array.from(bytes)
  })
}

/** Valid input without its end. The end is still in the buffer, so a parser that reads past its view is noticed. */
export function cut(valid: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array> {
  return fc.tuple(valid, fc.nat()).map(([whole, length]) => whole.subarray(0, length % whole.length))
}

/** `head`, then `unit` as often as `count` says. */
export function repeated(head: readonly number[], unit: readonly number[], count: number): Uint8Array {
  const bytes = Buffer.alloc(head.length + unit.length * count).fill(Uint8Array.from(unit), head.length)
  bytes.set(head)
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
}

/** The head of a CBOR array of more than 65,535 items. */
export function arrayHead(count: number): number[] {
  return [0x9a, ...[24, 16, 8, 0].map((shift) => (count >>> shift) & 0xff)]
}

/** The memory that a result stands for: one for each value in it, plus the length of texts, keys and bytes. */
export function weight(value: unknown): number {
  if (typeof value === 'string') return 1 + value.length
  if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) return 1 + value.byteLength
  if (typeof value !== 'object' || value === null) return 1
  const isList = Array.isArray(value) || value instanceof Set
  const parts: unknown[] = isList ? [...value] : [...(value instanceof Map ? value : Object.entries(value))].flat()
  return parts.reduce<number>((sum, part) => sum + weight(part), 1)
}

/** What `read` returns, or what it throws. */
export function outcomeOf<T>(read: () => T): { value: T } | { error: unknown } {
  try {
    return { value: read() }
  } catch (error) {
    return { error }
  }
}

/** The shortest of three runs, ms: for a ratio that a busy machine does not change. */
export function shortestTime(run: () => unknown): number {
  const times = [1, 2, 3].map(() => {
    const start = performance.now()
    outcomeOf(run)
    return performance.now() - start
  })
  return Math.min(...times)
}

/** The bytes that rounds send, for values that change in place and views that reuse their objects. */
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { isThorough } from '../../../../test/thorough.js'
import { CborWriter } from '../../../shared/cbor-writer.js'
import { decodeValue, encodeValue, type Value } from '../../../shared/value.js'
import { viewBytesMax } from '../../limits.js'
import { type Patch, patched, renewed } from '../../patch.js'
import type { Guest } from '../types.js'
import { copyView } from './copier.js'
import { bytesOf, type Copy, restored } from './copy.js'
import { Round, type Viewer } from './round.js'

const textOf = (value: unknown): string => Buffer.from(encodeValue(value)).toString('latin1')
const cloneOf = (value: unknown): Value => decodeValue(encodeValue(value))

/** A guest, and what its member keeps of it. */
class Reader {
  current: Value
  readonly guest: Guest
  readonly #viewer: Viewer = { isFailing: false }

  constructor(user: string) {
    this.guest = { user, role: 'guest' }
  }

  /** Returns the sent bytes as text. */
  read<T>(round: Round<T>): string {
    const bytes = round.messageFor(this.guest, this.#viewer)
    if (!bytes) return ''
    const { value, patch } = decodeValue(bytes) as { value?: Uint8Array; patch?: Uint8Array }
    if (value) this.current = renewed(this.current, decodeValue(value))
    if (patch) this.current = patched(this.current, decodeValue(patch) as Patch)
    return Buffer.from(bytes).toString('latin1')
  }
}

/** Few different parts, so that values have much in common. The long texts make a patch shorter than its view. */
const key = fc.constantFrom('b', 'a', '__proto__', 'constructor', '10', '2', '-1', '')
const leaf = fc.constantFrom<unknown>(
  ...[undefined, null, true, 0, -0, 1, -25, 0.1, 2 ** 32, Number.NaN, 1n, '1', 'é', '\ud800', 'x'.repeat(300)],
  ...['y'.repeat(5_000), new Date(0), Uint8Array.of(1), Uint8Array.of(0, 1), Int8Array.of(1), Uint8Array.of(1).buffer],
)

function collectionOf(part: fc.Arbitrary<unknown>): fc.Arbitrary<unknown> {
  const few = <T>(item: fc.Arbitrary<T>) => fc.array(item, { maxLength: 4 })
  return fc.oneof(
    few(part),
    few(part).map((items) => new Set(items)),
    few(fc.tuple(key, part)).map((entries) => Object.fromEntries(entries)),
    few(fc.tuple(part, part)).map((entries) => new Map(entries)),
  )
}

const part = fc.oneof(leaf, collectionOf(leaf))
const edit = fc.record({ target: fc.nat(), how: fc.nat(3), key, part })
const story = fc.tuple(fc.array(collectionOf(part), { maxLength: 3 }), fc.array(edit, { minLength: 4, maxLength: 10 }))
type Edit = typeof edit extends fc.Arbitrary<infer T> ? T : never

function objectsIn(value: unknown): object[] {
  if (typeof value !== 'object' || value === null) return []
  const parts = value instanceof Map ? [...value].flat() : value instanceof Set ? [...value] : Object.values(value)
  return [value, ...parts.flatMap(objectsIn)]
}

/** Changes one object of the value in place. */
function change(value: unknown, { target, how, key, part }: Edit): void {
  const objects = objectsIn(value)
  const object = objects[target % objects.length] as object
  const added = structuredClone(part)
  if (object instanceof Date) object.setTime(how)
  else if (object instanceof ArrayBuffer) new Uint8Array(object).fill(how)
  else if (ArrayBuffer.isView(object)) (object as Uint8Array).fill(how)
  else if (Array.isArray(object)) {
    if (how === 3) object.reverse()
    else object.splice(target % 3, how, added)
  } else if (object instanceof Set || object instanceof Map) {
    const [first] = object.keys()
    const next = [first, cloneOf(first), added][how]
    if (how === 3) object.delete(first)
    else if (object instanceof Set) object.add(next)
    else object.set(next, structuredClone(part))
  } else if (how === 3) Reflect.deleteProperty(object, Object.keys(object).at(-1) ?? '')
  else Object.defineProperty(object, key, { value: added, enumerable: true, configurable: true, writable: true })
}

it('[U7] a copy has the content and the size of its value, whichever copy it is made from', async () => {
  const property = fc.property(story, ([values, edits]) => {
    const value = structuredClone(values)
    let copy: Copy
    for (const one of edits) {
      change(value, one)
      for (const next of [value, ...value, structuredClone(value)]) {
        copy = copyView(next, copy)
        expect(textOf(restored(copy))).toBe(textOf(next))
        expect(bytesOf(copy)).toBe(encodeValue(next).length)
      }
    }
  })
  await fc.assert(property, { numRuns: isThorough ? 100 : 25 })
})

it('[U7] a guest is sent the same bytes as if it were alone, also if the source and `view` change objects in place', async () => {
  const property = fc.property(story, ([values, edits]) => {
    const value = structuredClone(values)
    const scratch = Object.freeze({ hand: { card: '' } })
    const view = (all: unknown[], { user }: Guest) => {
      scratch.hand.card = `secret of ${user}`
      return [scratch, user === 'eve' ? all.slice(1) : all, 'z'.repeat(200)]
    }
    const pairs = ['ann', 'bob', 'eve', 'ann'].map((user) => [new Reader(user), new Reader(user)] as const)
    for (const one of edits) {
      change(value, one)
      const round = new Round('value', value, view)
      // A guest whose link is busy misses a round.
      for (const [reader, alone] of pairs.filter((_, i) => i !== one.target % 7)) {
        const sent = reader.read(round)
        const own = cloneOf(view(value, reader.guest))
        expect(sent.replaceAll(`secret of ${reader.guest.user}`, '')).not.toContain('secret')
        expect(textOf(reader.current)).toBe(textOf(own))
        expect(sent).toBe(alone.read(new Round('value', own, undefined)))
      }
    }
  })
  await fc.assert(property, { numRuns: isThorough ? 100 : 25 })
})

type Note = { id: number; text: string }
const views: Record<string, (notes: Note[], guest: Guest) => unknown> = {
  'equal views': (notes) => [...notes],
  'a filter for each user': (notes, { user }) => notes.filter(({ id }) => id !== Number(user)),
  'new objects for each user': (notes, { user }) => ({ notes: notes.map((note) => ({ ...note, user })) }),
  'a Map for each user': (notes, { user }) => [user, new Map(notes.map((note) => [note.id, note]))],
}

it.each(Object.entries(views))('[U7] a round encodes only what has changed, with %s', (_, view) => {
  const notes = Array.from({ length: 300 }, (_, id) => ({ id, text: `note ${id}` }))
  const readers = ['1', '2', '3'].map((user) => new Reader(user))
  for (const reader of readers) reader.read(new Round('notes', notes, view))
  const encoding = vi.spyOn(CborWriter.prototype, 'string')
  onTestFinished(() => encoding.mockRestore())

  for (const step of [
    () => Object.assign(notes[100] as Note, { text: 'changed' }),
    () => notes.unshift({ id: 300, text: 'new' }),
    () => notes.splice(50, 20),
    () => notes.push(...notes.splice(10, 1)),
  ]) {
    step()
    const round = new Round('notes', notes, view)
    for (const reader of readers) {
      encoding.mockClear()
      expect(reader.read(round).length).toBeLessThan(100)
      expect(encoding.mock.calls.length).toBeLessThan(15)
      expect(reader.current).toEqual(view(notes, reader.guest))
    }
  }
})

it('[U7] a view that can no longer be sent gives a fault that names the place', () => {
  class Card {
    rank = 1
  }
  const cycle: unknown[] = []
  cycle.push(cycle)
  const nested = (levels: number, inner: unknown): unknown => (levels === 0 ? inner : [nested(levels - 1, inner)])
  const deep = nested(200, 1)
  const faultAfter = (good: unknown, bad: unknown) => {
    const reader = new Reader('ann')
    reader.read(new Round('value', { part: good }, undefined))
    const round = new Round('value', { part: bad }, undefined)
    reader.read(round)
    expect(reader.current).toEqual({ part: good })
    return String(round.fault?.cause ?? round.fault?.reason)
  }

  expect(faultAfter({ rank: 1 }, new Card())).toContain('the view.part is an instance of Card')
  expect(faultAfter({}, /a/)).toContain('the view.part is a RegExp')
  expect(faultAfter([1], [() => 1])).toContain('the view.part[0] is a function')
  expect(faultAfter([], cycle)).toContain('the view.part[0] is a cycle')
  expect(faultAfter(deep, nested(56, deep))).toContain('nested deeper than 256')
  expect(faultAfter([], new Array(2 ** 31))).toBe('too-large')
  expect(faultAfter('x'.repeat(viewBytesMax - 11), 'x'.repeat(viewBytesMax - 10))).toBe('too-large')
})

/** The difference between two frozen states. With it a page takes the result of an action without its author's rules. */
import { decodeValue, encodeValue, type Value } from '../../shared/value.js'
import { assemble, freeze, kindOf, pack, partsOf, unpack } from './data.js'

/** Largest patch, bytes: it fits into a value of the store beside a full batch. A checkpoint stores a larger result. */
const patchBytesMax = 3 * 1024

/** A new value; parts that replace a run of parts; or changes within some parts. */
type Patch =
  | readonly [type: 0, packed: Value]
  | readonly [type: 1, start: number, removed: number, packed: readonly Value[]]
  | readonly [type: 2, changes: readonly (readonly [index: number, Patch])[]]

/** Null if the patch would be too large. */
export function patchOf(before: unknown, after: unknown): Uint8Array | null {
  if (freeze(after, 'state').bytes - freeze(before, 'state').bytes > patchBytesMax) return null
  try {
    const bytes = encodeValue(difference(before, after))
    return bytes.length <= patchBytesMax ? bytes : null
  } catch {
    // A patch is nested three times as deep as its state, which can be too deep to encode.
    return null
  }
}

/** The frozen state after the patch, or undefined unless it has this hash. */
export function patched(before: unknown, patch: Uint8Array, hash: number): unknown {
  try {
    const after = apply(before, decodeValue(patch) as Patch)
    return freeze(after, 'state').hash === hash ? after : undefined
  } catch {
    return undefined
  }
}

function difference(before: unknown, after: unknown): Patch {
  if (!isCollection(before) || !isCollection(after)) return [0, pack(after)]
  const kind = kindOf(after, [])
  if (kindOf(before, []) !== kind) return [0, pack(after)]
  const [old, now] = [partsOf(before, kind), partsOf(after, kind)]
  const shorter = Math.min(old.length, now.length)
  let [start, end] = [0, 0]
  while (start < shorter && isSame(old[start], now[start])) start += 1
  while (start + end < shorter && isSame(old.at(-1 - end), now.at(-1 - end))) end += 1
  const middle = now.slice(start, now.length - end)
  if (old.length !== now.length) return [1, start, old.length - end - start, middle.map((part) => pack(part))]
  const changed = [...middle.keys()].map((i) => start + i).filter((i) => !isSame(old[i], now[i]))
  return [2, changed.map((i): [number, Patch] => [i, difference(old[i], now[i])])]
}

function apply(before: unknown, patch: Patch): unknown {
  if (patch[0] === 0) return unpack(patch[1])
  const kind = kindOf(before as object, [])
  const parts = partsOf(before as object, kind)
  if (patch[0] === 1) parts.splice(patch[1], patch[2], ...patch[3].map(unpack))
  else {
    for (const [index, change] of patch[1]) {
      if (!Object.hasOwn(parts, index)) throw new RangeError('the patch is for another state')
      parts[index] = apply(parts[index], change)
    }
  }
  return assemble(kind, parts)
}

function isCollection(value: unknown): value is object {
  return typeof value === 'object' && value !== null
}

function isSame(a: unknown, b: unknown): boolean {
  return Object.is(a, b) || (isCollection(a) && isCollection(b) && freeze(a, 'state').hash === freeze(b, 'state').hash)
}

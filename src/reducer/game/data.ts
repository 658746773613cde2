/**
 * States and actions as frozen data. A part that was frozen before is not visited again, so an action
 * costs as much as it changes, however large the state is.
 */
import { encodeValue, type Value } from '../../shared/value.js'
import { mix, mixText } from './hash.js'

export interface Measure {
  /** The bytes of `pack(value)` when it is encoded, or a little more. */
  readonly bytes: number
  /** Equal for equal data, with keys in the same order. */
  readonly hash: number
  readonly depth: number
}

/** Deepest nesting of a state or an action. The store takes 256 levels, of which a batch needs a few. */
const depthMax = 200
/** Longest array. A sparse one can be long without taking memory, and a longer one fits into no state. */
const lengthMax = 2 ** 20

const kinds = ['Array', 'Object', 'Map', 'Set'] as const
export type Kind = (typeof kinds)[number]

const stringSeed = mixText(0, 'string')
const measures = new WeakMap<object, Measure>()

/**
 * Freezes a value with all its parts, and measures it. Throws a `TypeError` that names the place of a
 * part that is not JSON, `undefined`, a bigint, a `Map` or a `Set`. `levels`: how deep the value will
 * lie within other data.
 */
export function freeze(value: unknown, name: string, levels = 0): Measure {
  const measure = visit(value, [name])
  return measure.depth + levels < depthMax ? measure : refuse([name], `nested deeper than ${depthMax - levels - 1}`)
}

/** A form for the store that keeps the order of an object's keys, which `reduce` may depend on. */
export function pack(value: unknown, name = 'state'): Value {
  if (typeof value !== 'object' || value === null) return value as Value
  const kind = kindOf(value, [`a part of ${name}`])
  return [kinds.indexOf(kind), ...partsOf(value, kind).map((part) => pack(part, name))]
}

export function unpack(packed: Value): unknown {
  if (!Array.isArray(packed)) return packed
  const [, ...parts] = (packed as Value[]).map(unpack)
  return assemble(kinds[packed[0] as number], parts)
}

/** The opposite of `partsOf`. */
export function assemble(kind: Kind | undefined, parts: unknown[]): object {
  if (kind === 'Array') return parts
  if (kind === 'Set') return new Set(parts)
  const pairs = Array.from({ length: parts.length / 2 }, (_, i) => [parts[2 * i], parts[2 * i + 1]] as const)
  return kind === 'Map' ? new Map(pairs) : Object.fromEntries(pairs)
}

/** True for the error that a change of frozen data throws, in the words of V8, SpiderMonkey or JavaScriptCore. */
export function isMutation(error: unknown): boolean {
  const words = /read.?only|not extensible|non-configurable|cannot delete|unable to delete|is frozen/i
  return error instanceof TypeError && words.test(error.message)
}

function visit(value: unknown, path: unknown[]): Measure {
  if (typeof value === 'function' || typeof value === 'symbol') refuse(path, `a ${typeof value}`)
  if (typeof value !== 'object' || value === null) return measureLeaf(value)
  const known = measures.get(value)
  if (path.length + (known?.depth ?? 0) > depthMax)
    refuse(path.slice(0, 4), `nested deeper than ${depthMax}, or a cycle`)
  if (known) return known
  const kind = kindOf(value, path)
  const parts = partsOf(value, kind)
  let [bytes, hash, depth] = [headBytes(parts.length + 1) + 1, kinds.indexOf(kind), 0]
  for (let i = 0; i < parts.length; i++) {
    path.push(kind === 'Object' || kind === 'Map' ? parts[i - (i % 2)] : i)
    const part = visit(parts[i], path)
    path.pop()
    bytes += part.bytes
    hash = mix(hash, part.hash)
    depth = Math.max(depth, part.depth)
  }
  if ((kind === 'Map' || kind === 'Set') && !Object.isFrozen(value)) {
    for (const method of ['set', 'add', 'delete', 'clear'])
      Object.defineProperty(value, method, { value: refuseChange })
  }
  const measure = { bytes, hash, depth: depth + 1 }
  measures.set(Object.freeze(value), measure)
  return measure
}

function measureLeaf(value: unknown): Measure {
  if (typeof value === 'number' && Object.is(value, value | 0))
    return { bytes: headBytes(Math.abs(value)), hash: mix(kinds.length, value), depth: 0 }
  const text = String(value)
  const hash = mixText(typeof value === 'string' ? stringSeed : mixText(0, typeof value), text)
  if (typeof value === 'string' && /^[ -~]*$/.test(text))
    return { bytes: headBytes(text.length) + text.length, hash, depth: 0 }
  return { bytes: typeof value === 'number' ? 9 : encodeValue(value).length, hash, depth: 0 }
}

/** The bytes in which CBOR writes a count below 2 ** 32. */
function headBytes(count: number): number {
  return count < 24 ? 1 : count < 2 ** 8 ? 2 : count < 2 ** 16 ? 3 : 5
}

export function kindOf(value: object, path: readonly unknown[]): Kind {
  if (Array.isArray(value))
    return value.length <= lengthMax ? 'Array' : refuse(path, `an array of ${value.length} items`)
  // `instanceof` would fail for a value of another realm, such as a frame.
  const brand = Object.prototype.toString.call(value).slice(8, -1)
  if (brand === 'Map' || brand === 'Set') return brand
  const prototype: object | null = Object.getPrototypeOf(value)
  if (brand === 'Object' && (prototype === null || Object.getPrototypeOf(prototype) === null)) return brand
  return refuse(path, `an instance of ${prototype?.constructor?.name || 'a class'}`)
}

/** The items of an array or a Set; the keys and values of an object or a Map, by turns. */
export function partsOf(value: object, kind: Kind): unknown[] {
  if (kind === 'Object') return Object.entries(value).flat()
  const items = [...(value as Iterable<unknown>)]
  return kind === 'Map' ? items.flat() : items
}

function refuseChange(): never {
  throw new TypeError('this collection is frozen')
}

function refuse([name, ...keys]: readonly unknown[], what: string): never {
  const place = keys.map((key) => (typeof key === 'string' ? `.${key}` : `[${typeof key === 'number' ? key : '…'}]`))
  throw new TypeError(`${name}${place.join('')} is ${what}: expected JSON, undefined, a bigint, a Map or a Set`)
}

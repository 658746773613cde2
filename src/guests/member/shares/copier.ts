/**
 * Copies a view, and takes its unchanged parts from earlier copies (U7). Each part is compared by its content, for each
 * guest. An object's identity proves nothing: a source may change it in place, and a `view` may fill it for each guest.
 */
import { encodeValue, valueDepthMax } from '../../../shared/value.js'
import { viewBytesMax } from '../../limits.js'
import { areSameBytes, bytesOf, type Copy, finderIn, isNode, isSame, type Layout, type Node } from './copy.js'

/** A copy up to this size is first compared as a whole, bytes. A larger one with a change would be read once for each level. */
const smallBytes = 4_096

const none: readonly Copy[] = []
/** The last copy that was made of each object of the app: a guess at its content. */
const lastCopies = new WeakMap<object, Node>()

/**
 * `like`: a copy that is probably similar. It saves time and memory, and has no effect on the result's content.
 * Throws the `TypeError` of `encodeValue` for a view that cannot be sent.
 */
export function copyView(view: unknown, like: Copy): Copy {
  try {
    return copyOf(view, like, 0)
  } catch (error) {
    // This error names the place of the part within the whole view.
    encodeValue(view, 'the view')
    throw error
  }
}

function copyOf(value: unknown, like: Copy, depth: number): Copy {
  if (typeof value === 'function' || typeof value === 'symbol') throw new TypeError(`the view has a ${typeof value}`)
  if (typeof value !== 'object' || value === null) return value as Copy
  const similar = isNode(like) ? like : undefined
  if (similar && similar.contentBytes <= smallBytes && matchesNode(value, similar, depth)) return similar
  const last = lastCopies.get(value)
  if (last && matchesNode(value, last, depth)) return last
  if (depth >= valueDepthMax) throw new TypeError('the view is nested too deep')
  const node = build(value, similar ?? last, depth + 1)
  lastCopies.set(value, node)
  return node
}

/** As `Object.is`, which engines call where they inline `===`. */
function isIdentical(a: unknown, b: unknown): boolean {
  return (a === b && a !== 0) || Object.is(a, b)
}

function matches(value: unknown, copy: Copy, depth: number): boolean {
  if (typeof value !== 'object' || value === null) return isIdentical(value, copy)
  return isNode(copy) && matchesNode(value, copy, depth)
}

/** True only if the object has the content of the copy. This runs for each object of each view, so it allocates little. */
function matchesNode(value: object, node: Node, depth: number): boolean {
  if (depth >= valueDepthMax || Object.getPrototypeOf(value) !== node.prototype) return false
  const { layout, parts } = node
  if (!layout) return matchesOther(value, node, depth + 1)
  const { names, places } = layout
  let i = 0
  for (const name in value) {
    if (name !== names[i] || !matches(value[name as never], parts[places[i] as number], depth + 1)) return false
    i += 1
  }
  return i === names.length
}

function matchesOther(value: object, { kind, keys, parts, encoded }: Node, depth: number): boolean {
  if (kind === 'Array') return matchesAll(value as unknown[], parts, depth)
  if (kind === 'Set') return matchesAll([...(value as Set<unknown>)], parts, depth)
  if (kind === 'Date') return Object.is(Date.prototype.getTime.call(value), parts[0])
  if (encoded) return areSameBytes(contentOf(value), encoded.subarray(encoded.length - (parts[0] as number)))
  let i = 0
  for (const [key, part] of value as Map<unknown, unknown>) {
    if (!matches(key, keys[i], depth) || !matches(part, parts[i], depth)) return false
    i += 1
  }
  return i === parts.length
}

function matchesAll(items: readonly unknown[], parts: readonly Copy[], depth: number): boolean {
  if (items.length !== parts.length) return false
  for (let i = 0; i < parts.length; i++) if (!matches(items[i], parts[i], depth)) return false
  return true
}

/** Reads the object as `encodeValue` does. `depth` is that of its parts. */
function build(value: object, similar: Node | undefined, depth: number): Node {
  const prototype: unknown = Object.getPrototypeOf(value)
  const kind = kindOf(value, prototype)
  const like = similar?.kind === kind ? similar : undefined
  let keys = none
  let parts: readonly Copy[]
  let layout: Layout | null = null
  let encoded: Uint8Array | null = null
  if (kind === 'Object') {
    layout = layoutOf(Object.keys(value), like?.layout)
    keys = layout.keys
    const values = layout.keys.map((key) => value[key as never])
    parts = copyValues(keys, values, like, depth)
  } else if (kind === 'Map') {
    const map = new Map(value as Map<unknown, unknown>)
    keys = copyItems([...map.keys()], like?.keys ?? none, depth)
    parts = copyValues(keys, [...map.values()], like, depth)
  } else if (kind === 'Array' || kind === 'Set') {
    parts = copyItems(Array.isArray(value) ? value : [...new Set(value as Set<unknown>)], like?.parts ?? none, depth)
  } else {
    encoded = encodeValue(value)
    parts = [kind === 'Date' ? Date.prototype.getTime.call(value) : contentOf(value).length]
  }
  const contentBytes = (like?.contentBytes ?? 0) + growth(like?.keys ?? none, keys) + growth(like?.parts ?? none, parts)
  return { kind, prototype, keys, parts, layout, encoded, contentBytes, hash: 0 }
}

/** An object that cannot be sent counts as `Binary`, and `encodeValue` then refuses it. */
function kindOf(value: object, prototype: unknown): Node['kind'] {
  if (Array.isArray(value)) return 'Array'
  const brand = Object.prototype.toString.call(value)
  if (brand === '[object Object]' && (prototype === null || Object.getPrototypeOf(prototype) === null)) return 'Object'
  if (brand === '[object Map]') return 'Map'
  if (brand === '[object Set]') return 'Set'
  return brand === '[object Date]' ? 'Date' : 'Binary'
}

function contentOf(binary: object): Uint8Array {
  if (ArrayBuffer.isView(binary)) return new Uint8Array(binary.buffer, binary.byteOffset, binary.byteLength)
  return new Uint8Array(binary as ArrayBuffer)
}

function layoutOf(names: readonly string[], like: Layout | null | undefined): Layout {
  if (like?.names.length === names.length && names.every((name, i) => name === like.names[i])) return like
  // A guest decodes the keys in sorted order, and its object then lists those that are indexes first.
  const keys = Object.keys(Object.fromEntries([...names].sort().map((name) => [name, 0])))
  const places = new Map(keys.map((key, place) => [key, place]))
  return { names, keys, places: names.map((name) => places.get(name) as number) }
}

/** Compares each item with the old one that follows the last match. A new item takes the layout of its neighbour. */
function copyItems(items: readonly unknown[], old: readonly Copy[], depth: number): Copy[] {
  // A sparse array can be of any length. These items alone make the view too large.
  const length = Math.min(items.length, viewBytesMax)
  const find = finderIn(old)
  const parts: Copy[] = []
  for (let i = 0, next = 0; i < length; i++, next++) {
    const like = next < old.length ? old[next] : parts.at(-1)
    const part = copyOf(items[i], like, depth)
    parts.push(part)
    if (part === like || !isNode(part) || old.length === 0) continue
    // If the next items agree, this one has only changed.
    if (matches(items[i + 1], old[next + 1], depth)) continue
    const place = find(part)
    if (place >= 0) next = place
  }
  return parts
}

/** Compares each value with the old one of its key. */
function copyValues(keys: readonly Copy[], values: readonly unknown[], like: Node | undefined, depth: number): Copy[] {
  const oldKeys = like?.keys ?? none
  const find = finderIn(oldKeys)
  const parts: Copy[] = []
  for (let i = 0, next = 0; i < keys.length; i++) {
    const place = isSame(keys[i], oldKeys[next]) ? next : find(keys[i])
    parts.push(copyOf(values[i], place >= 0 ? like?.parts[place] : parts.at(-1), depth))
    if (place >= 0) next = place + 1
  }
  return parts
}

/** By how many encoded bytes a list has grown. It measures only what differs. */
function growth(old: readonly Copy[], now: readonly Copy[]): number {
  if (old === now) return 0
  let [oldEnd, end, bytes] = [old.length, now.length, 0]
  for (; oldEnd > 0 && end > 0 && isIdentical(old[oldEnd - 1], now[end - 1]); end--) oldEnd -= 1
  for (let i = 0; i < oldEnd || i < end; i++) {
    if (i < oldEnd && i < end && isIdentical(old[i], now[i])) continue
    bytes += (i < end ? bytesOf(now[i]) : 0) - (i < oldEnd ? bytesOf(old[i]) : 0)
  }
  return bytes
}

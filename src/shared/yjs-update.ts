/**
 * Reads and writes version 1 of Yjs's update format, as far as joins and restores need it. It loads no Yjs, since a
 * page has to send stored documents also if it opens none. Content stays in its encoded form.
 */

/** The kinds of structs, by the low five bits of their first byte. */
export const kinds = { collected: 0, deleted: 1, json: 2, string: 4, format: 6, type: 7, any: 8, skip: 10 } as const

/** The high bits of a struct's first byte. */
export const hasOrigin = 0x80
export const hasRightOrigin = 0x40
export const hasKey = 0x20
const kindBits = 0x1f
const none = new Uint8Array(0)

/** A run of one client's insertions. */
export interface Struct {
  readonly clock: number
  readonly length: number
  readonly kind: number
  /** The high three bits of its first byte. */
  readonly flags: number
  /** Its left neighbour, or without any neighbour its parent and key. */
  readonly left: Uint8Array
  readonly right: Uint8Array
  /** Without the count that precedes it. Empty for the kinds that have only a length. */
  readonly content: Uint8Array
}

/** From a clock up to, and without, another one. */
export type Range = [from: number, to: number]

/** Both maps are by client. */
export interface Update {
  readonly structs: Map<number, Struct[]>
  readonly deletions: Map<number, Range[]>
}

export class Cursor {
  at = 0
  readonly #bytes: Uint8Array

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  byte(): number {
    const byte = this.#bytes[this.at++]
    if (byte === undefined) throw new RangeError('the update ends too early')
    return byte
  }

  number(): number {
    for (let [sum, unit] = [0, 1]; Number.isSafeInteger(sum); unit *= 128) {
      const byte = this.byte()
      sum += (byte & 0x7f) * unit
      if (byte < 0x80 && Number.isSafeInteger(sum)) return sum
    }
    throw new RangeError('the update has too large a number')
  }

  /** Passes so many bytes, or as many as the next number says. */
  skip(count = this.number()): void {
    this.at += count
    if (this.at > this.#bytes.length) throw new RangeError('the update ends too early')
  }

  /** Passes one value in the encoding of lib0. */
  skipValue(): void {
    const tag = this.byte()
    if (tag < 116 || tag > 127) throw new RangeError('the update has an unknown value')
    if (tag === 125) while (this.byte() >= 0x80);
    else if (tag === 124) this.skip(4)
    else if (tag === 123 || tag === 122) this.skip(8)
    else if (tag === 119 || tag === 116) this.skip()
    else if (tag === 118 || tag === 117)
      for (let count = this.number(); count > 0; count--) {
        if (tag === 118) this.skip()
        this.skipValue()
      }
  }

  /** Passes so many items of a list's content. */
  skipItems(kind: number, count: number): void {
    for (let i = 0; i < count; i++) {
      if (kind === kinds.any) this.skipValue()
      else this.skip()
    }
  }

  /** The bytes that `pass` passes. */
  span(pass: () => unknown): Uint8Array {
    const from = this.at
    pass()
    return this.#bytes.subarray(from, this.at)
  }
}

/** Throws `RangeError` for bytes that are no update. */
export function readUpdate(bytes: Uint8Array): Update {
  const cursor = new Cursor(bytes)
  const update: Update = { structs: new Map(), deletions: new Map() }
  for (let clients = cursor.number(); clients > 0; clients--) {
    const count = cursor.number()
    const structs = listIn(update.structs, cursor.number())
    for (let [i, clock] = [0, cursor.number()]; i < count; i++) {
      const struct = readStruct(cursor, clock)
      if (struct.kind !== kinds.skip) structs.push(struct)
      clock += struct.length
    }
  }
  for (let clients = cursor.number(); clients > 0; clients--) {
    const ranges = listIn(update.deletions, cursor.number())
    for (let count = cursor.number(); count > 0; count--) {
      const from = cursor.number()
      ranges.push([from, from + cursor.number()])
    }
  }
  return update
}

export function listIn<T>(lists: Map<number, T[]>, client: number): T[] {
  const list = lists.get(client) ?? []
  lists.set(client, list)
  return list
}

function readStruct(cursor: Cursor, clock: number): Struct {
  const info = cursor.byte()
  const [kind, flags] = [info & kindBits, info & ~kindBits]
  if (kind === kinds.collected || kind === kinds.skip) return bare(kind, clock, cursor.number())
  const skipId = (): unknown => [cursor.number(), cursor.number()]
  const skipParent = (): void => {
    if (cursor.number() === 1) cursor.skip()
    else skipId()
    if (flags & hasKey) cursor.skip()
  }
  const left = flags & hasOrigin ? cursor.span(skipId) : flags & hasRightOrigin ? none : cursor.span(skipParent)
  const right = flags & hasRightOrigin ? cursor.span(skipId) : none
  const count = isCounted(kind) ? cursor.number() : 1
  const content = cursor.span(() => skipContent(cursor, kind, count))
  return { clock, kind, flags, left, right, content, length: kind === kinds.string ? unitsIn(content) : count }
}

function isCounted(kind: number): boolean {
  return [kinds.collected, kinds.deleted, kinds.json, kinds.string, kinds.any, kinds.skip].some((one) => one === kind)
}

function skipContent(cursor: Cursor, kind: number, count: number): void {
  const [binary, embed, format, subdocument, xmlElement, xmlHook] = [3, 5, 6, 9, 3, 5]
  if (kind > kinds.skip) throw new RangeError('the update has an unknown content')
  if (kind === kinds.string) cursor.skip(count)
  else if (kind === kinds.json || kind === kinds.any) cursor.skipItems(kind, count)
  else if (kind === kinds.type) {
    if ([xmlElement, xmlHook].includes(cursor.number())) cursor.skip()
  } else if ([binary, embed, format, subdocument].includes(kind)) {
    cursor.skip()
    if (kind === format) cursor.skip()
    if (kind === subdocument) cursor.skipValue()
  }
}

/** The UTF-16 code units of a text in UTF-8. */
function unitsIn(text: Uint8Array): number {
  let units = 0
  for (let i = 0; i < text.length; i++) {
    const byte = text[i] as number
    units += byte >= 0xf0 ? 2 : (byte & 0xc0) === 0x80 ? 0 : 1
  }
  return units
}

function bare(kind: number, clock: number, length: number): Struct {
  return { clock, length, kind, flags: 0, left: none, right: none, content: none }
}

/** Splits a struct before that clock, as Yjs does: each half of a surrogate pair becomes U+FFFD. */
export function split(client: number, struct: Struct, clock: number): [Struct, Struct] {
  const { kind, content } = struct
  const length = clock - struct.clock
  const cursor = new Cursor(content)
  let isInPair = false
  if (kind === kinds.json || kind === kinds.any) cursor.skipItems(kind, length)
  else if (kind === kinds.string)
    for (let units = 0; units < length;) {
      const byte = cursor.byte()
      cursor.at += byte >= 0xf0 ? 3 : byte >= 0xe0 ? 2 : byte >= 0xc0 ? 1 : 0
      units += byte >= 0xf0 ? 2 : 1
      isInPair = units > length
    }
  const replacement = Uint8Array.of(0xef, 0xbf, 0xbd)
  const [before, after] = [content.subarray(0, cursor.at), content.subarray(cursor.at)]
  const first = { ...struct, length, content: isInPair ? bytesOf([before.subarray(0, -4), replacement]) : before }
  const second = {
    ...struct,
    clock,
    length: struct.length - length,
    content: isInPair ? bytesOf([replacement, after]) : after,
  }
  if (kind === kinds.collected) return [first, second]
  return [first, { ...second, flags: struct.flags | hasOrigin, left: bytesOf([client, clock - 1]) }]
}

/** The structs and ranges of each client have to be sorted, and must not overlap. */
export function writeUpdate({ structs, deletions }: Update): Uint8Array {
  const parts: (number | Uint8Array)[] = []
  const eachClient = <T>(lists: Map<number, T[]>, write: (client: number, list: T[]) => void): void => {
    const filled = [...lists].filter(([, list]) => list.length > 0).sort(([a], [b]) => b - a)
    parts.push(filled.length)
    for (const [client, list] of filled) write(client, list)
  }
  eachClient(structs, (client, list) => {
    const all = list.flatMap((struct, i) => {
      const before = list[i - 1]
      const end = before ? before.clock + before.length : struct.clock
      return end < struct.clock ? [bare(kinds.skip, end, struct.clock - end), struct] : [struct]
    })
    parts.push(all.length, client, all[0]?.clock ?? 0)
    for (const { kind, flags, left, right, length, content } of all) {
      parts.push(Uint8Array.of(kind | flags), left, right)
      if (isCounted(kind)) parts.push(kind === kinds.string ? content.length : length)
      parts.push(content)
    }
  })
  eachClient(deletions, (client, ranges) => {
    parts.push(client, ranges.length)
    for (const [from, to] of ranges) parts.push(from, to - from)
  })
  return bytesOf(parts)
}

/** A number takes seven bits of each byte, so at most eight bytes. */
export function bytesOf(parts: readonly (number | Uint8Array)[]): Uint8Array {
  const bytes = new Uint8Array(
    parts.reduce<number>((sum, part) => sum + (typeof part === 'number' ? 8 : part.length), 0),
  )
  let at = 0
  for (let part of parts) {
    if (typeof part === 'number') {
      for (; part >= 0x80; part = Math.floor(part / 128)) bytes[at++] = (part % 128) | 0x80
      bytes[at++] = part
    } else {
      bytes.set(part, at)
      at += part.length
    }
  }
  return bytes.slice(0, at)
}

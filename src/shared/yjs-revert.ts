/** The edits that take a Yjs document back: they delete what is new, and insert copies of what was deleted. */
import { crc32 } from '../raft/snapshots/checksum.js'
import { rangeOf, union } from './join-updates.js'
import { type Item, itemsOf, type List, type Lists, linksOf, treeOf } from './yjs-tree.js'
import {
  bytesOf,
  hasKey,
  hasOrigin,
  hasRightOrigin,
  kinds,
  listIn,
  type Range,
  readUpdate,
  type Struct,
  split,
  type Update,
  writeUpdate,
} from './yjs-update.js'

export type Ranges = ReadonlyMap<number, readonly Range[]>

/** A copy of an item, without its client and clock. */
interface Copy {
  readonly item: Item
  /** The items of the document between which it goes. A number is the index of an earlier copy. */
  readonly left?: Item | number | undefined
  readonly right?: Item | undefined
  /** The copy that is its parent. */
  readonly parent?: number
}

export interface Reverted {
  /** Null if there is nothing to do. */
  readonly edits: Uint8Array | null
  /** False if content of the old document stays deleted. */
  readonly isWhole: boolean
}

/** Yjs's numbers of the types that editors keep around an empty text: `Text`, `XmlElement`, `XmlFragment` and `XmlText`. */
const textTypes: readonly unknown[] = [2, 3, 4, 6]
const none = new Uint8Array()
const empty = (): Update => ({ structs: new Map(), deletions: new Map() })

/**
 * Both are results of `joinUpdates`, or undefined for an empty document. Returns null if there is nothing to do.
 * Pages that revert the same loss make the same edits under the same client, so those count once.
 */
export function revert(oldBytes: Uint8Array | undefined, presentBytes: Uint8Array | undefined): Uint8Array | null {
  return takeBack(oldBytes, presentBytes, true).edits
}

/**
 * As `revert`, but deletes and replaces nothing. A root type gets its old content back only if all of that belongs in
 * places that are empty now. So a corrected word does not return beside its correction, and a repeat adds nothing.
 */
export function refill(oldBytes: Uint8Array | undefined, presentBytes: Uint8Array | undefined): Reverted {
  return takeBack(oldBytes, presentBytes, false)
}

function takeBack(oldBytes: Uint8Array | undefined, presentBytes: Uint8Array | undefined, replaces: boolean): Reverted {
  const [old, present] = [oldBytes ? readUpdate(oldBytes) : empty(), presentBytes ? readUpdate(presentBytes) : empty()]
  const edits = empty()
  const all = new Map<number, Struct[]>()
  for (const client of new Set([...old.structs.keys(), ...present.structs.keys()])) {
    const [before = [], now = []] = [old.structs.get(client), present.structs.get(client)]
    const added = from(client, now, endOf(before))
    all.set(client, [...before, ...added])
    if (!replaces) continue
    // The room may have lost a copy since.
    edits.structs.set(client, from(client, before, endOf(now)))
    const isGone = ({ kind }: Struct): boolean => kind <= kinds.deleted
    edits.deletions.set(client, added.filter((struct) => !isGone(struct)).map(rangeOf))
  }
  const [wasDeleted, isDeleted] = [deletedIn(old), deletedIn(present)]
  const isOld = ({ client, struct }: Item): boolean => struct.clock < endOf(old.structs.get(client))
  const wasThere = (item: Item): boolean => isOld(item) && !covers(wasDeleted, item)
  const roots = treeOf(splitAll(all, [wasDeleted, isDeleted]))
  const copies: Copy[] = []
  /** The lists of the present document that get copies. */
  const filled: List[] = []
  const isEmpty = (list?: List): boolean =>
    (list ? itemsOf(list) : []).every(
      (item) =>
        covers(wasDeleted, item) ||
        covers(isDeleted, item) ||
        item.struct.kind === kinds.format ||
        (item.list?.key.length === 0 && isTextType(item) && isEmpty(item.children?.get(''))),
    )

  /** `parent`: the type is deleted, and that copy takes its place. */
  function walk(lists: Lists | undefined, parent?: number): void {
    for (const [, list] of sorted(lists)) {
      const items = itemsOf(list)
      const isMap = list.key.length > 0
      // An attribute keeps its present value, and must not keep the text away. Editors change some when they are emptied.
      if (!replaces && isMap && parent === undefined && lists?.has('') && !isEmpty(list)) continue
      let place: Omit<Copy, 'item'> | undefined = parent === undefined ? undefined : { parent }
      let left: Item | undefined
      // Only the last item of a key is its value.
      for (const item of items.filter(isOld).slice(isMap ? -1 : 0)) {
        const isKept = parent === undefined && !covers(isDeleted, item) && !(isMap && item.next)
        if (wasThere(item) && isKept) {
          place = undefined
          walk(item.children)
        } else if (wasThere(item)) {
          if (parent === undefined && filled.at(-1) !== list) filled.push(list)
          place ??= isMap ? { left: items.at(-1) } : { left, right: item }
          const index = copies.push({ item, ...place }) - 1
          place = { left: index, right: place.right }
          walk(item.children, index)
        }
        left = item
      }
    }
  }
  let isWhole = true
  for (const [, lists] of sorted(roots)) {
    const { length } = copies
    walk(lists)
    if (replaces || filled.splice(0).every(isEmpty)) continue
    copies.length = length
    isWhole = false
  }

  const client = clientFor(copies, all)
  edits.structs.set(client, structsOf(copies, client))
  if (![...edits.structs.values(), ...edits.deletions.values()].some(({ length }) => length > 0))
    return { edits: null, isWhole }
  for (const [one, ranges] of old.deletions)
    edits.deletions.set(one, union([...ranges, ...listIn(edits.deletions, one)]))
  return { edits: writeUpdate(edits), isWhole }
}

function isTextType({ struct }: Item): boolean {
  return struct.kind === kinds.type && textTypes.includes(struct.content[0])
}

function structsOf(copies: readonly Copy[], client: number): Struct[] {
  const structs: Struct[] = []
  const lastId = (one: Item | number): Uint8Array =>
    typeof one === 'number'
      ? bytesOf([client, rangeOf(structs[one] as Struct)[1] - 1])
      : bytesOf([one.client, rangeOf(one.struct)[1] - 1])
  for (const { item, left, right, parent } of copies) {
    const key = item.list?.key ?? none
    structs.push({
      ...item.struct,
      clock: endOf(structs),
      flags: (left === undefined ? 0 : hasOrigin) | (right ? hasRightOrigin : 0) | (key.length > 0 ? hasKey : 0),
      left: left !== undefined ? lastId(left) : parent !== undefined ? bytesOf([0, lastId(parent), key]) : none,
      right: right ? bytesOf([right.client, right.struct.clock]) : none,
    })
  }
  return structs
}

/** A client that the document does not have. It is hashed from what is copied and where to, however that is split. */
function clientFor(copies: readonly Copy[], taken: ReadonlyMap<number, unknown>): number {
  const runs: number[][] = []
  for (const [i, { item, left }] of copies.entries()) {
    const [start, end] = rangeOf(item.struct)
    const last = runs.at(-1)
    const anchor = typeof left === 'object' ? [left.client, rangeOf(left.struct)[1]] : []
    if (left === i - 1 && last?.[0] === item.client && last[2] === start) last[2] = end
    else runs.push([item.client, start, end, ...anchor])
  }
  for (let salt = 0; ; salt++) {
    const client = crc32(new TextEncoder().encode(JSON.stringify([salt, runs])))
    if (!taken.has(client)) return client
  }
}

/** Splits the structs wherever an insertion or one of the ranges begins or ends. */
export function splitAll(
  all: ReadonlyMap<number, readonly Struct[]>,
  ranges: readonly Ranges[],
): Map<number, Struct[]> {
  const cuts = new Map<number, number[]>()
  for (const [client, list] of ranges.flatMap((one) => [...one]))
    for (const range of list) listIn(cuts, client).push(...range)
  for (const { origin, rightOrigin } of [...all.values()].flat().map(linksOf)) {
    if (origin) listIn(cuts, origin[0]).push(origin[1] + 1)
    if (rightOrigin) listIn(cuts, rightOrigin[0]).push(rightOrigin[1])
  }
  const result = new Map<number, Struct[]>()
  for (const [client, structs] of all) {
    const [parts, clocks] = [listIn(result, client), listIn(cuts, client).sort((a, b) => b - a)]
    for (let rest of structs) {
      while ((clocks.at(-1) ?? Number.POSITIVE_INFINITY) < rangeOf(rest)[1]) {
        const clock = clocks.pop() as number
        if (clock <= rest.clock) continue
        const [first, second] = split(client, rest, clock)
        parts.push(first)
        rest = second
      }
      parts.push(rest)
    }
  }
  return result
}

/** By client, the sorted ranges that are deleted, or whose content is dropped. No two of them overlap. */
export function deletedIn({ structs, deletions }: Update): Ranges {
  const dropped = (client: number): Range[] =>
    (structs.get(client) ?? []).filter(({ kind }) => kind <= kinds.deleted).map(rangeOf)
  const clients = [...new Set([...structs.keys(), ...deletions.keys()])]
  return new Map(clients.map((client) => [client, union([...dropped(client), ...(deletions.get(client) ?? [])])]))
}

export function covers(ranges: Ranges, { client, struct: { clock } }: Item): boolean {
  const list = ranges.get(client) ?? []
  let [low, high] = [0, list.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((list[middle] as Range)[1] <= clock) low = middle + 1
    else high = middle
  }
  return (list[low]?.[0] ?? Number.POSITIVE_INFINITY) <= clock
}

/** The structs from that clock on. */
function from(client: number, structs: readonly Struct[], clock: number): Struct[] {
  return structs
    .filter((struct) => rangeOf(struct)[1] > clock)
    .map((struct) => (struct.clock < clock ? split(client, struct, clock)[1] : struct))
}

function endOf(structs: readonly Struct[] = []): number {
  const last = structs.at(-1)
  return last ? rangeOf(last)[1] : 0
}

/** By key, so that the order of the copies does not depend on the order of arrival. */
function sorted<T>(map: ReadonlyMap<string, T> | undefined): [string, T][] {
  return [...(map ?? [])].sort(([a], [b]) => (a < b ? -1 : 1))
}

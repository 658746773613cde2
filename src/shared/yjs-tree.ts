/** Puts the insertions of a Yjs document in their order, as `Item.integrate` of Yjs does. An app need not have Yjs. */
import { Cursor, hasKey, hasOrigin, hasRightOrigin, kinds, type Struct } from './yjs-update.js'

/** The children of a type, by their keys in a map. The list of a text or an array has the key ''. */
export type Lists = Map<string, List>

export interface List {
  /** The encoded key with its length, or empty. */
  readonly key: Uint8Array
  first?: Item | undefined
}

export interface Item {
  readonly client: number
  readonly struct: Struct
  /** Undefined if it has no place: it is collected, or rests on an insertion that is collected or missing. */
  list?: List | undefined
  next?: Item | undefined
  /** Its neighbours when it was inserted. */
  origin?: Item | undefined
  rightOrigin?: Item | undefined
  children?: Lists
}

/** A client and a clock. */
type Id = readonly [number, number]

interface Links {
  readonly origin?: Id | undefined
  readonly rightOrigin?: Id | undefined
  /** Only without a neighbour: a type's id or a root's encoded name, and the key. */
  readonly parent?: Id | string
  readonly key?: Uint8Array
}

/** What a struct says of its place. */
export function linksOf({ kind, flags, left, right }: Struct): Links {
  if (kind === kinds.collected) return {}
  const idAt = (cursor: Cursor): Id => [cursor.number(), cursor.number()]
  const cursor = new Cursor(left)
  if (flags & (hasOrigin | hasRightOrigin))
    return {
      origin: flags & hasOrigin ? idAt(cursor) : undefined,
      rightOrigin: flags & hasRightOrigin ? idAt(new Cursor(right)) : undefined,
    }
  const parent = cursor.number() === 1 ? cursor.span(() => cursor.skip()).join() : idAt(cursor)
  return { parent, key: left.subarray(flags & hasKey ? cursor.at : left.length) }
}

/**
 * Returns the lists of each root type, by its encoded name. `structs` are by client, and have to be split so that each
 * origin is the end of a struct and each right origin the start of one.
 */
export function treeOf(structs: ReadonlyMap<number, readonly Struct[]>): Map<string, Lists> {
  const roots = new Map<string, Lists>()
  const all = [...structs].flatMap(([client, list]) => list.map((struct): Item => ({ client, struct })))
  const byEnds = new Map<string, Item>()
  for (const item of all) {
    const { clock, length } = item.struct
    byEnds.set(`${item.client},${clock}`, item).set(`${item.client},${clock + length - 1}`, item)
  }
  const find = (id?: Id | string): Item | undefined => (typeof id === 'object' ? byEnds.get(id.join()) : undefined)

  function place(item: Item, { origin, rightOrigin, parent, key = new Uint8Array() }: Links): void {
    item.origin = find(origin)
    item.rightOrigin = find(rightOrigin)
    if ((origin && !item.origin?.list) || (rightOrigin && !item.rightOrigin?.list)) return
    if (typeof parent === 'string' && !roots.has(parent)) roots.set(parent, new Map())
    const lists = typeof parent === 'string' ? roots.get(parent) : find(parent)?.children
    if (lists && !lists.has(key.join())) lists.set(key.join(), { key })
    item.list = (item.origin ?? item.rightOrigin)?.list ?? lists?.get(key.join())
    if (item.list) insert(item, item.list)
    if (item.list && item.struct.kind === kinds.type) item.children = new Map()
  }

  // An item gets its place after those that it rests on. Such a chain can be as long as the document, so this has a stack.
  const seen = new Set<Item>()
  for (const start of all) {
    const stack = seen.has(start) ? [] : [start]
    for (let item = stack.at(-1); item; item = stack.at(-1)) {
      seen.add(item)
      const links = linksOf(item.struct)
      const needed = [[item.client, item.struct.clock - 1] as const, links.origin, links.rightOrigin, links.parent]
      const earlier = needed.map(find).find((one) => one && !seen.has(one))
      if (earlier) stack.push(earlier)
      else place(stack.pop() as Item, links)
    }
  }
  return roots
}

/** Among concurrent insertions at one place, the lower client comes first. */
function insert(item: Item, list: List): void {
  let left = item.origin
  const [passed, rivals] = [new Set<Item>(), new Set<Item>()]
  for (let other = left ? left.next : list.first; other && other !== item.rightOrigin; other = other.next) {
    passed.add(other)
    rivals.add(other)
    const isSibling = other.origin === item.origin
    if (
      isSibling ? other.client < item.client : other.origin && passed.has(other.origin) && !rivals.has(other.origin)
    ) {
      left = other
      rivals.clear()
    } else if (isSibling ? other.rightOrigin === item.rightOrigin : !(other.origin && passed.has(other.origin))) break
  }
  item.next = left ? left.next : list.first
  if (left) left.next = item
  else list.first = item
}

export function itemsOf({ first }: List): Item[] {
  const items: Item[] = []
  for (let item = first; item; item = item.next) items.push(item)
  return items
}

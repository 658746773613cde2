/**
 * Checks an author's Yjs update before it touches the document (U8). Yjs trusts its input: if it throws at the end of a
 * transaction, the document never emits an update again.
 */
import type * as Y from 'yjs'
import { valueDepthMax } from '../../../shared/value.js'
import type { YjsForGuests } from './document-share.js'

/** The highest clock, which counts the characters and items of one client. Yjs stores differences of clocks in 31 bits. */
const clockMax = 2 ** 30
/** The most levels of nested types, and of a value in them. Yjs deletes and writes both by recursion. */
const depthMax: number = valueDepthMax

type Struct = Pick<Y.Item, 'id' | 'length'> | Y.Item

/** The list, or the key of a map, in which an item lies. */
interface Place {
  /** Equal for the items of one type. */
  readonly parent: unknown
  readonly key: string | null
  /** The number of types around that type. */
  readonly depth: number
}

/** The update without the items that `doc` has. Null if it is damaged, or nested too deep. Changes nothing. */
export function soundPartOf(yjs: YjsForGuests, doc: Y.Doc, update: Uint8Array): Uint8Array | null {
  try {
    // First, since `diffUpdate` never ends for a clock that is not a number.
    if (!hasSoundRanges(yjs.decodeUpdate(update))) return null
    // This writes the update again. With content that Yjs cannot write, no page could get the document.
    const news = yjs.diffUpdate(update, yjs.encodeStateVector(doc))
    const { structs } = yjs.decodeUpdate(news)
    const places = new Places(doc, structs)
    // A document has all that it has written under its present id.
    const isSound = (struct: Struct): boolean =>
      struct.id.client !== doc.clientID && (!isItem(struct) || isSoundItem(struct, places))
    return structs.every(isSound) ? news : null
  } catch {
    return null
  }
}

/** Whether no range is empty, and the structs of each client come in one run. */
function hasSoundRanges({ structs, ds }: ReturnType<typeof Y.decodeUpdate>): boolean {
  const seen = new Set<number>()
  let last: Struct | undefined
  for (const struct of structs) {
    const { client, clock } = struct.id
    const follows = last?.id.client === client ? clock === last.id.clock + last.length : !seen.has(client)
    if (!follows || !isRange(struct.id, struct.length)) return false
    seen.add(client)
    last = struct
  }
  return [...ds.clients].every(([client, ranges]) => ranges.every(({ clock, len }) => isRange({ client, clock }, len)))
}

function isRange({ client, clock }: Y.ID, length: number): boolean {
  return Number.isSafeInteger(client) && length > 0 && clock + length <= clockMax
}

function isSoundItem(item: Y.Item, places: Places): boolean {
  const { id, origin, rightOrigin, content } = item
  const isEarlier = (other: Y.ID | null): boolean =>
    !other || (isRange(other, 1) && (other.client !== id.client || other.clock < id.clock))
  if (![origin, rightOrigin, anchorOf(item)].every(isEarlier)) return false
  const { arr, embed, value, opts } = content as Partial<Y.ContentAny & Y.ContentEmbed & Y.ContentFormat & Y.ContentDoc>
  if (!isShallow(arr ?? embed ?? value ?? opts, depthMax)) return false
  const place = places.of(id)
  if (place && place.depth > depthMax) return false
  // Once a neighbour's other type is deleted, a newcomer would drop this item and all that was typed beside it.
  const right = rightOrigin && places.of(rightOrigin)
  return !place || !right || (place.parent === right.parent && place.key === null && right.key === null)
}

function isShallow(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return true
  return levels > 0 && Object.values(value).every((inner) => isShallow(inner, levels - 1))
}

/** Where the items of a document lie, and where those of an update would. */
class Places {
  readonly #doc: Y.Doc
  /** The update's structs, by client. */
  readonly #news = new Map<number, Struct[]>()
  readonly #found = new Map<Y.Item, Place | null>()

  constructor(doc: Y.Doc, structs: readonly Struct[]) {
    this.#doc = doc
    for (const struct of structs) {
      const run = this.#news.get(struct.id.client)
      if (run) run.push(struct)
      else this.#news.set(struct.id.client, [struct])
    }
  }

  /** Null if the item gets no place: it builds on one that is missing or collected, or on itself. */
  of(id: Y.ID): Place | null {
    // No recursion, since each item of a long text may build on the one before.
    const chain: Y.Item[] = []
    let place: Place | null = null
    for (let next: Y.ID | null = id; next;) {
      const item = itemAt(this.#news, next)
      if (!item || this.#found.has(item)) {
        place = item ? (this.#found.get(item) ?? null) : this.#inDocument(next)
        break
      }
      this.#found.set(item, null)
      chain.push(item)
      next = anchorOf(item)
    }
    for (const item of chain.reverse()) {
      if (!item.origin && !item.rightOrigin) place = this.#inParent(item, place)
      this.#found.set(item, place)
    }
    return place
  }

  /** For a new item without neighbours. `outer` is the place of its parent. */
  #inParent(item: Y.Item, outer: Place | null): Place | null {
    const [id, key] = [anchorOf(item), item.parentSub]
    if (!id) return { parent: this.#doc.share.get(String(item.parent)) ?? item.parent, key, depth: 0 }
    const parent = itemAt(this.#news, id) ?? itemAt(this.#doc.store.clients, id)
    return outer && { parent, key, depth: outer.depth + 1 }
  }

  #inDocument(id: Y.ID): Place | null {
    const item = itemAt(this.#doc.store.clients, id)
    if (!item) return null
    let depth = 0
    for (let outer = outerOf(item); outer; outer = outerOf(outer)) depth += 1
    return { parent: outerOf(item) ?? item.parent, key: item.parentSub, depth }
  }
}

/** The item from which a decoded item takes its place: a neighbour or its parent. Null if it names a root type. */
function anchorOf({ origin, rightOrigin, parent }: Y.Item): Y.ID | null {
  return origin ?? rightOrigin ?? (typeof parent === 'string' ? null : (parent as Y.ID))
}

/** The item of the type in which an item of the document lies. Null in a root type. */
function outerOf(item: Y.Item): Y.Item | null {
  return (item.parent as Y.AbstractType<unknown>)._item
}

function isItem(struct: Struct): struct is Y.Item {
  return 'content' in struct
}

function itemAt(clients: ReadonlyMap<number, readonly Struct[]>, { client, clock }: Y.ID): Y.Item | null {
  const structs = clients.get(client) ?? []
  for (let [low, high] = [0, structs.length]; low < high;) {
    const middle = (low + high) >> 1
    const struct = structs[middle] as Struct
    if (clock < struct.id.clock) high = middle
    else if (clock >= struct.id.clock + struct.length) low = middle + 1
    else return isItem(struct) ? struct : null
  }
  return null
}

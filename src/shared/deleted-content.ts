/**
 * Encodes a Yjs document as if Yjs had collected its deleted content (U8). An `UndoManager` keeps that content, and
 * Yjs would write it into each update. The document stays as it is, so undo still works: it inserts a copy.
 * These functions take Yjs as an argument, since a keeper loads it late and `comity/guests` never does.
 */
import type * as Y from 'yjs'

export type YjsForEncoding = Pick<
  typeof Y,
  | 'ContentDeleted'
  | 'GC'
  | 'Item'
  | 'decodeStateVector'
  | 'diffUpdate'
  | 'encodeStateAsUpdate'
  | 'encodeStateVector'
  | 'mergeUpdates'
>

type Struct = Y.GC | Y.Item

/** As `encodeStateAsUpdate`. It has deleted content only if the app keeps that, by `gc: false` or a `gcFilter`. */
export function encodeState(yjs: YjsForEncoding, doc: Y.Doc, vector?: Uint8Array): Uint8Array {
  const tails = collectedTails(yjs, doc, vector ? yjs.decodeStateVector(vector) : new Map())
  if (!tails) return yjs.encodeStateAsUpdate(doc, vector)
  const clients = new Map(doc.store.clients)
  for (const [client, tail] of tails)
    clients.set(client, (clients.get(client) ?? []).slice(0, -tail.length).concat(tail))
  return encodeStore(yjs, doc, { ...doc.store, clients }, vector)
}

/** The update of an `update` event, without content that its transaction has both inserted and deleted. */
export function encodeEdit(yjs: YjsForEncoding, update: Uint8Array, { doc, beforeState }: Y.Transaction): Uint8Array {
  const clients = collectedTails(yjs, doc, beforeState)
  if (!clients) return update
  const store = { clients, pendingStructs: null, pendingDs: null }
  const insertions = encodeStore(yjs, doc, store, yjs.encodeStateVector(beforeState))
  const deletions = yjs.diffUpdate(update, yjs.encodeStateVector(doc))
  return yjs.mergeUpdates([insertions, deletions])
}

function encodeStore(yjs: YjsForEncoding, doc: Y.Doc, store: object, vector?: Uint8Array): Uint8Array {
  return yjs.encodeStateAsUpdate(Object.create(doc, { store: { value: store } }), vector)
}

/** By client, the structs that reach beyond `from`, as collected. Null if none of them has anything to collect. */
function collectedTails(yjs: YjsForEncoding, doc: Y.Doc, from: Map<number, number>): Map<number, Struct[]> | null {
  if (!doc.gc) return null
  const tails = new Map<number, Struct[]>()
  let hasCollected = false
  for (const [client, structs] of doc.store.clients) {
    const clock = from.get(client) ?? 0
    const tail: Struct[] = []
    for (let at = structs.length - 1; at >= 0; at--) {
      const struct = structs[at] as Struct
      if (struct.id.clock + struct.length <= clock) break
      const written = struct.deleted && 'content' in struct ? collected(yjs, doc, struct) : struct
      hasCollected ||= written !== struct
      tail.push(written)
    }
    if (tail.length > 0) tails.set(client, tail.reverse())
  }
  return hasCollected ? tails : null
}

/** What `Item.gc` leaves of a deleted item: its place and its length, or in a collected type only its length. */
function collected(yjs: YjsForEncoding, doc: Y.Doc, item: Y.Item): Struct {
  const { id, length, origin, rightOrigin, parent, parentSub, content } = item
  for (let outer = outerOf(item); outer?.deleted; outer = outerOf(outer))
    if (doc.gcFilter(outer)) return new yjs.GC(id, length)
  if (content instanceof yjs.ContentDeleted || !doc.gcFilter(item)) return item
  const empty = new yjs.Item(id, null, origin, null, rightOrigin, parent, parentSub, new yjs.ContentDeleted(length))
  empty.markDeleted()
  return empty
}

/** The item of the type in which this one lies. Null in a root type. */
function outerOf(item: Y.Item): Y.Item | null {
  return (item.parent as Y.AbstractType<unknown>)._item
}

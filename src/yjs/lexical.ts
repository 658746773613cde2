/**
 * Lexical's binding does not read a document. It builds the editor from the events that it observes, and expects the
 * document to be empty until it calls `connect()`. So content that came earlier, such as this browser's copy, is given
 * to it as the event that it has missed. The document does not change, and no other observer is called.
 */
import { createDeleteSetFromStructStore, type Doc, Item, isParentOf, Transaction, XmlText, YTextEvent } from 'yjs'

/** Lexical keeps its node for a shared type in this field. Each binding makes its own. */
interface Bound {
  _collabNode?: { isEmpty?(): boolean } | undefined
}

/** The root nodes of the bindings that have connected. They have observed each change since. */
const connected = new WeakSet<object>()

/** Is called within `connect()`. Does nothing for a document that no Lexical editor has just begun to observe. */
export function catchUpLexical(doc: Doc, origin: unknown): void {
  for (const root of doc.share.values()) {
    const node = (root as Bound)._collabNode
    // Lexical adds its observer right before it connects.
    const observer = root._dEH.l.at(-1)
    if (!(root instanceof XmlText) || !node || !observer || connected.has(node)) continue
    connected.add(node)
    if (root.length === 0 || !node.isEmpty?.()) continue
    dropEarlierNodes(doc, root)
    // As if one transaction had written the whole document.
    const transaction = new Transaction(doc, origin, false)
    transaction.beforeState.clear()
    transaction.deleteSet = createDeleteSetFromStructStore(doc.store)
    observer([new YTextEvent(root, transaction, new Set([null, ...root._map.keys()]))], transaction)
  }
}

/** The nodes of an editor that had this document before have their text already, and would get it twice. */
function dropEarlierNodes(doc: Doc, root: XmlText): void {
  for (const structs of doc.store.clients.values()) {
    for (const item of structs) {
      if (!(item instanceof Item)) continue
      const { type } = item.content as { type?: Bound }
      if (type?._collabNode && isParentOf(root, item)) type._collabNode = undefined
    }
  }
}

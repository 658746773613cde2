/** What `comity/mailbox` needs of a connected document. That entry loads no Yjs itself. */
import { type Doc, encodeStateAsUpdate, type GC, type Item } from 'yjs'
import { report } from '../client/observable.js'
import type { MailedDocument } from '../client/page/mailbox.js'
import { encodeState } from '../shared/deleted-content.js'
import { joinUpdates } from '../shared/join-updates.js'
import { isSameBytes } from '../shared/same-bytes.js'
import { kinds } from '../shared/yjs-update.js'
import type { Connection } from './connection.js'
import { contentOf, noUpdate } from './content.js'
import { encodeStateVectorFromUpdate, yjs } from './packages.js'

/** `origin` marks the updates that come from the mailbox. */
export function mailedOf(name: string, doc: Doc, origin: unknown, connection: Connection): MailedDocument {
  return {
    name,
    join: joinUpdates,
    keepsDeleted: !doc.gc,
    state() {
      const state = [encodeState(yjs, doc)]
      // Dropping deleted content takes longer than the encoding.
      return mayHaveDeleted(doc) ? joinUpdates([], state, !doc.gc).updates : state
    },
    flush: async () => (await connection.flush()).pages,
    exceeds([known = noUpdate]) {
      try {
        const vector = encodeStateVectorFromUpdate(known)
        return !isSameBytes(yjs.diffUpdate(known, vector), encodeStateAsUpdate(doc, vector))
      } catch {
        return true
      }
    },
    receive(update) {
      let isSound = true
      try {
        contentOf(yjs, doc, origin).apply(update, (cause) => {
          isSound = false
          report(cause)
        })
      } catch (error) {
        // An observer of the app has thrown, and the document has the update.
        report(error)
      }
      return isSound
    },
  }
}

/** A `gcFilter` may keep deleted content in the state, and so may an update that waits for earlier ones. */
function mayHaveDeleted(doc: Doc): boolean {
  const { store } = doc
  const isKept = (struct: GC | Item): boolean =>
    struct.deleted && 'content' in struct && struct.content.getRef() !== kinds.deleted && !doc.gcFilter(struct)
  return Boolean(store.pendingStructs || store.pendingDs) || [...store.clients.values()].some((all) => all.some(isKept))
}

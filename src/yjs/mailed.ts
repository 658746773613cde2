/** What `comity/mailbox` needs of a connected document. That entry loads no Yjs itself. */
import { type Doc, encodeStateAsUpdate } from 'yjs'
import type { Updates } from '../client/documents/documents.js'
import { report } from '../client/observable.js'
import type { MailedDocument } from '../client/page/mailbox.js'
import { isSameBytes } from '../shared/same-bytes.js'
import type { Connection } from './connection.js'
import { contentOf, noUpdate } from './content.js'
import { encodeStateVectorFromUpdate, mergeUpdates, yjs } from './packages.js'

/** `origin` marks the updates that come from the mailbox. */
export function mailedOf(name: string, doc: Doc, origin: unknown, connection: Connection): MailedDocument {
  return {
    name,
    join,
    state: () => encodeStateAsUpdate(doc),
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

function join(known: Updates, more: Updates): Uint8Array | null {
  const before = mergeUpdates([noUpdate, ...known])
  const after = mergeUpdates([before, ...more])
  // Each difference has all deletions, and what lies beyond the state vector.
  const vector = encodeStateVectorFromUpdate(before)
  return isSameBytes(yjs.diffUpdate(before, vector), yjs.diffUpdate(after, vector)) ? null : after
}

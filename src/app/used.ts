import { peerOf } from '../client/entry-peer.js'
import type { AnyRoom } from './any-room.js'
import { observePeople } from './people/people.js'

/**
 * Calls `run` once: at the page's first write, variable or edit of a document, or when a second person has come. The
 * count of `room.unsaved` cannot tell that, since it also rises for the person's name and for a document that opens.
 */
export function whenUsed(room: AnyRoom, run: () => void): void {
  const { connection, documents } = peerOf(room)
  const waiting = new AbortController()
  function used(): void {
    if (!waiting.signal.aborted) run()
    waiting.abort()
  }
  room.unsaved.subscribe(() => connection.unsaved.needsPage && used(), waiting)
  room.variables('', { until: 'local' }).subscribe(({ size }) => size > 0 && used(), waiting)
  observePeople(room).subscribe(({ size }) => size > 1 && used(), waiting)
  const { onedit } = documents
  documents.onedit = (document) => {
    onedit?.(document)
    used()
  }
}

/** The Yjs documents that `record-kept.ts` gives a keeper and `kept.test.ts` expects. Recordings depend on them. */
import * as Y from 'yjs'
import { join, type Room } from '../../src/node/index.js'
import { createSignalingServer, type SignalingServer } from '../../src/signaling/index.js'
import { ComityProvider } from '../../src/yjs/index.js'

export const roomName = 'minutes'

/** The texts of the open room, by the names of their documents. */
export const texts = {
  notes: 'a kept text',
  'größer/🙂': 'an odd name',
  // Its state is stored in three pieces.
  long: 'line\n'.repeat(7_000),
  // The second word is only in the document's log.
  logged: 'merged, appended',
}

/** The text of `notes` in the private room of the same name. */
export const privateText = 'private'

/** What only the recorder knows, in `kept-VERSION/facts.json`. */
export interface KeptFacts {
  /** Of the private room. It protects nothing else. */
  readonly secret: string
}

/** A signaling server on loopback that keeps both rooms in that directory. `log` gets the keeper's complaints. */
export function serve(directory: string, secret: string, log: (line: string) => void): Promise<SignalingServer> {
  const keep = { directory, log, secretOf: () => ({ name: roomName, secret }) }
  return createSignalingServer({ port: 0, host: '127.0.0.1', keep })
}

/** Joins as a peer without a disk, so that all it gets is from the keeper. */
export function visit({ url }: SignalingServer, access: { readonly secret?: string } = {}): Promise<Room> {
  return join(roomName, { create: true, signaling: url, webrtc: false, ...access })
}

/** Opens the document, and resolves with the result of `use` once the keeper has stored its edits. */
export async function withText<T>(room: Room, name: string, use: (text: Y.Text) => T): Promise<T> {
  const doc = new Y.Doc()
  try {
    const provider = new ComityProvider(room, name, doc)
    await new Promise((resolve) => provider.once('synced', resolve))
    const result = use(doc.getText('text'))
    await provider.flush()
    return result
  } finally {
    doc.destroy()
  }
}

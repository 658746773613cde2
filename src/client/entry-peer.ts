/**
 * All that an entry, such as `comity/yjs`, may use of a room besides its public API. The layers' lint refuses
 * the room's symbol and the peer's class in entries. The core does not load this file.
 */
import type { PagePeer } from './page/peer.js'

type Options = 'joining' | 'localName' | 'storage' | 'hasDatabases' | 'hasSecret' | 'hasSignaling'
type Shared = 'peerId' | 'settings' | 'members' | 'silences' | 'variables' | 'documents' | 'unmerged'
type ToWorker = 'status' | 'attached' | 'ended' | 'listen' | 'call' | 'watch' | 'watches'

/** The page's peer in a room. All results of `join` for that room have the same one. */
export interface EntryPeer extends Pick<PagePeer, Options | Shared | 'warn'> {
  readonly connection: Pick<PagePeer['connection'], ToWorker | 'clock' | 'channels'>
  readonly platform: Pick<PagePeer['platform'], 'clock' | 'randomAuthor' | 'textStorage'>
  readonly waiting: Pick<PagePeer['waiting'], 'listen' | 'why'>
}

/** Undefined for anything but a result of `join`, such as an app's mock of a room. */
export function findPeer(room: unknown): EntryPeer | undefined {
  return Object(room)[Symbol.for('comity.peer')]
}

/** Throws `TypeError` for anything but a result of `join`. */
export function peerOf(room: unknown): EntryPeer {
  const peer = findPeer(room)
  if (!peer) throw new TypeError('room: expected the room that join() has resolved with')
  return peer
}

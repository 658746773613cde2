/** The entry `comity/node`: a member of a room in a Node process. Types of the API come from `comity`. */
import { createNodeRooms, type NodeRooms } from './rooms.js'

export * from '../client/errors.js'
export type { Room } from '../client/room.js'
export { createSecret, roomAddress } from '../client/secret.js'
export type { SignalingTransport } from '../signaling/transport/transport.js'
export { type NodeVisitOptions, visit } from './guests.js'
export type { NodeForgetOptions, NodeJoinOptions } from './rooms.js'

const rooms = createNodeRooms()

/**
 * Joins the room of this name, as `join` does in a page. It founds the room only with a `directory` or
 * `create: true`. The peer keeps the process alive until `room.leave()`. Calls with the same room, `directory` and `webrtc` share one peer.
 *
 * Rejects as in a page. A directory that is in use, read-only, full or damaged, or that lacks the
 * package `lmdb`, gives a `StorageError`; required WebRTC without `node-datachannel` an
 * `UnsupportedError`. Without `signaling`, a peer that neither has the room nor may found it gives an
 * `OptionsMismatchError` for the option `create`, unless the call has `until: 'local'`.
 */
export const join: NodeRooms['join'] = rooms.join

/**
 * Deletes all that a directory has of the room. Other members keep their copies. Rejects, and
 * deletes nothing, while the room is open there: with the code `conflict`, or a `StorageError`.
 * Without `secret` it rejects with `TypeError` if the directory has never had an open room of this name, and
 * has a room that may be private.
 */
export const forget: NodeRooms['forget'] = rooms.forget

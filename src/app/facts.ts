/** What `openRoom` knows of a room, for the calls that get only the room. All handles of a page share their peer. */
import { type EntryPeer, peerOf } from '../client/entry-peer.js'
import type { AnyRoom } from './any-room.js'
import type { Door } from './link/door.js'
import type { Removal } from './list/how-to-remove.js'
import type { Words } from './words.js'

export interface Opened {
  readonly words: Words
  readonly asksName: boolean
  /** True if only its name tells a person from the others, since the app has no login. */
  readonly hasUniqueNames: boolean
  /** True if this browser has made the room of the address. */
  readonly isOwn: boolean
  /** Undefined if the app has passed its own `secret`, and so has its own links. */
  readonly linkedSecret: string | undefined
  /** The link that lets another person in. */
  link(): string
  /** Undefined if the room can have no pass. */
  readonly door: Door | undefined
  /** Leaves the room, and takes it off this browser. */
  forget(how: Removal): Promise<void>
}

const opened = /* @__PURE__ */ new WeakMap<EntryPeer, Opened>()

/** From now on the room's barriers and ballots count people. */
export function noteOpened(room: AnyRoom, facts: Opened): void {
  const peer = peerOf(room)
  peer.connection.countsUsers = true
  opened.set(peer, facts)
}

/** Undefined for a room of `join` alone. Throws `TypeError` for anything but a room. */
export function openedOf(room: unknown): Opened | undefined {
  return opened.get(peerOf(room))
}

/** Throws `TypeError` for anything but a result of `openRoom` or `rooms.open`. */
export function checkOpened(room: unknown): Opened {
  const facts = openedOf(room)
  if (!facts) throw new TypeError('room: expected a room that openRoom() has resolved with, got one of join()')
  return facts
}

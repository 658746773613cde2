/** What `openRoom` knows of a room, for the calls that get only the room. All handles of a page share their peer. */
import { type EntryPeer, peerOf } from '../client/entry-peer.js'
import type { AnyRoom } from './any-room.js'
import type { Door } from './link/door.js'
import type { Removal } from './list/how-to-remove.js'
import type { PageLogin } from './login/page-login.js'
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
  /** Undefined without the option `login`. */
  readonly login?: PageLogin | undefined
  /** Set beside `login`. Calls `enter` with the account's room, and with a new one whenever the account is back. */
  readonly followRoom?: ((enter: (room: AnyRoom) => void, signal: AbortSignal) => void) | undefined
  /** Set while a first visit has not entered. The room has other facts afterwards, with its door. */
  readonly entering?: Promise<unknown>
  /** Leaves the room, and takes it off this browser. */
  forget(how: Removal): Promise<void>
}

const opened = /* @__PURE__ */ new WeakMap<EntryPeer, Opened>()

/** For the promise of `openRoom` with `login`. Drafts and a logout do not wait for the room. */
export const loginOpenings: WeakMap<object, Pick<Opened, 'forget' | 'followRoom'> & { readonly login: PageLogin }> =
  /* @__PURE__ */ new WeakMap()

/** In a split build: by the promise of an `openRoom` that has waited for the later chunk, that of the chunk's own call. */
export const usualCalls: WeakMap<object, Promise<{ readonly opened: Promise<unknown> }>> = /* @__PURE__ */ new WeakMap()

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

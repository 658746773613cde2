/**
 * Where `comity/records` keeps a person's drafts: one key of `localStorage` for each, under a prefix. So the bar and a
 * logout know of them also in a page that has not loaded that entry.
 */
import { peerOf } from '../client/entry-peer.js'
import { type Observable, ObservableValue } from '../client/observable.js'
import type { Room } from '../client/room.js'
import type { AnyRoom } from './any-room.js'
import { loginOpenings, openedOf, usualCalls } from './facts.js'
import { keysIn, writeText } from './storage.js'

/**
 * - `present`: the person is at this browser, as far as the page knows.
 * - `ended`: her login has ended, or another account has the browser. Her drafts wait, and none may be sent.
 * - `forgotten`: a logout has deleted them, and no more may be stored.
 */
export type DraftState = 'present' | 'ended' | 'forgotten'

export interface DraftPlace {
  readonly user: string
  /** Begins each key of this person's drafts. */
  readonly prefix: string
  readonly state: Observable<DraftState>
  /** Asks the server, and resolves with whether a stored save may be sent in this person's name. Never rejects. */
  confirm(): Promise<boolean>
  /** To be called after a key was added or removed. */
  changed(): void
}

/** Each is called when this page has added or removed drafts, with their prefix if a logout has deleted them. */
const listeners = /* @__PURE__ */ new Set<(deleted?: string) => void>()

/** Resolves when the person is known. For the promise of `openRoom` with `login`, that is before the room has opened. */
export async function draftPlaceOf<P, S>(given: Room<P, S> | PromiseLike<Room<P, S>>): Promise<DraftPlace> {
  const changed = (): void => tell()
  const later = usualCalls.get(given)
  const login = (loginOpenings.get(later ? (await later).opened : given) ?? openedOf(await given))?.login
  if (login) {
    const { user } = await login.known
    return { user, prefix: login.prefix, state: login.state, confirm: () => login.confirm(), changed }
  }
  const room = (await given) as AnyRoom
  const [prefix, state] = [prefixOf(room), new ObservableValue<DraftState>('present')]
  listeners.add((deleted) => deleted && prefix.startsWith(deleted) && state.set('forgotten'))
  return { user: room.user, prefix, state, confirm: async () => true, changed }
}

/** The prefix of this page's person in that room. */
export function prefixOf(room: AnyRoom): string {
  const ofRoom = prefixOfRoom(peerOf(room).joining.keys?.address ?? room.name)
  return openedOf(room)?.login?.prefix ?? `${ofRoom}${JSON.stringify(room.user)}/`
}

/** For all people of a room without logins. `address` is its name at signaling. */
export function prefixOfRoom(address: string): string {
  return `comity:draft/${JSON.stringify(address)}/`
}

/** It has no part of the secret, so the drafts outlast a new key of the server. */
export function prefixOfAccount(name: string, { space, user }: { space: string; user: string }): string {
  return `comity:draft/${JSON.stringify([name, space, user])}/`
}

export function hasDrafts(prefix: string): boolean {
  return keysIn('localStorage').some((key) => key.startsWith(prefix))
}

export function deleteDrafts(prefix: string): void {
  for (const key of keysIn('localStorage')) if (key.startsWith(prefix)) writeText('localStorage', key, null)
  tell(prefix)
}

/** Calls `look` whenever a tab of this browser may have added or removed a draft. */
export function followDrafts(look: () => void, signal: AbortSignal): void {
  listeners.add(look)
  signal.addEventListener('abort', () => listeners.delete(look))
  globalThis.addEventListener?.('storage', look, { signal })
}

function tell(deleted?: string): void {
  for (const listener of [...listeners]) listener(deleted)
}

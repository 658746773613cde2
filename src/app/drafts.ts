/**
 * Where `comity/records` keeps a person's drafts: one key of `localStorage` for each, under a prefix. So the bar and a
 * logout know of them also in a page that has not loaded that entry.
 */
import { peerOf } from '../client/entry-peer.js'
import { type Observable, ObservableValue } from '../client/observable.js'
import type { Room } from '../client/room.js'
import type { AnyRoom } from './any-room.js'
import { eraseJournal, journal } from './draft-journal.js'
import { loginOpenings, openedOf, usualCalls } from './facts.js'
import { keysIn, writeText } from './storage.js'

/**
 * - `present`: the person is at this browser, as far as the page knows.
 * - `ended`: her login has ended. She can type on, and nothing may be sent.
 * - `other`: another account has had the browser since. Her drafts wait, and the page may show none.
 * - `forgotten`: a logout has deleted them, and no more may be stored.
 *
 * Each becomes `present` again when her login is back.
 */
export type DraftState = 'present' | 'ended' | 'other' | 'forgotten'

/** Whether the browser has this person's login now. `silent`: the server has not answered. `faulty`: its `identify` has failed. */
export type Confirmation = 'yes' | 'no' | 'silent' | 'faulty'

export interface DraftPlace {
  readonly user: string
  /** Begins each key of this person's drafts. */
  readonly prefix: string
  readonly state: Observable<DraftState>
  /** Asks the server. Never rejects. */
  confirm(): Promise<Confirmation>
  /** To be called after a key was added or removed, or its `listed` has changed. */
  changed(): void
  /** Only with a login. */
  readonly login?: {
    /** To be called when the app opens a record. */
    resume(): void
    /** Calls `enter` with the account's room, and with a new one whenever her login is back. */
    followRoom(enter: (room: AnyRoom) => void, signal: AbortSignal): void
  }
}

/** The member `listed` of a draft that needs her. It has all that the bar shows, since a page may lack the records' code. */
export interface Listed {
  readonly why: 'refused' | 'question' | 'deleted'
  /** It needs her only from then on, ms since 1970. */
  readonly from?: number | undefined
  readonly kind: string
  /** Undefined for a new record. */
  readonly id?: string | undefined
  readonly name?: string | undefined
  /** The path of the page on which she has changed it. */
  readonly page?: string | undefined
  /** The backend's reason for a refusal. */
  readonly message?: string | undefined
  /** Her changes, if no page can show them. */
  readonly changes?: readonly (readonly [label: string, text: string])[] | undefined
}

/** Each is called when this page has changed the drafts. `deleted` begins the keys that the bar or a logout has deleted. */
const listeners = /* @__PURE__ */ new Set<(deleted?: string) => void>()

/** The keys of the drafts that a form of this page shows, each as often as it does. */
export const shownDrafts: string[] = []

/** Resolves when the person is known. For the promise of `openRoom` with `login`, that is before the room has opened. */
export async function draftPlaceOf<P, S>(given: Room<P, S> | PromiseLike<Room<P, S>>): Promise<DraftPlace> {
  const changed = (): void => tell()
  const later = usualCalls.get(given)
  const { login, followRoom } = loginOpenings.get(later ? (await later).opened : given) ?? openedOf(await given) ?? {}
  if (login && followRoom) {
    const { user } = await login.known
    const { prefix, state } = login
    const confirm = (): Promise<Confirmation> => login.confirm()
    return { user, prefix, state, confirm, changed, login: { resume: () => login.resume(), followRoom } }
  }
  const room = (await given) as AnyRoom
  const [prefix, state] = [prefixOf(room), new ObservableValue<DraftState>('present')]
  listeners.add((deleted) => deleted && prefix.startsWith(deleted) && state.set('forgotten'))
  return { user: room.user, prefix, state, confirm: async () => 'yes', changed }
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

/** Resolves when the journal has lost them too. */
export function deleteDrafts(prefix: string): Promise<void> {
  for (const key of keysIn('localStorage')) if (key.startsWith(prefix)) writeText('localStorage', key, null)
  tell(prefix)
  return eraseJournal(prefix)
}

export function discardDraft(key: string): void {
  writeText('localStorage', key, null)
  tell(key)
  void journal(key)
}

/** Calls `look` whenever a tab of this browser may have added or removed a draft. */
export function followDrafts(look: (deleted?: string) => void, signal: AbortSignal): void {
  listeners.add(look)
  signal.addEventListener('abort', () => listeners.delete(look))
  globalThis.addEventListener?.('storage', () => look(), { signal })
}

function tell(deleted?: string): void {
  for (const listener of [...listeners]) listener(deleted)
}

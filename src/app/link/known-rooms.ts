/**
 * This browser's rooms: a row of JSON for each in `localStorage`, so that two tabs cannot overwrite each other's list.
 * A new row has the key `NAME/SECRET`. The starters of 0.12.0 and 0.13.0 began each key with a constant, also in a
 * room of another name. So a row is known by its form, and its secret tells to which name it belongs.
 */
import { cleanSecret, newKey, tabKeyOf } from '../../client/app-texts.js'
import { RoomAuthError } from '../../client/errors.js'
import { createSecret, roomAddress } from '../../client/secret.js'
import { perPage } from '../per-page.js'
import { isStored, keepText, keysIn, readText, writeText } from '../storage.js'
import type { Verdict } from './door.js'
import { wholeSecret } from './invite.js'

export { cleanSecret, tabKeyOf }

/** A room that this browser has opened. Times are in ms since 1970. */
export interface KnownRoom {
  readonly secret: string
  readonly title: string
  /** This browser has made the room, and was not invited. */
  readonly isOwn: boolean
  readonly openedAt: number
  readonly firstOpenedAt?: number
  /** The passes of the room's links. The one in use comes first. */
  readonly passes?: readonly string[]
  /** The last pass that the server has called the room's. */
  readonly fitted?: string
  /** The pass that this browser has made, until the bar has shown that link. */
  readonly made?: string
  /** The pass that this browser has made, until it has revoked the tickets of the earlier links. */
  readonly endsTickets?: string | undefined
  /** Why the server has refused this browser, until it admits it again. */
  readonly ended?: Verdict | undefined
  /** Set while a room that this browser has made has no work. `declined`: the person has left it by "I have a link". */
  readonly unused?: 'new' | 'declined' | undefined
}

interface Row {
  readonly key: string
  readonly room: KnownRoom
}

/** Each is called when this page has changed the list, or what it knows of a room's unsent work. */
export const listWatchers: () => Set<() => void> = /* @__PURE__ */ perPage(() => new Set())

export function tellOfList(): void {
  for (const tell of listWatchers()) tell()
}

/** False for a secret that is cut off, or that belongs to a room of another name. */
export function isSecretOf(name: string, secret: string): Promise<boolean> {
  if (secret === '') return Promise.resolve(false)
  return roomAddress(name, secret).then(
    () => true,
    (error: unknown) => (error instanceof RoomAuthError ? false : Promise.reject(error)),
  )
}

/** The rooms of all names, the latest first. */
export function allRooms(): KnownRoom[] {
  return merge(readRows(''))
}

/** For each name, the results of `isSecretOf` for the last list. Each of them has derived keys. */
const checked = /* @__PURE__ */ perPage(() => new Map<string, Map<string, Promise<boolean>>>())

/** The rooms of that name, the latest first. */
export async function listRooms(name: string): Promise<KnownRoom[]> {
  const rooms = allRooms()
  const [last, next] = [checked().get(name), new Map<string, Promise<boolean>>()]
  for (const { secret } of rooms) next.set(secret, last?.get(secret) ?? isSecretOf(name, secret))
  checked().set(name, next)
  const fits = await Promise.all(next.values()).catch((error: unknown) => {
    checked().delete(name)
    throw error
  })
  return rooms.filter((_, i) => fits[i])
}

export function findRoom(secret: string): KnownRoom | undefined {
  return merge(readRows(secret))[0]
}

/** `isOwn` counts only for a room that is new to the list. */
export function listAsLatest(name: string, secret: string, isOwn = false): KnownRoom {
  const now = Date.now()
  const known: KnownRoom = findRoom(secret) ?? {
    secret,
    title: '',
    isOwn,
    openedAt: now,
    ...(isOwn && { unused: 'new' }),
  }
  const room = { firstOpenedAt: known.openedAt, ...known, openedAt: now }
  remember(name, room)
  return room
}

/** Lists a new room as this browser's own. Its first `join` founds it. */
export async function makeRoom(name: string): Promise<KnownRoom> {
  const secret = await createSecret(name)
  keepText('sessionStorage', newKey, secret)
  return listAsLatest(name, secret, true)
}

/** True from `makeRoom` until `noteUsed`. */
export function isJustMade(secret: string): boolean {
  return readText('sessionStorage', newKey) === secret
}

export function noteUsed(secret: string): void {
  if (isJustMade(secret)) writeText('sessionStorage', newKey, null)
  amend(secret, 'unused', undefined)
}

/** The person has said that this is not the room that she wants. */
export function noteDeclined(secret: string): void {
  if (findRoom(secret)?.unused) amend(secret, 'unused', 'declined')
}

/** Changes a field of a room that is still in the list. Its row keeps its key, so the name is not needed. */
export function amend<K extends keyof KnownRoom>(secret: string, key: K, value: KnownRoom[K]): void {
  const room = findRoom(secret)
  if (room && room[key] !== value) remember('', { ...room, [key]: value })
}

/** False if the storage has refused the room's row, so that only this page knows it. */
export function outlastsPage(secret: string): boolean {
  return readRows(secret).some(({ key }) => isStored('localStorage', key))
}

/** Stores the room where its row is, or else under its name. */
export function remember(name: string, room: KnownRoom): void {
  const rows = readRows(room.secret)
  const prefix = rows[0] ? rows[0].key.slice(0, -rows[0].room.secret.length) : `${name}/`
  const key = prefix + room.secret
  if (keepText('localStorage', key, JSON.stringify(room)))
    for (const row of rows) if (row.key !== key) writeText('localStorage', row.key, null)
  tellOfList()
}

/** The rows of that secret, or all rows for the empty text. */
function readRows(secret: string): Row[] {
  return keysIn('localStorage').flatMap((key) => {
    const room = wholeSecret.test(key) && key.toLowerCase().includes(secret) && parse(readText('localStorage', key))
    return room && key.endsWith(room.secret) && cleanSecret(room.secret).startsWith(secret) ? { key, room } : []
  })
}

/** Null for any other text, since the app has keys of its own. */
function parse(text: string | null): KnownRoom | null {
  try {
    const room = JSON.parse(text ?? '')
    const types = [room.secret, room.title, room.isOwn, room.openedAt].map((field) => typeof field)
    return types.join() === 'string,string,boolean,number' ? room : null
  } catch {
    return null
  }
}

/** The starter of 0.12.0 stored a row for each spelling of a link. Those become one room. */
function merge(rows: readonly Row[]): KnownRoom[] {
  const rooms = new Map<string, KnownRoom>()
  for (const room of rows.map((row) => row.room).sort((a, b) => b.openedAt - a.openedAt)) {
    const secret = cleanSecret(room.secret)
    const latest = rooms.get(secret) ?? room
    rooms.set(secret, { ...latest, secret, title: latest.title || room.title, isOwn: latest.isOwn || room.isOwn })
  }
  return [...rooms.values()]
}

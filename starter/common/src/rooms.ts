/** A room that this browser has opened. `isOwn`: this browser has made it, and was not invited. */
export type KnownRoom = { secret: string; title: string; isOwn: boolean; openedAt: number; firstOpenedAt?: number }

/** Each room has a key of its own in `localStorage`, so two tabs cannot overwrite each other's list. */
const prefix = 'stand-up/'

export const findRoom = (secret: string): KnownRoom | null => JSON.parse(localStorage[prefix + secret] ?? 'null')
export const remember = (room: KnownRoom): void => localStorage.setItem(prefix + room.secret, JSON.stringify(room))
export const unlist = (secret: string): void => localStorage.removeItem(prefix + secret)

/** The 40 digits of a valid secret. Comity also takes capitals, and ignores what mail programs append to a link. */
export const cleanSecret = (text: string): string => text.slice(0, 40).toLowerCase()

/** Gives a room its title in this browser's list. */
export function nameRoom(secret: string, title: string): void {
  const known = findRoom(secret)
  if (known) remember({ ...known, title })
}

/** The latest room is the first. Rows that were stored with two spellings of one secret become one. */
export function listRooms(): KnownRoom[] {
  for (const row of readRows()) {
    const secret = cleanSecret(row.secret)
    if (secret === row.secret) continue
    const other = findRoom(secret) ?? row
    const [older, newer] = other.openedAt < row.openedAt ? [other, row] : [row, other]
    remember({ ...newer, secret, title: newer.title || older.title, isOwn: newer.isOwn || older.isOwn })
    unlist(row.secret)
  }
  return readRows().reverse()
}

/** The oldest is the first. */
function readRows(): KnownRoom[] {
  const keys = Object.keys(localStorage).filter((key) => key.startsWith(prefix))
  return keys.flatMap((key) => findRoom(key.slice(prefix.length)) ?? []).sort((a, b) => a.openedAt - b.openedAt)
}

export const titleOf = (room: KnownRoom): string =>
  room.title || `Room of ${inWords(room.firstOpenedAt ?? room.openedAt)}`

export const describeVisit = (room: KnownRoom): string => `Last opened ${inWords(room.openedAt)}`

function inWords(time: number): string {
  return new Date(time).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'short' })
}

/** A room that this browser has opened. `isOwn`: this browser has made it, and was not invited. */
export type KnownRoom = { secret: string; title: string; isOwn: boolean; openedAt: number }

/** Each room has a key of its own in `localStorage`, so two tabs cannot overwrite each other's list. */
const prefix = 'stand-up/'

export const findRoom = (secret: string): KnownRoom | null => JSON.parse(localStorage[prefix + secret] ?? 'null')
export const remember = (room: KnownRoom): void => localStorage.setItem(prefix + room.secret, JSON.stringify(room))
export const unlist = (secret: string): void => localStorage.removeItem(prefix + secret)

/** The latest room is the first. */
export function listRooms(): KnownRoom[] {
  const keys = Object.keys(localStorage).filter((key) => key.startsWith(prefix))
  return keys.flatMap((key) => findRoom(key.slice(prefix.length)) ?? []).sort((a, b) => b.openedAt - a.openedAt)
}

export function describeVisit({ openedAt }: KnownRoom): string {
  return `Opened ${new Date(openedAt).toLocaleString(undefined, { dateStyle: 'medium', timeStyle: 'short' })}`
}

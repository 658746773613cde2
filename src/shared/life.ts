/** Names of the Web Locks and databases by which the tabs of one browser find each other (L1). */

interface LifeId {
  readonly counter: number
  readonly nonce: string
}

/**
 * So long after its database has confirmed that it is the newest life, a voter may speak (F3), ms. A tab that
 * opens the database of a life that may still run waits for as long before it uses it. Idle
 * hosts take a turn every second, and a lease lasts 10 s.
 */
export const trustedFor = 3_000

/** An incarnation as text, for the names of locks and channels. */
export function lifeOf({ counter, nonce }: LifeId): string {
  return `${counter}.${nonce}`
}

/** Guards the database of an identity. The worker holds it (L1). */
export function identityLockName(room: string, peerId: string): string {
  return `comity:identity:${room}:${peerId}`
}

/** Shows that the page of this life exists. The page holds it, and other tabs watch it (L1). */
export function lifeLockName(peerId: string, life: LifeId): string {
  return lifeLockPrefix(peerId) + lifeOf(life)
}

/** What the life locks of all lives of a peer begin with. */
export function lifeLockPrefix(peerId: string): string {
  return `comity:life:${peerId}:`
}

/**
 * Held by a worker while it checks whether that tab is dead, and for as long as it carries on the
 * dead tab's log (L1, L4).
 */
export function keptLockName(room: string, peerId: string): string {
  return `comity:kept:${room}:${peerId}`
}

/**
 * Held by the worker of this peer. When another tab takes the lock away, the worker takes it back:
 * so the other tab sees that the worker runs.
 */
export function awakeLockName(room: string, peerId: string): string {
  return `comity:awake:${room}:${peerId}`
}

/**
 * Held by a tab that wants to be this peer itself. The tab that carries on the peer's log then
 * gives it up.
 */
export function wantedLockName(room: string, peerId: string): string {
  return `comity:wanted:${room}:${peerId}`
}

/**
 * Held by each tab that has joined the room. While it is held, tabs that cannot find the room on a
 * disk do not found it again (N1).
 */
export function memoryRoomLockName(room: string): string {
  return `comity:memory:${room}`
}

/** Allows one founding of a room at a time in a browser (N1). */
export function foundingLockName(room: string): string {
  return `comity:found:${room}`
}

/** Held while the browser deletes what it has of the room. A tab that joins waits for that. */
export function forgettingLockName(room: string): string {
  return `comity:forget:${room}`
}

/** The database with the room's variables, which all tabs of a browser share. */
export function variablesName(room: string): string {
  return `comity:${room}:variables`
}

/** What the names of the databases with the room's Yjs documents begin with. The quotes end the room's name. */
export function yjsPrefix(room: string): string {
  return `comity-yjs:${JSON.stringify(room)}:`
}

/** The database with the last sealed copy from the room's mailbox. */
export function mailboxName(room: string): string {
  return `comity-mailbox:${room}`
}

/**
 * The longest time that a peer stays after its page has asked it to leave, ms (M8). Over the slowest
 * supported links a hand-over and a change of members take about half of it.
 */
export const leaveWithinMax = 30_000

/**
 * The browser's own locks, kept from before the page can replace `navigator.locks` by `room.locks`.
 * A life must not wait for its own room, and a private lock of Comity must not become one of the room.
 */
export const browserLocks: LockManager = globalThis.navigator?.locks

/** Whether an invited person's page may get its room before the later chunk, which has the room's mailbox. */

let isAllowed: boolean | undefined

/** For a page that `comity/vite` has not built. `forbidEarlyRooms` wins in either order. */
export function allowEarlyRooms(): void {
  isAllowed ??= true
}

/** For an entry whose calls may use a room's mailbox. */
export function forbidEarlyRooms(): void {
  isAllowed = false
}

/** `comity/vite` tells it by a tag in the page. */
export function mayLackMailbox(): boolean {
  return isAllowed ?? document.querySelector('meta[name=comity-first-visit]') !== null
}

/**
 * Remembers that the browser has deleted the site's databases. One page or worker is told, and all
 * rooms are affected. So the time goes into `localStorage`, which has files of its own.
 */
const key = 'comity:storage-lost'

/** The time of a loss that `localStorage` has not taken, ms since 1970. */
let unsaved: number | null = null

/** Records a loss at the present time, and warns in the console. `cause` has the browser's words. */
export function noteStorageLoss(cause: string): void {
  console.warn(`comity: the browser has deleted all databases of this site, with its copies of all rooms: ${cause}`)
  unsaved = Date.now()
  try {
    localStorage.setItem(key, String(unsaved))
    unsaved = null
  } catch {
    // It is full or forbidden, so only this page knows.
  }
}

/** The time of the last loss that a page of this site has recorded, ms since 1970, or null. */
export function storageLostAt(): number | null {
  try {
    return unsaved ?? (Number(localStorage.getItem(key)) || null)
  } catch {
    return null
  }
}

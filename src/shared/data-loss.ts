/**
 * How Chromium shows a damaged database. With LevelDB it deletes all databases of the site, and tells the first one
 * that opens. With SQLite each database has a file, which is emptied, is missing, or stays damaged.
 */

/** No standard has these members of `upgradeneeded`. */
interface Upgrade extends IDBVersionChangeEvent {
  readonly dataLoss?: 'none' | 'total'
  readonly dataLossMessage?: string
}

/** Hears of a lost database. A `cause` of null says only that the database was created, perhaps for the first time. */
export type LossListener = (cause: string | null, database: string) => void

/** Calls `tell` if this `upgradeneeded` event creates the database, with the browser's own words if it reports a loss. */
export function checkDataLoss(
  { dataLoss, dataLossMessage = '', oldVersion, target }: Upgrade,
  tell: LossListener,
): void {
  if (oldVersion === 0) tell(dataLoss === 'total' ? dataLossMessage : null, (target as IDBOpenDBRequest).result.name)
}

/** True for the error of a single file that the browser can neither open nor delete. A failing disk has other words. */
export function isUnusable(error: unknown): boolean {
  return /Internal error (opening database with|creating database backend)/.test(String(error))
}

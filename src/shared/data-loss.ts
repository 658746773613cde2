/**
 * Chromium deletes all databases of a site when it finds their files damaged. It tells only the
 * first database that opens afterwards, by two members of `upgradeneeded` that no standard has.
 */
interface Upgrade extends IDBVersionChangeEvent {
  readonly dataLoss?: 'none' | 'total'
  readonly dataLossMessage?: string
}

/** Calls `tell` with the browser's own words if this `upgradeneeded` event reports such a loss. */
export function checkDataLoss({ dataLoss, dataLossMessage = '' }: Upgrade, tell: (cause: string) => void): void {
  if (dataLoss === 'total') tell(dataLossMessage)
}

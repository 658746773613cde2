import type { Failure } from './failure.js'

/** Why a peer cannot use its disk. Part of the public API: a reason is never renamed. */
export type StorageReason =
  /** There is not enough space for what was to be written. */
  | 'quota'
  /** The database was deleted, and with it the log and the identity. */
  | 'cleared'
  /** The browser has closed the database: its data was cleared, or the disk has failed. */
  | 'closed'
  /** Another tab with newer code has upgraded the database. This page has to be reloaded. */
  | 'upgraded'
  /** The database was written by newer code than that of this page, which has to be reloaded. */
  | 'newer-schema'
  /** The database does not open, because another tab with older code keeps it open. */
  | 'blocked'
  /**
   * The database did not open in time: the disk is slow, or a tab that does not run is in the way.
   */
  | 'slow'
  /** A later life of this identity has taken over the database (F3). */
  | 'taken-over'
  /** The browser has taken away the lock of the identity (L3). */
  | 'lock-lost'
  /**
   * The disk with this tab's data does not open now. Reloading the page helps. (In private mode a
   * peer uses memory instead.)
   */
  | 'unavailable'
  /** Any other error of the browser. */
  | 'failed'

/** A failure of the disk, as an error for promises. */
export class StorageFault extends Error {
  override readonly name = 'StorageFault'
  readonly reason: StorageReason

  constructor(reason: StorageReason, message: string, options: { readonly cause?: unknown } = {}) {
    super(message, options)
    this.reason = reason
  }
}

/**
 * The fault for an error of the browser. `otherwise`: the reason if the error's name does not tell.
 */
export function storageFaultOf(error: unknown, otherwise: StorageReason = 'failed'): StorageFault {
  if (error instanceof StorageFault) return error
  const name = error instanceof Error ? error.name : ''
  const message = error instanceof Error ? `${error.name}: ${error.message}` : String(error)
  const reason = name === 'QuotaExceededError' ? 'quota' : name === 'VersionError' ? 'newer-schema' : otherwise
  return new StorageFault(reason, message, { cause: error })
}

/** The fault as a failure for the page. `what`: the consequence, such as 'the log cannot be reached'. */
export function storageFailure(error: unknown, what: string): Failure {
  const { reason, message } = storageFaultOf(error)
  return { code: 'storage', message: `${what}: ${message}`, details: { reason } }
}

/** Another tab has taken this life's disk over, since its page stood still. */
export function isTakenOver({ code, details }: Failure): boolean {
  return code === 'storage' && details?.['reason'] === 'taken-over'
}

/** The browser has aborted a write or closed a database, and the disk is not full: what is opened anew may be written again. */
export function isWriteLost({ code, details }: Failure): boolean {
  return code === 'storage' && (details?.['reason'] === 'failed' || details?.['reason'] === 'closed')
}

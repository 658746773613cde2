/** The error of `comity/records`. */
import { ComityError } from '../client/comity-error.js'

/** A record could not be loaded or saved. Its `code` is `record`. */
export class RecordError extends ComityError {
  override readonly name = 'RecordError'
  /**
   * - `malformed`: an answer of `load` or `save`, or a value of the form, is not what a record can hold.
   * - `deleted`: the backend no longer has the record.
   * - `timeout`: `load` or `save` has not answered.
   * - `login`: she has logged out, or another account has the browser.
   * - `backend`: it has failed in another page, or has thrown something that is no `Error`, which is the `cause`.
   */
  readonly reason: 'malformed' | 'deleted' | 'timeout' | 'login' | 'backend'
  /** The place of a malformed value, such as `version` or `values.contacts.0.since`. */
  readonly field: string | undefined

  constructor(reason: RecordError['reason'], message: string, more: { field?: string; cause?: unknown } = {}) {
    super('record', message, more)
    this.reason = reason
    this.field = more.field
  }
}

/** `source` names the call or the form that gave the value. */
export function malformed(source: string, field: string, expected: string, found: string): RecordError {
  return new RecordError('malformed', `${source}: ${field} has to be ${expected}, got ${found}`, { field })
}

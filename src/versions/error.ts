import { ComityError } from '../client/errors.js'

/**
 * - `no-mailbox`: the room has no mailbox, where its versions would be.
 * - `keeper`: the room has a keeper, so its mailbox is not in use.
 * - `gone`: the version was deleted, has expired, or has never existed.
 */
export type VersionsReason = 'no-mailbox' | 'keeper' | 'gone'

/** A room cannot have versions, or lacks one. Its `code` is `conflict` for `gone`, and else `unsupported`. */
export class VersionsError extends ComityError {
  override readonly name = 'VersionsError'
  readonly reason: VersionsReason

  constructor(reason: VersionsReason, message: string) {
    super(reason === 'gone' ? 'conflict' : 'unsupported', message)
    this.reason = reason
  }
}

/** The option `mailbox` of `createSignalingServer`. */
import type { MailboxStorage } from '../../shared/mailbox.js'
import { completeMailboxLimits, type MailboxLimits } from './limits.js'

/** Has either `directory` or `storage`. */
export type MailboxOptions = { readonly limits?: MailboxLimits } & (
  | {
      /**
       * The folder for the copies, which one server at a time uses. Created if missing.
       *
       * It has a folder for each box, and a file for each copy. A box with several copies also has the file `order`.
       * `usage.json` counts how long each box has been unused, so an old backup or a wrong clock expires no box.
       */
      readonly directory: string
      readonly storage?: undefined
    }
  | {
      /**
       * A storage that several processes can share, such as a table. Its boxes have 64 hex digits. Its own
       * quota and expiry take the place of the limits `bytes`, `roomBoxes` and `unusedMs`.
       *
       * - `list` has to show the box at one instant, with each `put` that has resolved in any process.
       * - A `put` over a copy of the same id keeps that copy's place in the order.
       * - The server has checked access, limits and the copy's hash, and `replaces` never has `id`.
       * - A call fails if it takes longer than `stalledMs`.
       */
      readonly storage: MailboxStorage
      readonly directory?: undefined
    }
)

/** Throws TypeError for an option that cannot work. `isShared`: other processes serve the same rooms. */
export function checkMailboxOptions(options: MailboxOptions, isShared: boolean): void {
  const { directory, storage, limits, ...others } = { ...options }
  if ((directory === undefined) === (storage === undefined))
    throw new TypeError('mailbox: expected either { directory } or { storage }')
  const [unknown] = Object.keys(others)
  if (unknown !== undefined) throw new TypeError(`mailbox.${unknown}: expected only directory, storage and limits`)
  completeMailboxLimits(limits)
  if (storage === undefined) {
    if (typeof directory !== 'string' || directory === '') throw new TypeError('mailbox.directory: expected a path')
    if (isShared)
      throw new TypeError(
        'mailbox: expected no directory beside redis, since each process would have other copies: give createSignalingServer a { storage } that they share, or run one more server for the mailboxes',
      )
    return
  }
  if ((['list', 'get', 'put'] as const).some((name) => typeof storage?.[name] !== 'function'))
    throw new TypeError('mailbox.storage: expected the functions list, get and put')
  const idle = (['bytes', 'roomBoxes', 'unusedMs'] as const).find((name) => limits?.[name] !== undefined)
  if (idle)
    throw new TypeError(`mailbox.limits.${idle}: expected a directory, since a storage has its own quota and expiry`)
}

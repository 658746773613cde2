/** The second argument of `mailbox()`. */
import { checkMembers, typeOf } from '../client/arguments.js'

export interface MailboxOptions {
  /**
   * A room above 32 KB sends only what has changed, and no whole copy each time. Pages of 0.11.0 cannot read such a
   * box. Default: true with `defaults: '2027-02'`, and else false.
   */
  changes?: boolean | undefined
  /**
   * A page that reaches the server goes on without absent members, and a page that is cut off writes a draft.
   * Default: true with `defaults: '2027-02'`, and else false.
   */
  witness?: boolean | undefined
}

/**
 * Lets `servers.map(mailbox)` compile: a number fits a type of optional members only if it has one of them. A union with
 * `number` would break each wrapper that reads the options.
 */
export interface MayBeIndex {
  readonly toFixed?: unknown
}

export type MailboxSettings = Readonly<Record<keyof MailboxOptions, boolean>>

/** Returns a copy. A number is the index that `servers.map(mailbox)` passes, and sets nothing. Throws `TypeError`. */
export function checkOptions(options: unknown): MailboxOptions {
  const given = checkMembers(typeof options === 'number' ? {} : options, 'options')
  const flag = (name: keyof MailboxOptions): boolean | undefined => {
    const value = given[name]
    if (value === undefined || typeof value === 'boolean') return value
    throw new TypeError(`options.${name}: expected true or false, got ${typeOf(value)}`)
  }
  return { changes: flag('changes'), witness: flag('witness') }
}

/** `defaults` is the dated set of the page's `join`. An explicit option wins. */
export function settingsOf(given: MailboxOptions, defaults: object | undefined): MailboxSettings {
  const usual = (defaults as { mailbox?: MailboxOptions } | undefined)?.mailbox
  return { changes: given.changes ?? usual?.changes ?? false, witness: given.witness ?? usual?.witness ?? false }
}

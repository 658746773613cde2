/** The options of `comity signal` and `comity serve` for mailboxes. */
import { resolve } from 'node:path'
import { hasPasses } from '../signaling/mailbox/directory.js'
import { defaultMailboxLimits } from '../signaling/mailbox/limits.js'
import { passDirectory, revocableConflicts, type WithPassDirectory } from '../signaling/server/revocable.js'
import type { SignalingServerOptions } from '../signaling/server/server.js'
import { defaultMailboxOf, prepareDefaultMailbox } from './default-mailbox.js'
import { type readFlags, UsageError } from './mistake.js'

export const mailboxFlags = {
  mailbox: { type: 'string' },
  'no-mailbox': { type: 'boolean' },
  'mailbox-limit': { type: 'string', multiple: true },
  revocable: { type: 'boolean' },
  'no-revocable': { type: 'boolean' },
} as const

export const mailboxHelp = `  --mailbox DIRECTORY  stores a sealed copy of each room there    COMITY_MAILBOX, default .mailbox/serve,
                                                                  or A.mailbox beside --state A.json
  --no-mailbox         stores no copies, as with --redis          an empty COMITY_MAILBOX
  --no-revocable       lets no member replace a room's link or    COMITY_REVOCABLE=0
                       delete the room. Replaced links stay dead
  --revocable          starts only if members can do both         COMITY_REVOCABLE=1
  --mailbox-limit NAME=NUMBER
                       repeatable; names and defaults:
${Object.entries(defaultMailboxLimits)
  .map(([name, value]) => `                         ${name}=${Number.isFinite(value) ? value : '(none)'}`)
  .join('\n')}`

/**
 * The server's option `mailbox`, unless it is turned off or has no place. `stateFile` is one that the user has named.
 * Rejects with `UsageError`.
 */
export async function readMailbox(
  given: ReturnType<typeof readFlags<typeof mailboxFlags>>,
  { COMITY_MAILBOX }: NodeJS.ProcessEnv,
  { stateFile, redis }: SignalingServerOptions,
  warn: (line: string) => void,
): Promise<Pick<SignalingServerOptions, 'mailbox'> & WithPassDirectory> {
  const { mailbox: named = COMITY_MAILBOX, 'mailbox-limit': texts = [], 'no-mailbox': isOff } = given
  if (given.mailbox === '') throw new UsageError('--mailbox: expected a directory. --no-mailbox turns mailboxes off')
  if (isOff && given.mailbox) throw new UsageError('--no-mailbox: expected no --mailbox')
  const limits = Object.fromEntries(texts.map(readLimit))
  // With Redis, each process would have other copies.
  if (isOff || named === '' || (redis && named === undefined)) {
    if (texts.length > 0) throw new UsageError('--mailbox-limit: expected a server with mailboxes')
    return passesIn(named || defaultMailboxOf(stateFile))
  }
  const directory = named ?? (await prepareDefaultMailbox(stateFile, warn))
  return directory === undefined ? passesIn(defaultMailboxOf(stateFile)) : { mailbox: { directory, limits } }
}

async function passesIn(directory: string): Promise<WithPassDirectory> {
  return (await hasPasses(directory)) ? { [passDirectory]: directory } : {}
}

/** The line about mailboxes that a server prints when it has started. */
export function describeMailbox({ mailbox, redis }: SignalingServerOptions): string {
  if (mailbox?.directory) return `Mailboxes are in ${resolve(mailbox.directory)}`
  return `Mailboxes are off${redis ? ', since the processes of one Redis share no folder' : ''}`
}

/** The server's option `revocable`, if a flag or the environment gives it. `options` are its others. Throws `UsageError`. */
export function readRevocable(
  given: ReturnType<typeof readFlags<typeof mailboxFlags>> & { readonly keep?: string | undefined },
  { COMITY_REVOCABLE = '' }: NodeJS.ProcessEnv,
  { mailbox, authorize, redis }: SignalingServerOptions,
): Pick<SignalingServerOptions, 'revocable'> {
  if (given.revocable && given['no-revocable']) throw new UsageError('--no-revocable: expected no --revocable')
  if (!given.revocable) {
    if (given['no-revocable'] || /^(0|false)$/i.test(COMITY_REVOCABLE)) return { revocable: false }
    if (COMITY_REVOCABLE === '') return {}
    if (!/^(1|true)$/i.test(COMITY_REVOCABLE))
      throw new UsageError(`COMITY_REVOCABLE: expected 1 or 0, got ${JSON.stringify(COMITY_REVOCABLE)}`)
  }
  const expect = (what: string): never => {
    throw new UsageError(`${given.revocable ? '--revocable' : 'COMITY_REVOCABLE'}: expected ${what}`)
  }
  if (authorize) expect(`no --token-key-file or COMITY_TOKEN_KEY, since ${revocableConflicts.authorize}`)
  if (given.keep !== undefined) expect(`no --keep, since ${revocableConflicts.keep}`)
  if (redis) expect(`no --redis or COMITY_REDIS_URL, since ${revocableConflicts.redis}`)
  if (!mailbox) expect('a server with mailboxes, where it stores the passes of rooms')
  return { revocable: true }
}

function readLimit(text: string): [string, number] {
  const [, name = '', number] = /^(\w+)=(\d+)$/.exec(text) ?? []
  if (Object.hasOwn(defaultMailboxLimits, name)) return [name, Number(number)]
  const names = Object.keys(defaultMailboxLimits).join(', ')
  throw new UsageError(`--mailbox-limit: expected NAME=NUMBER with a name of ${names}, got ${JSON.stringify(text)}`)
}

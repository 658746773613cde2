/** The options of `comity signal` and `comity serve` for mailboxes. */
import { defaultMailboxLimits } from '../signaling/mailbox/limits.js'
import { revocableConflicts } from '../signaling/server/revocable.js'
import type { SignalingServerOptions } from '../signaling/server/server.js'
import { type readFlags, UsageError } from './mistake.js'

export const mailboxFlags = {
  mailbox: { type: 'string' },
  'mailbox-limit': { type: 'string', multiple: true },
  revocable: { type: 'boolean' },
} as const

export const mailboxHelp = `  --mailbox DIRECTORY  stores a sealed copy of each room there, for pages
                       with the option mailbox                    COMITY_MAILBOX
  --revocable          lets each member of a private room replace its link,
                       or delete it for everyone. Needs --mailbox COMITY_REVOCABLE=1
  --mailbox-limit NAME=NUMBER
                       repeatable; names and defaults:
${Object.entries(defaultMailboxLimits)
  .map(([name, value]) => `                         ${name}=${value}`)
  .join('\n')}`

/** The server's option `mailbox`, if the flags or the environment ask for one. Throws `UsageError`. */
export function readMailbox(
  given: ReturnType<typeof readFlags<typeof mailboxFlags>>,
  { COMITY_MAILBOX }: NodeJS.ProcessEnv,
): Pick<SignalingServerOptions, 'mailbox'> {
  const { mailbox: directory = COMITY_MAILBOX || undefined, 'mailbox-limit': limits = [] } = given
  if (directory === '') throw new UsageError('--mailbox: expected a directory')
  if (directory !== undefined) return { mailbox: { directory, limits: Object.fromEntries(limits.map(readLimit)) } }
  if (limits.length > 0) throw new UsageError('--mailbox-limit: expected --mailbox DIRECTORY too')
  return {}
}

/** The server's option `revocable`, if the flag or the environment asks for it. `options` are its others. Throws `UsageError`. */
export function readRevocable(
  given: { readonly revocable?: boolean | undefined; readonly keep?: string | undefined },
  { COMITY_REVOCABLE = '' }: NodeJS.ProcessEnv,
  { mailbox, authorize, redis }: SignalingServerOptions,
): Pick<SignalingServerOptions, 'revocable'> {
  if (!given.revocable) {
    if (/^(0|false|)$/i.test(COMITY_REVOCABLE)) return {}
    if (!/^(1|true)$/i.test(COMITY_REVOCABLE))
      throw new UsageError(`COMITY_REVOCABLE: expected 1 or 0, got ${JSON.stringify(COMITY_REVOCABLE)}`)
  }
  const expect = (what: string): never => {
    throw new UsageError(`${given.revocable ? '--revocable' : 'COMITY_REVOCABLE'}: expected ${what}`)
  }
  if (authorize) expect(`no --token-key-file or COMITY_TOKEN_KEY, since ${revocableConflicts.authorize}`)
  if (given.keep !== undefined) expect(`no --keep, since ${revocableConflicts.keep}`)
  if (redis) expect(`no --redis or COMITY_REDIS_URL, since ${revocableConflicts.redis}`)
  if (!mailbox) expect('--mailbox DIRECTORY too, where the server stores the passes of rooms')
  return { revocable: true }
}

function readLimit(text: string): [string, number] {
  const [, name = '', number] = /^(\w+)=(\d+)$/.exec(text) ?? []
  if (Object.hasOwn(defaultMailboxLimits, name)) return [name, Number(number)]
  const names = Object.keys(defaultMailboxLimits).join(', ')
  throw new UsageError(`--mailbox-limit: expected NAME=NUMBER with a name of ${names}, got ${JSON.stringify(text)}`)
}

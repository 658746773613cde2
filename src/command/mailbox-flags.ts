/** The options of `comity signal` and `comity serve` for mailboxes. */
import { defaultMailboxLimits } from '../signaling/mailbox/limits.js'
import type { SignalingServerOptions } from '../signaling/server/server.js'
import { type readFlags, UsageError } from './mistake.js'

export const mailboxFlags = {
  mailbox: { type: 'string' },
  'mailbox-limit': { type: 'string', multiple: true },
} as const

export const mailboxHelp = `  --mailbox DIRECTORY  stores a sealed copy of each room there, for pages
                       with the option mailbox                    COMITY_MAILBOX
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

function readLimit(text: string): [string, number] {
  const [, name = '', number] = /^(\w+)=(\d+)$/.exec(text) ?? []
  if (Object.hasOwn(defaultMailboxLimits, name)) return [name, Number(number)]
  const names = Object.keys(defaultMailboxLimits).join(', ')
  throw new UsageError(`--mailbox-limit: expected NAME=NUMBER with a name of ${names}, got ${JSON.stringify(text)}`)
}

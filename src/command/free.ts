/** The command `comity free`: lets a room be founded again whose keeper is gone. It prints one line for each server. */
import process from 'node:process'
import { hideLogin } from '../signaling/client/login.js'
import { type Freeing, roomLengthMax } from '../signaling/protocol.js'
import { readAccess, tokenFlags } from './access.js'
import { freeName } from './free-name.js'
import { readUrls } from './keep.js'
import { readArguments, UsageError } from './mistake.js'

const flags = {
  signaling: { type: 'string', multiple: true },
  ...tokenFlags,
  help: { type: 'boolean', short: 'h' },
} as const

const help = `comity free ROOM --signaling URL [options]

A signaling server that has seen the keeper of a room lets no page found that room again.
This command frees the name, for a keeper that is gone for good. The next page founds an empty room.
ROOM is the name of an open room, or the address of a private one.

  --signaling URL        the server that the pages use; repeatable
  --token-key-file FILE  has the key of a server with tokens      COMITY_TOKEN_KEY (the key itself)
  --token-file FILE      has a token that your app has issued
  --help
`

const outcomes: Readonly<Record<Freeing, string>> = {
  freed: 'has freed the name',
  unknown: 'knows no keeper of a room with this name or address',
  online: 'has not freed the name: a keeper with this room is online. Stop it first',
  stored: 'has not freed the name: its own keeper has this room. Stop the server, and call forget() with its directory',
}

/** Sets the exit code to 1 if a server has not answered, or still holds the name. Throws `UsageError` for a wrong option. */
export async function free(args: readonly string[]): Promise<void> {
  const { values: given, positionals } = readArguments('free', args, flags, true)
  if (given.help) {
    process.stdout.write(help)
    return
  }
  const [address = ''] = positionals
  if (positionals.length !== 1 || address === '' || address.length > roomLengthMax)
    throw new UsageError(`expected one room of 1 to ${roomLengthMax} characters. See comity free --help`)
  const urls = readUrls(given.signaling)
  const token = readAccess(given)(address).token?.()
  for (const url of urls) {
    const outcome = await freeName(url, { address, token }).catch((error: Error) => error)
    if (outcome === 'freed' || outcome === 'unknown') {
      process.stdout.write(`${hideLogin(url)} ${outcomes[outcome]}\n`)
      continue
    }
    const text = outcome instanceof Error ? `has not freed the name: ${outcome.message}` : outcomes[outcome]
    process.stderr.write(`comity free: ${hideLogin(url)} ${text}\n`)
    process.exitCode = 1
  }
}

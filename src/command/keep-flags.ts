/** The options of `comity signal` that make it a keeper. */
import type { SignalingServerOptions } from '../signaling/server/server.js'
import { type readFlags, UsageError } from './mistake.js'
import { followSecrets } from './secrets-file.js'

export const keepFlags = {
  keep: { type: 'string' },
  voters: { type: 'string' },
  secrets: { type: 'string' },
  public: { type: 'boolean' },
  'keep-limit': { type: 'string', multiple: true },
} as const

export const keepHelp = `  --keep DIRECTORY     stays in every room as a member, and stores it there. Needs
                       lmdb, node-datachannel, yjs, and beyond loopback tokens
                       or --public
  --voters all|keepers which members vote. With keepers, locks work whichever
                       browsers have gone, and wait while the server is down   default all
  --secrets FILE       has a line SECRET NAME for each private room to keep
  --public             keeps rooms for every client, without tokens
  --keep-limit NAME=NUMBER
                       repeatable: rooms=10000, openRooms=500, bytes=10737418240, lingerMs=30000,
                       and for the Yjs documents of a room documents=1000, documentBytes=31457280`

/** The server's option `keep`, if the flags ask for one. Throws `UsageError`. */
export async function readKeep(
  given: ReturnType<typeof readFlags<typeof keepFlags>>,
  { host = '', trustProxy, authorize }: SignalingServerOptions,
  log: (line: string) => void,
): Promise<Pick<SignalingServerOptions, 'keep'>> {
  const { keep: directory, secrets } = given
  if (directory === undefined) {
    const stray = (['voters', 'secrets', 'public', 'keep-limit'] as const).find((name) => given[name] !== undefined)
    if (stray) throw new UsageError(`--${stray}: expected --keep DIRECTORY too`)
    return {}
  }
  if (directory === '') throw new UsageError('--keep: expected a directory')
  const isLocal = /^(localhost|::1|127(\.\d+){3})$/.test(host) && !trustProxy
  if (!isLocal && !authorize && !given.public)
    throw new UsageError(
      '--keep lets every client fill the disk: add --token-key-file, or --host 127.0.0.1 without a proxy, or accept that with --public',
    )
  const limits = Object.fromEntries((given['keep-limit'] ?? []).map(readLimit))
  return {
    keep: {
      directory,
      voters: readVoters(given.voters),
      limits,
      log,
      ...(secrets !== undefined && { secretOf: await followSecrets(secrets, log) }),
    },
  }
}

/** The value of `--voters`. Throws `UsageError`. */
export function readVoters(text = 'all'): 'all' | 'keepers' {
  if (text === 'all' || text === 'keepers') return text
  throw new UsageError(`--voters: expected all or keepers, got ${JSON.stringify(text)}`)
}

/** The keeper checks the name. */
function readLimit(text: string): [string, number] {
  const [, name, number] = /^(\w+)=(\d+)$/.exec(text) ?? []
  if (name === undefined) throw new UsageError(`--keep-limit: expected NAME=NUMBER, got ${JSON.stringify(text)}`)
  return [name, Number(number)]
}

/** The command `comity keep`: a keeper of named rooms, on any machine. It prints one line to stdout when it runs. */
import process from 'node:process'
import { KeeperDirectory } from '../keeper/keep-directory.js'
import { defaultDocumentLimits } from '../keeper/keep-documents.js'
import { KeptRoom } from '../keeper/keep-room.js'
import { roomNameMax } from '../shared/secret.js'
import { parseSignalingUrls } from '../signaling/client/urls.js'
import { readAccess, tokenFlags } from './access.js'
import { freeDeletedNames } from './free-name.js'
import { readVoters } from './keep-flags.js'
import { readArguments, UsageError } from './mistake.js'
import { readSecrets } from './secrets-file.js'

const flags = {
  signaling: { type: 'string', multiple: true },
  room: { type: 'string', multiple: true },
  voters: { type: 'string' },
  secrets: { type: 'string' },
  limit: { type: 'string', multiple: true },
  ...tokenFlags,
  admission: { type: 'string' },
  help: { type: 'boolean', short: 'h' },
} as const

const help = `comity keep DIRECTORY --signaling URL --room NAME... [options]

Stays in these rooms as a member, and stores them in DIRECTORY. So a page finds what
was written while it was closed. While it is down, no page founds these rooms again:
see comity free --help. Needs the packages lmdb, node-datachannel and yjs.

  --signaling URL      the server that the pages use; repeatable
  --room NAME...       the rooms to keep; repeatable              default all of --secrets
  --secrets FILE       has a line SECRET NAME for each private room.
                       A name that it lacks is an open room
  --voters all|keepers which members vote                         default all
                       With keepers, locks work whichever browsers have gone, and need
                       most keepers. Run one keeper or three, all with this flag
  --limit NAME=NUMBER  repeatable, for the Yjs documents of each room: documents=1000, documentBytes=31457280
  --token-key-file FILE
                       the key of a server that requires tokens   COMITY_TOKEN_KEY (the key itself)
  --token-file FILE    has a token that your app has issued; read for each connection
  --admission server   for a server with userOf
  --help
`

interface Wanted {
  readonly name: string
  /** The name by which servers know the room. */
  readonly address: string
  readonly secret?: string
}

/** Runs until the process gets SIGINT or SIGTERM. Resolves once all rooms are open. */
export async function keep(args: readonly string[]): Promise<void> {
  const { values: given, positionals } = readArguments('keep', args, flags, true)
  if (given.help) {
    process.stdout.write(help)
    return
  }
  const [path, ...moreRooms] = positionals
  const isFirst = moreRooms.length === 0 || (given.room !== undefined && args[0] === path)
  if (!path || !isFirst) throw new UsageError('expected one directory, before the options. See comity keep --help')
  const signaling = readUrls(given.signaling)
  const voters = readVoters(given.voters)
  const wanted = await readRooms([...(given.room ?? []), ...moreRooms], given.secrets)
  const access = readAccess(given)
  const limits = { ...readLimits(given.limit), bytes: Number.POSITIVE_INFINITY }
  // The keeper outlives the reader of its log.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {})
  const log = (line: string): void => void process.stderr.write(`comity keep: ${line}\n`)
  const directory = await KeeperDirectory.open(path, { limits, log })
  const stopping = new AbortController()
  const tokenOf = (room: string) => access(room).token?.()
  const freed = freeDeletedNames(directory, { urls: signaling, tokenOf, log, signal: stopping.signal })
  const rooms = wanted.map(({ name, address, secret }) => {
    return new KeptRoom({
      directory,
      voters,
      name,
      join: { signaling, ...access(address), ...(secret !== undefined && { secret }) },
      log: (text) => process.stderr.write(`comity keep: the room ${JSON.stringify(name)} ${text}\n`),
      onStored: () => void directory.add(address),
    })
  })
  const stop = async (): Promise<void> => {
    // A second signal ends the process at once, by its default action.
    process.removeAllListeners('SIGINT')
    process.removeAllListeners('SIGTERM')
    stopping.abort()
    await Promise.allSettled([freed, ...rooms.map((room) => room.close())])
    await directory.close()
  }
  process.once('SIGINT', stop)
  process.once('SIGTERM', stop)
  // A room that fails says so itself, and stops alone.
  await Promise.allSettled(rooms.map((room) => room.start()))
  process.stdout.write(`keeping ${rooms.length} ${rooms.length === 1 ? 'room' : 'rooms'} in ${directory.path}\n`)
}

/** Throws `UsageError`. */
export function readUrls(given: readonly string[] | undefined): string[] {
  if (!given) throw new UsageError('--signaling: expected the URL of the signaling server that the pages use')
  try {
    return parseSignalingUrls(given)
  } catch (error) {
    throw new UsageError(`--${(error as Error).message}`)
  }
}

function readLimits(given: readonly string[] = []): typeof defaultDocumentLimits {
  const limits = { ...defaultDocumentLimits }
  for (const text of given) {
    const [, name, number] = /^(documents|documentBytes)=([1-9]\d{0,14})$/.exec(text) ?? []
    if (name === undefined)
      throw new UsageError(`--limit: expected documents=NUMBER or documentBytes=NUMBER, got ${JSON.stringify(text)}`)
    limits[name as keyof typeof limits] = Number(number)
  }
  return limits
}

async function readRooms(names: readonly string[], secretsFile: string | undefined): Promise<Wanted[]> {
  if (names.some(({ length }) => length === 0 || length > roomNameMax))
    throw new UsageError(`--room: expected a name of 1 to ${roomNameMax} characters`)
  const secrets = secretsFile === undefined ? [] : [...(await readSecrets(secretsFile))]
  const closed = secrets
    .map(([address, room]) => ({ address, ...room }))
    .filter(({ name }) => names.length === 0 || names.includes(name))
  const open = [...new Set(names)].filter((name) => !closed.some((room) => room.name === name))
  if (open.length + closed.length === 0) throw new UsageError('--room: expected the name of a room to keep')
  return [...closed, ...open.map((name) => ({ name, address: name }))]
}

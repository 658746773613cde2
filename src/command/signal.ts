/**
 * The command `comity signal`: a signaling server with options from flags or, where a flag is
 * missing, from the environment. Its URL is the only line that it prints to stdout.
 */
import { tmpdir } from 'node:os'
import process from 'node:process'
import type { IceServer, RedisOptions, StunOptions } from '../signaling/public.js'
import { defaultSignalingLimits, type SignalingLimits } from '../signaling/server/limits.js'
import {
  type SignalingServer,
  type SignalingServerOptions,
  signalingPortDefault,
  startServer,
} from '../signaling/server/server.js'
import type { Site } from '../signaling/server/site.js'
import { requireToken } from '../signaling/server/token.js'
import { prepareDefaultState, type ServerCommand } from './default-state.js'
import { readEnvironment } from './environment.js'
import { identifyAt, identifyHelp } from './identify.js'
import { keepFlags, keepHelp, readKeep } from './keep-flags.js'
import { readKeyFile, readTokenKey } from './key-file.js'
import { describeMailbox, mailboxFlags, mailboxHelp, readMailbox, readRevocable } from './mailbox-flags.js'
import { readFlags, UsageError } from './mistake.js'

/**
 * How many refused origins are printed, one line each. Without a limit a client could fill the log.
 */
const originsPrinted = 100

export const flags = {
  port: { type: 'string' },
  host: { type: 'string' },
  path: { type: 'string' },
  origin: { type: 'string', multiple: true },
  'token-key-file': { type: 'string' },
  identify: { type: 'string' },
  state: { type: 'string' },
  redis: { type: 'string' },
  'redis-prefix': { type: 'string' },
  'trust-proxy': { type: 'string' },
  stun: { type: 'string' },
  'ice-server': { type: 'string', multiple: true },
  'turn-secret-file': { type: 'string' },
  'no-relay': { type: 'boolean' },
  ...mailboxFlags,
  ...keepFlags,
  limit: { type: 'string', multiple: true },
  help: { type: 'boolean', short: 'h' },
} as const

type Given = ReturnType<typeof readFlags<typeof flags>>

/** The lines of `--help` for `flags`. The arguments say what holds without `--path` and without `--origin`. */
export const flagsHelp = (
  pathDefault: string,
  originDefault: string,
): string => `  --port NUMBER        where it listens; 0 takes a free port      PORT, default ${signalingPortDefault}
  --host ADDRESS       of this machine                            HOST, default all
  --path PATH          takes connections there alone              default ${pathDefault}
  --origin URL         lets in pages of this origin, which may be as in
                       https://*.example.org; repeatable          ORIGINS (a,b), ${originDefault}
  --token-key-file FILE
                       lets in only pages with a token of this
                       key: see comity token --help               COMITY_TOKEN_KEY (the key itself)
${identifyHelp}
  --state FILE         keeps the ids of rooms there, so that they outlive
                       a restart of this server                   STATE_FILE, default in ${tmpdir()}
  --redis URL          keeps the rooms in Redis or Valkey, so that several
                       processes are one server; instead of --state
                                                                  COMITY_REDIS_URL
  --redis-prefix NAME  begins all keys and channels there         default comity
  --trust-proxy NUMBER behind this many proxies of your own: clients are told
                       apart by what they add to X-Forwarded-For  TRUST_PROXY, default 0
  --stun [ADDRESS:]PORT
                       answers STUN on this UDP port, so that browsers of
                       different networks connect directly        STUN, default none
  --ice-server URL     names a STUN or TURN server to pages; repeatable. Also takes
                       JSON with urls, username and credential    ICE_SERVERS (URLs: a,b)
  --turn-secret-file FILE
                       has coturn's static-auth-secret: pages get short-lived
                       credentials for the TURN servers           TURN_SECRET_FILE
  --no-relay           relays nothing between browsers
${mailboxHelp}
${keepHelp}
  --limit NAME=NUMBER  repeatable; names and defaults:
${Object.entries(defaultSignalingLimits)
  .map(([name, value]) => `                         ${name}=${value}`)
  .join('\n')}
  --help
`

const help = `comity signal [options]

Runs a signaling server: it introduces browsers to each other, relays between those
that cannot connect, and stores a sealed copy of each room in a mailbox.
Prints its URL. GET /healthz tells that it runs. GET /metrics answers only on loopback.

${flagsHelp('every path', `default all,\n${' '.repeat(66)}or its own with --identify`)}`

/** Runs the server until the process gets SIGINT or SIGTERM. Resolves once it listens. */
export async function signal(args: readonly string[]): Promise<void> {
  const given = readFlags('signal', args, flags)
  if (given.help) {
    process.stdout.write(help)
    return
  }
  const warn = warnAs('signal')
  const options = await readServerOptions(given, warn, 'signal')
  const server = await runServer(options, null)
  warn(describeMailbox(options))
  process.stdout.write(`${server.url}\n`)
}

/** The server's options from the flags and the environment. Throws `UsageError`. */
export async function readServerOptions(
  given: Given,
  warn: Warn,
  command: ServerCommand,
): Promise<SignalingServerOptions> {
  // The server outlives the reader of its log.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {})
  const environment = readEnvironment()
  const named = readOptions(given, environment, warn)
  const { stateFile: namedFile, ...options } = { ...named, ...(await readMailbox(given, environment, named, warn)) }
  if (options.identify && !options.mailbox)
    throw new UsageError('--identify: expected a server with mailboxes, since a room with logins has one')
  // The system empties the temporary folder, so a server with logins keeps its state beside its mailboxes.
  const hasPlace = options.redis || (options.identify && !namedFile)
  const stateFile = hasPlace ? '' : (namedFile ?? (await prepareDefaultState(command, options.port, warn)))
  return {
    ...options,
    ...readRevocable(given, environment, options),
    ...(await readKeep(given, options, warn)),
    ...(stateFile ? { stateFile } : {}),
    onRefusedOrigin: createReporter(warn),
  }
}

/** Starts a server that SIGINT and SIGTERM close. Throws `UsageError` for wrong options. */
export async function runServer(options: SignalingServerOptions, site: Site | null): Promise<SignalingServer> {
  const server = await startServer(options, site).catch((error: unknown) => {
    // The server refuses wrong options so.
    throw error instanceof TypeError || error instanceof RangeError ? new UsageError(error.message) : error
  })
  const stop = () => {
    // A second signal ends the process at once, by its default action.
    process.removeAllListeners('SIGINT')
    process.removeAllListeners('SIGTERM')
    void server.close()
  }
  process.once('SIGINT', stop)
  process.once('SIGTERM', stop)
  return server
}

function readOptions(
  given: ReturnType<typeof readFlags<typeof flags>>,
  environment: NodeJS.ProcessEnv,
  warn: Warn,
): SignalingServerOptions & { port: number } {
  const { PORT, HOST, ORIGINS, STATE_FILE, TRUST_PROXY, STUN, ICE_SERVERS, TURN_SECRET_FILE } = environment
  const host = given.host ?? HOST
  const port = given.port === undefined ? readPort('PORT', PORT || undefined) : readPort('--port', given.port)
  const stateFile = given.state ?? (STATE_FILE || undefined)
  const origins = given.origin ?? (ORIGINS ? [ORIGINS] : [])
  const stun = given.stun ?? (STUN || undefined)
  const secretFile = given['turn-secret-file'] ?? (TURN_SECRET_FILE || undefined)
  const tokenKey = readTokenKey(given['token-key-file'], process.env)
  const redis = readRedis(given, environment, warn)
  // An empty one is refused: a failed script must not open the server.
  const backend = given.identify ?? environment['COMITY_IDENTIFY']
  if (backend !== undefined && tokenKey !== undefined)
    throw new UsageError('--identify: expected no --token-key-file or COMITY_TOKEN_KEY, since it takes their place')
  return {
    port,
    ...(redis && { redis }),
    ...(tokenKey === undefined ? {} : { authorize: requireToken(tokenKey) }),
    ...(backend !== undefined && {
      identify: identifyAt(given.identify === undefined ? 'COMITY_IDENTIFY' : '--identify', backend),
    }),
    ...(stun === undefined ? {} : { stun: readStun(given.stun === undefined ? 'STUN' : '--stun', stun) }),
    iceServers: (given['ice-server'] ?? (ICE_SERVERS ? ICE_SERVERS.split(',') : [])).map(readIceServer),
    ...(secretFile === undefined
      ? {}
      : {
          turnSecret: readKeyFile(
            given['turn-secret-file'] === undefined ? 'TURN_SECRET_FILE' : '--turn-secret-file',
            secretFile,
          ),
        }),
    relay: !given['no-relay'],
    ...(host ? { host } : {}),
    ...(given.path === undefined ? {} : { path: given.path }),
    ...(origins.length > 0
      ? { origins: origins.flatMap((list) => list.split(',')).map((origin) => origin.trim()) }
      : {}),
    // An empty `--state` turns the file off.
    ...(stateFile === undefined ? {} : { stateFile }),
    trustProxy:
      given['trust-proxy'] === undefined
        ? readProxies('TRUST_PROXY', TRUST_PROXY || '0')
        : readProxies('--trust-proxy', given['trust-proxy']),
    limits: Object.fromEntries((given.limit ?? []).map(readLimit)) as Partial<SignalingLimits>,
  }
}

/** An empty `--redis` turns `COMITY_REDIS_URL` off. The server checks the URL. */
function readRedis(
  given: ReturnType<typeof readFlags<typeof flags>>,
  { COMITY_REDIS_URL, STATE_FILE }: NodeJS.ProcessEnv,
  warn: Warn,
): RedisOptions | undefined {
  const url = given.redis ?? COMITY_REDIS_URL
  const prefix = given['redis-prefix']
  if (!url) {
    if (prefix !== undefined) throw new UsageError('--redis-prefix needs a Redis: give --redis URL or COMITY_REDIS_URL')
    return undefined
  }
  if (given.state ?? STATE_FILE) {
    const names = `${given.redis ? '--redis' : 'COMITY_REDIS_URL'} and ${given.state ? '--state' : 'STATE_FILE'}`
    throw new UsageError(`${names} exclude each other: remove one, or turn it off by --redis '' or --state ''`)
  }
  const onStatus = (problem: string | null): void => warn(problem ?? 'Redis is back')
  return { url, onStatus, ...(prefix === undefined ? {} : { prefix }) }
}

function readPort(name: string, text: string | undefined): number {
  if (text === undefined) return signalingPortDefault
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return Number(text)
  throw new UsageError(`${name}: expected 0 to 65535, got ${JSON.stringify(text)}`)
}

function readStun(name: string, text: string): StunOptions {
  const [, host, port = text] = /^\[?(.+?)\]?:(\d+)$/.exec(text) ?? []
  return { port: readPort(name, port), ...(host ? { host } : {}) }
}

/** The server checks the result. */
function readIceServer(text: string): IceServer {
  if (!text.startsWith('{')) return { urls: text.trim() }
  try {
    return JSON.parse(text)
  } catch {
    // The text is not repeated, since it may have a credential.
    throw new UsageError('--ice-server: expected a URL or a JSON object, got malformed JSON')
  }
}

function readProxies(name: string, text: string): number {
  if (/^\d$/.test(text)) return Number(text)
  throw new UsageError(`${name}: expected how many proxies are in front, as in 1, got ${JSON.stringify(text)}`)
}

function readLimit(text: string): [string, number] {
  const [, name = '', number] = /^(\w+)=(\d+)$/.exec(text) ?? []
  if (Object.hasOwn(defaultSignalingLimits, name)) return [name, Number(number)]
  const names = Object.keys(defaultSignalingLimits).join(', ')
  throw new UsageError(`--limit: expected NAME=NUMBER with a name of ${names}, got ${JSON.stringify(text)}`)
}

/** Prints one line for each refused origin, up to `originsPrinted`. */
function createReporter(warn: Warn): (origin: string) => void {
  const told = new Set<string>()
  return (origin) => {
    if (told.has(origin) || told.size > originsPrinted) return
    told.add(origin)
    const line =
      told.size > originsPrinted
        ? 'more origins are refused, and not printed any more'
        : `refused a page of ${origin}, which neither --origin nor ORIGINS names`
    warn(line)
  }
}

type Warn = (line: string) => void

/** Prints lines to stderr, each after the name of the command. */
export function warnAs(command: string): Warn {
  return (line) => process.stderr.write(`comity ${command}: ${line}\n`)
}

/**
 * `npm start`: builds the demo's pages and serves them, with a signaling server beside them that a page may stop and start.
 * The server decides nothing about the document and the game. It only keeps each room's copy in a mailbox.
 *
 * $PORT: the first port to try (default 5173); the next ones follow while a port is taken.
 * $HOST: the address to listen on (default: this machine only).
 * $ORIGINS: public addresses of this server, separated by commas, as in `https://demo.example.org`. Other devices need one: browsers
 * keep WebCrypto and Web Locks from http pages, so https has to come from a tunnel or a reverse proxy in front of this server.
 * --lan: serves https itself, on all addresses unless $HOST names one, for the devices of this network.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from 'node:http'
import { createServer as createTcpServer, isIP, type Server as TcpServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { parseArgs } from 'node:util'
import { root } from '../scripts/tree.js'
import { readEnvironment } from '../src/command/environment.js'
import { addressesOf, describeAddresses } from '../src/command/serve/addresses.js'
import { keptCertificate, keptCertificateFile, ownCertificateNotice } from '../src/command/serve/certificate.js'
import { createHttps } from '../src/command/serve/https.js'
import { createSignalingServer, type SignalingServer } from '../src/signaling/index.js'
import { type BuiltFiles, buildDemo } from './build.js'

const signalingPath = '/signal'
/** While this page is opened for the first time, tabs that were open before are back. */
const settleMs = 2_000
const portDefault = 5173
const portTries = 20

/** The signaling server on an HTTP server that outlives it. Stops and starts are done one after the other. */
class SignalingSwitch {
  readonly #http: Server
  readonly #origins: readonly string[] | null
  readonly #folder: string
  #current: SignalingServer | null = null
  #last: Promise<void> = Promise.resolve()

  /**
   * `origins`: the public ones, which may connect besides the pages of this machine; null: every origin may. `folder`: by it a server that a page has
   * stopped and started knows its rooms.
   */
  constructor(http: Server, origins: readonly string[] | null, folder: string) {
    this.#http = http
    this.#origins = origins
    this.#folder = folder
  }

  get running(): boolean {
    return this.#current !== null
  }

  /** Once the HTTP server listens. */
  start(): Promise<void> {
    return this.#next(async () => {
      const origins = this.#origins && [...this.#localOrigins(), ...this.#origins]
      this.#current ??= await createSignalingServer({
        server: this.#http,
        path: signalingPath,
        stateFile: join(this.#folder, 'rooms.json'),
        // The copies outlast `npm start`, or the bar would tell each returning browser of a lost one.
        mailbox: { directory: join(root, 'node_modules/.cache/comity-demo', String(this.#port)) },
        settleMs,
        // The public addresses are those of a tunnel or a proxy.
        trustProxy: this.#origins !== null && this.#origins.length > 0,
        ...(origins && { origins }),
      })
    })
  }

  stop(): Promise<void> {
    return this.#next(async () => {
      const current = this.#current
      this.#current = null
      await current?.close()
    })
  }

  get #port(): number {
    const address = this.#http.address()
    if (address === null || typeof address === 'string') throw new Error('the HTTP server listens on no port')
    return address.port
  }

  #localOrigins(): string[] {
    return ['localhost', '127.0.0.1', '[::1]'].map((name) => `http://${name}:${this.#port}`)
  }

  #next(step: () => Promise<void>): Promise<void> {
    const done = this.#last.then(step)
    this.#last = done.catch(() => {})
    return done
  }
}

function answer(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json', 'cache-control': 'no-store' })
  response.end(`${JSON.stringify(body)}\n`)
}

/**
 * Whether the demo page itself asks: a page of another site must not stop anything. Browsers send the origin with every POST. The
 * host must be an address or `localhost`, since another site can let a name of its own point to this machine (DNS rebinding).
 */
function isOwn({ headers, socket }: IncomingMessage, origins: readonly string[]): boolean {
  const { host = '', origin } = headers
  // A tunnel or a reverse proxy may have changed the host, and never changes the origin.
  if (origin !== undefined && origins.includes(origin)) return true
  const url = `${'encrypted' in socket ? 'https' : 'http'}://${host}`
  if (!URL.canParse(url)) return false
  const { hostname } = new URL(url)
  const isSafeHost = hostname === 'localhost' || isIP(hostname.replace(/^\[|\]$/g, '')) !== 0
  const fetchSite = headers['sec-fetch-site']
  return isSafeHost && (origin === undefined || origin === url) && (fetchSite ?? 'same-origin') === 'same-origin'
}

interface Served {
  readonly signaling: SignalingSwitch
  readonly files: BuiltFiles
  readonly origins: readonly string[]
}

function createListener({ signaling, files, origins }: Served): RequestListener {
  const steps = { '/signaling/stop': 'stop', '/signaling/start': 'start' } as const
  return (request, response) => {
    const { url = '/' } = request
    const pathname = url.replace(/\?.*/, '')
    if (pathname === '/signaling') {
      answer(response, 200, { running: signaling.running })
    } else if (pathname === '/signaling/stop' || pathname === '/signaling/start') {
      request.resume()
      if (request.method !== 'POST') answer(response, 405, { error: 'expected POST' })
      else if (!isOwn(request, origins)) answer(response, 403, { error: 'only the demo page itself may do this' })
      else
        signaling[steps[pathname]]().then(
          () => answer(response, 200, { running: signaling.running }),
          (error: unknown) => answer(response, 500, { error: String(error) }),
        )
    } else if (pathname === signalingPath) {
      // Reached only when no signaling server takes the upgrade.
      answer(response, signaling.running ? 426 : 503, { error: 'a WebSocket of the signaling server, while it runs' })
    } else {
      const file = files.get(pathname)
      if (file) response.writeHead(200, { 'content-type': file.type, 'cache-control': 'no-cache' }).end(file.body)
      else answer(response, 404, { error: 'the demo has no such page' })
    }
  }
}

/** Rejects with Node's own error. */
function listen(server: TcpServer, port: number, host: string): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject)
    server.listen({ port, host }, () => {
      server.off('error', reject)
      resolve()
    })
  })
}

function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : ''
}

/**
 * By default on both loopback addresses, since `localhost` may mean either: a second listener hands its sockets to the
 * one HTTP server. Resolves with what closes it.
 */
async function listenAt(http: Server, port: number, host: string | undefined): Promise<() => void> {
  await listen(http, port, host ?? '127.0.0.1')
  if (host !== undefined) return () => {}
  const second = createTcpServer((socket) => http.emit('connection', socket))
  try {
    await listen(second, port, '::1')
  } catch (error) {
    if (codeOf(error) === 'EADDRINUSE') {
      await new Promise((resolve) => http.close(resolve))
      throw error
    }
    // A machine without IPv6.
    return () => {}
  }
  return () => second.close()
}

async function listenOnFree(http: Server, first: number, host: string | undefined) {
  for (let port = first; ; port += 1) {
    try {
      return { port, closeSecond: await listenAt(http, port, host) }
    } catch (error) {
      if (codeOf(error) !== 'EADDRINUSE' || port - first >= portTries || port >= 65_535) throw error
    }
  }
}

function readPort(): number {
  const { PORT: port } = readEnvironment()
  if (!port) return portDefault
  if (!/^\d{1,5}$/.test(port) || Number(port) < 1 || Number(port) > 65_535) {
    throw new RangeError(`PORT: expected 1 to 65535, got ${JSON.stringify(port)}`)
  }
  return Number(port)
}

function readOrigins(): string[] {
  return (readEnvironment()['ORIGINS'] ?? '')
    .split(',')
    .map((text) => text.trim())
    .filter((text) => text !== '')
    .map((text) => {
      const url = URL.canParse(text) ? new URL(text) : null
      // An address copied from a browser ends with a slash.
      if (url && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/`) return url.origin
      throw new RangeError(`ORIGINS: expected addresses as in https://demo.example.org, got ${JSON.stringify(text)}`)
    })
}

async function main(): Promise<void> {
  const { lan } = parseArgs({ options: { lan: { type: 'boolean' } } }).values
  const host = readEnvironment()['HOST'] || (lan ? '0.0.0.0' : undefined)
  const first = readPort()
  const origins = readOrigins()
  const files = await buildDemo()
  const addresses = lan ? addressesOf(host) : []
  const warn = (line: string): void => void process.stderr.write(`comity demo: ${line}\n`)
  const http = lan ? createHttps(await keptCertificate(keptCertificateFile(), addresses, warn)) : createServer()
  // Its own, and gone with it: when the demo is started again, the browsers of before may be closed.
  const folder = await mkdtemp(join(tmpdir(), 'comity-demo-'))
  const signaling = new SignalingSwitch(http, host === undefined ? origins : null, folder)
  http.on('request', createListener({ signaling, files, origins }))
  const { port, closeSecond } = await listenOnFree(http, first, host)
  await signaling.start()

  const stop = () => {
    // A second signal does not wait: its default action ends the process.
    process.removeAllListeners('SIGINT')
    process.removeAllListeners('SIGTERM')
    closeSecond()
    http.close()
    void signaling.stop().finally(() => {
      http.closeAllConnections()
      return rm(folder, { recursive: true })
    })
  }
  process.once('SIGINT', stop)
  process.once('SIGTERM', stop)
  const name = host === undefined || host === '0.0.0.0' || host === '::' ? 'localhost' : host
  process.stdout.write(
    lan
      ? `Comity demo: ${await describeAddresses(addresses, port, process.stdout.isTTY)}${ownCertificateNotice}`
      : `Comity demo: http://${isIP(name) === 6 ? `[${name}]` : name}:${port}/  (open it in two or three tabs)\n`,
  )
  for (const origin of origins) process.stdout.write(`on other devices: ${origin}/\n`)
}

main().catch((error: unknown) => {
  process.stderr.write(`comity demo: ${error instanceof Error ? error.message : String(error)}\n`)
  process.exitCode = 1
})

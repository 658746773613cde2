/** The lab's public server: `comity signal` and the pages behind nginx with TLS, and coturn. */
import type { ChildProcess } from 'node:child_process'
import { createHash, createHmac, randomBytes, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { buildDemo } from '../../../demo/build.js'
import { buildSite } from '../../../scripts/site.js'
import { resolveFlag, root } from '../../../scripts/tree.js'
import type { Namespace, Sandbox } from './sandbox.js'
import { until } from './until.js'

/** From a range for documentation (RFC 5737), as are the homes' public addresses. */
export const serverAddress = '198.51.100.10'
export const origin = `https://${serverAddress}`
export const turnSecret = randomBytes(16).toString('hex')
/** Holds `turnSecret`, in the working directory of the server's programs. */
export const turnSecretFile = 'turn-secret'
export const stun: RTCIceServer = { urls: `stun:${serverAddress}` }

/** How long a program may take to listen, ms: enough on a busy machine. */
const startLimit = 60_000

/** An entry of `iceServers` for coturn. With negative seconds its credentials have expired. */
export function turn(transport: 'udp' | 'tcp' = 'udp', validSeconds = 3600): RTCIceServer {
  const username = `${Math.round(Date.now() / 1000) + validSeconds}:lab`
  const credential = createHmac('sha1', turnSecret).update(username).digest('base64')
  return { urls: `turn:${serverAddress}?transport=${transport}`, username, credential }
}

export interface ServerOptions {
  /** Further arguments of `comity signal`. */
  readonly signalArgs?: readonly string[]
  /** The text of coturn's configuration, or false for no coturn. Default: STUN and TURN on port 3478, with `turnSecret`. */
  readonly coturn?: string | false
  /** Serves the demo too: `/game`, `/board`, `/document`, and its build for static hosts in `/static/`. */
  readonly demo?: boolean
  /** The server has a private address, which the internet maps to `serverAddress`, as in a cloud. Needs `coturn: false`. */
  readonly isBehindNat?: boolean
}

const privateAddress = '10.0.0.10'
const cloudRules = `table ip cloud {
  chain in { type nat hook prerouting priority -100; ip daddr ${serverAddress} dnat to ${privateAddress}; }
  chain out { type nat hook postrouting priority 100; ip saddr ${privateAddress} snat to ${serverAddress}; }
}
`

const coturnDefault = `listening-ip=${serverAddress}
relay-ip=${serverAddress}
realm=lab
use-auth-secret
static-auth-secret=${turnSecret}
no-tls
no-dtls
no-cli
`

function nginxConfiguration(folder: string): string {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  return `daemon off; master_process off; pid ${folder}/nginx.pid; events {}
http {
  access_log off; gzip on; gzip_types text/javascript;
  types { text/html html; text/javascript js; text/css css; image/svg+xml svg; } default_type text/html;
  ${temporary.map((kind) => `${kind}_temp_path ${folder}/nginx;`).join(' ')}
  server {
    listen 443 ssl; ssl_protocols TLSv1.2 TLSv1.3; root ${folder}/site;
    ssl_certificate ${folder}/cert.pem; ssl_certificate_key ${folder}/key.pem;
    location = /signal {
      proxy_pass http://127.0.0.1:4444;
      proxy_http_version 1.1;
      proxy_set_header Upgrade $http_upgrade;
      proxy_set_header Connection upgrade;
      proxy_set_header Host $host;
      proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
    }
  }
}`
}

export class Server {
  readonly namespace: Namespace
  /** Of the certificate's public key, by which the homes' browsers trust it. */
  readonly keyHash: string
  readonly #sandbox: Sandbox
  readonly #options: ServerOptions
  readonly #logFile: string
  #signal: ChildProcess | null = null

  constructor(sandbox: Sandbox, internet: Namespace, options: ServerOptions) {
    this.#sandbox = sandbox
    this.#options = options
    this.#logFile = sandbox.write('server.log', '')
    sandbox.write(turnSecretFile, turnSecret)
    this.namespace = sandbox.namespace('server')
    const [address, gateway] = options.isBehindNat ? [privateAddress, '10.0.0.1'] : [serverAddress, '198.51.100.1']
    internet.ip(
      `link add server type veth peer name wan netns ${this.namespace.name}`,
      `addr add ${gateway}/24 dev server`,
      'link set server up',
    )
    this.namespace.ip(`addr add ${address}/24 dev wan`, 'link set wan up', `route add default via ${gateway}`)
    if (options.isBehindNat) internet.run('nft', '-f', sandbox.write('cloud.nft', cloudRules))
    const request = `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=lab -addext subjectAltName=IP:${serverAddress}`
    const certificate = this.namespace.run(...request.split(' '), '-keyout', join(sandbox.folder, 'key.pem'))
    sandbox.write('cert.pem', certificate)
    const key = new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' })
    this.keyHash = createHash('sha256').update(key).digest('base64')
  }

  async start(): Promise<void> {
    const nginxFile = this.#sandbox.write('nginx.conf', nginxConfiguration(this.#sandbox.folder))
    const nginx = this.#launch(['nginx', '-e', 'stderr', '-c', nginxFile])
    await Promise.all([this.#listening(nginx), this.#startCoturn(), this.startSignal(), this.#buildPages()])
  }

  /** Starts `comity signal`, also after `stopSignal`. */
  async startSignal(args: readonly string[] = this.#options.signalArgs ?? []): Promise<void> {
    const program = [process.execPath, resolveFlag, join(root, 'src/command/bin.ts')]
    const fixed = `signal --host 127.0.0.1 --port 4444 --origin ${origin} --state rooms.json --trust-proxy 1`
    this.#signal = this.#launch([...program, ...fixed.split(' '), ...args])
    await this.#listening(this.#signal)
  }

  async stopSignal(): Promise<void> {
    if (this.#signal?.kill()) await once(this.#signal, 'exit')
  }

  /** What the server's programs have printed. */
  log(): string {
    return readFileSync(this.#logFile, 'utf8')
  }

  async #startCoturn(): Promise<void> {
    const { coturn = coturnDefault } = this.#options
    if (coturn === false) return
    const own = ['--relay-threads=1', '--log-file=stdout', '--pidfile=turn.pid', '--userdb=turn.db']
    await this.#listening(this.#launch(['turnserver', '-c', this.#sandbox.write('turn.conf', coturn), ...own]))
  }

  async #buildPages(): Promise<void> {
    const sandbox = this.#sandbox
    const html = '<!doctype html><link rel="icon" href="data:,"><script type="module" src="page.js"></script>'
    sandbox.write('site/lab/index.html', html)
    await buildSite(join(sandbox.folder, 'site/lab'), ['test/network/lab/page.ts'])
    if (!this.#options.demo) return
    for (const [path, { body }] of await buildDemo()) sandbox.write(`site${path === '/' ? '/index.html' : path}`, body)
    for (const [path, { body }] of await buildDemo('static')) sandbox.write(`site/static${path}`, body)
    // The demo's pages ask their own server whether its signaling is switched on.
    sandbox.write('site/signaling', JSON.stringify({ running: true }))
  }

  #launch(command: readonly string[]): ChildProcess {
    const log = openSync(this.#logFile, 'a')
    return this.namespace.start(command, { cwd: this.#sandbox.folder, stdio: ['ignore', log, log] })
  }

  async #listening(child: ChildProcess): Promise<void> {
    const listens = () => this.namespace.run('ss', '-ltnp').includes(`pid=${child.pid},`)
    await until(() => child.exitCode !== null || listens(), startLimit)
    if (!listens()) throw new Error(`${child.spawnargs.join(' ')} did not start:\n${this.log()}`)
  }
}

/** Finds and starts the Redis of the tests and the benchmark. Without one these tests are skipped, and say so. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { createClient } from '@redis/client'
import { freePort } from './port.js'

/**
 * Debian's package `redis-server` has only a service, and a link to `redis-check-rdb` of this package: one program,
 * which acts by the name that it is started under. So this package gives the server, and no service is ever started.
 */
export const redisPackages = ['redis-tools']
export const noRedis = `NO REDIS: its tests are skipped. Install it (apt-get install ${redisPackages.join(' ')}) or set REDIS_SERVER_PATH.`

const argv0 = 'redis-server'

/** The first of these that starts and is of version 7 or later: `$REDIS_SERVER_PATH`, those in `$PATH`, Debian's. */
export function findRedis(): { path: string; version: string } | null {
  const chosen = process.env['REDIS_SERVER_PATH']
  for (const path of chosen ? [chosen] : ['redis-server', 'valkey-server', '/usr/bin/redis-check-rdb']) {
    const { status, stdout } = spawnSync(path, ['--version'], { argv0, encoding: 'utf8', timeout: 30_000 })
    const [version, major] = (status === 0 && /^.*v=(\d+)\S*/.exec(stdout)) || []
    if (version && Number(major) >= 7) return { path, version }
  }
  return null
}

/** A Redis on a free port of the loopback interface. It saves a snapshot only on the command SAVE. */
export class LocalRedis {
  port = 0
  readonly #password: string
  readonly #folder = mkdtempSync(join(tmpdir(), 'comity-redis-'))
  #child: ChildProcess | undefined
  readonly #onExit = (): void => {
    this.#child?.kill('SIGKILL')
    rmSync(this.#folder, { recursive: true, force: true })
  }

  private constructor(password: string) {
    this.#password = password
    process.on('exit', this.#onExit)
  }

  /** Resolves when it takes connections. */
  static async start(password = ''): Promise<LocalRedis> {
    const redis = new LocalRedis(password)
    redis.port = await freePort()
    await redis.run()
    return redis
  }

  get url(): string {
    return `redis://${this.#password && `:${encodeURIComponent(this.#password)}@`}127.0.0.1:${this.port}`
  }

  /** Starts it again after `kill`, on the same port and with its last snapshot. */
  run(): Promise<void> {
    const path = findRedis()?.path
    if (path === undefined) throw new Error(noRedis)
    const settings = { bind: '127.0.0.1', port: this.port, dir: this.#folder, save: '', requirepass: this.#password }
    const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)])
    const child = spawn(path, args, { argv0, stdio: ['ignore', 'pipe', 'ignore'] })
    this.#child = child
    return new Promise((resolve, reject) => {
      let log = ''
      child.stdout.on('data', (chunk) => {
        log += chunk
        if (log.includes('Ready to accept connections')) resolve()
      })
      child.on('error', reject)
      child.on('close', () => reject(new Error(`Redis did not start: ${log}`)))
    })
  }

  /** Runs one command on a connection of its own. */
  async command(...args: string[]): Promise<unknown> {
    const client = createClient({ url: this.url, RESP: 2, socket: { reconnectStrategy: false } })
    await client.on('error', () => {}).connect()
    return client.sendCommand(args).finally(() => client.destroy())
  }

  /** SIGSTOP and SIGCONT make it fall silent and go on. */
  signal(name: NodeJS.Signals): void {
    this.#child?.kill(name)
  }

  async kill(): Promise<void> {
    const child = this.#child
    this.#child = undefined
    if (child?.kill('SIGKILL')) await once(child, 'exit')
  }

  async remove(): Promise<void> {
    await this.kill()
    process.off('exit', this.#onExit)
    this.#onExit()
  }
}

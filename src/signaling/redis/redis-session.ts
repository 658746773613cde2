/**
 * One stay of this process in Redis, under an id of its own: a connection for calls, one for its channel, and the
 * renewal of its members. Any failure ends the session. Nothing is sent again, since an event may have been missed.
 */
import { randomUUID } from 'node:crypto'
import { loadFaultOf, requireFeatures } from '../../shared/optional-package.js'
import type { RoomLimits } from '../rooms/rooms.js'
import { type RedisAddress, RedisError } from './redis-address.js'
import { keyNames, type Renewal, renewedNote, type ScriptCall, script } from './redis-script.js'

export interface RedisTiming {
  /** The time between two renewals, ms. */
  readonly renewMs: number
  /** How long after its last renewal the members of a process count as broken connections, ms. */
  readonly expiryMs: number
}

/** A process may miss two renewals. Its pages have dialed another process long before their members expire. */
export const defaultRedisTiming: RedisTiming = { renewMs: 5_000, expiryMs: 15_000 }
/** Above this many bytes on their way to Redis, senders wait: an eighth of what Redis buffers for a channel. */
const congestedBytes = 4 * 1024 * 1024
/** How long a closing process waits for Redis to take its last calls, ms: as long as for its sockets. */
const closeMs = 1_000

export interface SessionOptions {
  readonly address: RedisAddress
  readonly prefix: string
  readonly limits: RoomLimits
  readonly settleMs: number
  readonly timing: RedisTiming
  /** For tests: replaces Redis's clock, ms. */
  readonly now?: () => number
}

export interface SessionListener {
  /** A message on this process's channel. If it throws, the session ends. */
  message(bytes: Buffer): void
  /** A renewal is complete, so `problem` may have changed. */
  renewed(): void
  /** Called at most once, and only after `open` has resolved. */
  ended(error: RedisError): void
}

/** The part of `@redis/client` that is used. */
interface Client {
  readonly isOpen: boolean
  on(event: 'error', listener: (error: unknown) => void): unknown
  connect(): Promise<unknown>
  sendCommand(args: (string | Buffer)[]): Promise<unknown>
  subscribe(channel: string, listener: (bytes: Buffer) => void, asBuffers: true): Promise<void>
  destroy(): void
}

export class RedisSession {
  readonly id = randomUUID()
  /** The same in all processes, until Redis restarts, fails over or is flushed, or no process is left (N1). */
  serverId = ''
  /** What the operator has to know although the session works, as of the last renewal. */
  problem: string | null = null
  readonly #options: SessionOptions
  readonly #listener: SessionListener
  readonly #keys: string[]
  readonly #channel: string
  readonly #livesChannel: string
  readonly #settings: string
  #commands: Client | undefined
  #events: Client | undefined
  #sha = ''
  #bytesUnderWay = 0
  #hasEnded = false
  #onEnd: (error: RedisError) => void = () => {}
  #renewTimer: NodeJS.Timeout | undefined
  /** Runs while an answer of Redis is due. */
  #silenceTimer: NodeJS.Timeout | undefined

  constructor(options: SessionOptions, listener: SessionListener) {
    const { prefix, limits, settleMs, timing } = options
    this.#options = options
    this.#listener = listener
    this.#keys = keyNames.map((name) => `${prefix}:${name}`)
    this.#channel = `${prefix}:process:`
    this.#livesChannel = `${prefix}:lives`
    const { rooms, roomsPerAddress, peersPerRoom, roomIdleMs, roomLeftMs } = limits
    const rules = { rooms, roomsPerAddress, peersPerRoom, roomIdleMs, roomLeftMs, settleMs }
    const channels = { channel: this.#channel, livesChannel: this.#livesChannel }
    this.#settings = JSON.stringify({ ...rules, ...timing, ...channels })
  }

  get isCongested(): boolean {
    return this.#bytesUnderWay > congestedBytes
  }

  /** Rejects with `RedisError`. `previous`: the id of this process's last session, whose members are then removed. */
  open(previous: string | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#onEnd = reject
      this.#connect(previous).then(() => {
        if (this.#hasEnded) return
        this.#onEnd = (error) => this.#listener.ended(error)
        this.#renewTimer = setInterval(() => this.#renew().catch(this.#fail), this.#options.timing.renewMs).unref()
        resolve()
      }, this.#fail)
    })
  }

  /** Calls and messages reach Redis in the order in which they are made. */
  call(call: ScriptCall): void {
    this.#run(call).catch(this.#fail)
  }

  /** Like `call`, for a call that returns its answer. Rejects if the session fails. */
  ask(call: ScriptCall): Promise<unknown> {
    const answer = this.#run(call)
    answer.catch(this.#fail)
    return answer
  }

  /** Sends a message to the channel of another process. */
  publish(process: string, message: string | Buffer): void {
    this.#bytesUnderWay += message.length
    this.#send(['PUBLISH', this.#channel + process, message]).then(() => {
      this.#bytesUnderWay -= message.length
    }, this.#fail)
  }

  /** Ends the session without telling the listener. A pending `open` rejects. */
  async close(): Promise<void> {
    const end = (): void => this.#fail(this.#options.address.fault('was closed by this process'))
    if (this.#renewTimer === undefined) return end()
    this.#onEnd = () => {}
    const timer = setTimeout(end, closeMs)
    await this.#run({ call: 'close' }).catch(() => {})
    clearTimeout(timer)
    end()
  }

  async #connect(previous: string | undefined): Promise<void> {
    const create = await loadClient(this.#options.address)
    if (this.#hasEnded) return
    this.#expectAnswer()
    const [commands, events] = [create(), create()]
    this.#commands = commands
    this.#events = events
    for (const client of [commands, events]) client.on('error', this.#fail)
    await Promise.all([commands.connect(), events.connect()])
    const runId = this.#readRunId(String(await this.#send(['INFO', 'server'])))
    this.#sha = String(await this.#send(['SCRIPT', 'LOAD', script]))
    await events.subscribe(this.#channel + this.id, (bytes) => this.#onMessage(bytes), true)
    // After a flush, this process must send its clients back before the new life has settled (N1).
    const check = (): void => void (this.serverId && this.#renew().catch(this.#fail))
    await events.subscribe(this.#livesChannel, check, true)
    this.serverId = String(await this.#run({ call: 'open', runId, serverId: randomUUID(), previous }))
    await this.#renew()
  }

  #readRunId(info: string): string {
    const { address } = this.#options
    const field = (name: string): string | undefined => new RegExp(`^${name}:([\\w.]+)`, 'm').exec(info)?.[1]
    const runId = field('run_id')
    if (!(Number.parseInt(field('redis_version') ?? '', 10) >= 7) || runId === undefined) {
      throw address.fault('is too old or tells no run_id: use Redis 7 or later, or Valkey')
    }
    if ((field('redis_mode') ?? field('server_mode') ?? 'standalone') !== 'standalone') {
      throw address.fault('is a cluster or a sentinel: give the URL of a single primary')
    }
    return runId
  }

  /** Also removes the members of processes that have ended, and the rooms that have expired. */
  async #renew(): Promise<void> {
    let renewal: Renewal
    do {
      this.#expectAnswer()
      renewal = (await this.#run({ call: 'renew' })) as Renewal
    } while (renewal[0] === 1)
    const advice = 'is out of memory, so new rooms are refused until others have ended: raise its maxmemory'
    this.problem = renewal[1] === 1 ? this.#options.address.fault(advice).message : null
    if (!this.#hasEnded) this.#listener.renewed()
  }

  /** The answer comes over the channel, so it shows that both connections work. */
  #expectAnswer(): void {
    if (this.#hasEnded) return
    const { address, timing } = this.#options
    const limitMs = timing.expiryMs - timing.renewMs
    const giveUp = (): void =>
      this.#fail(address.fault(`did not answer within ${limitMs} ms: check that it runs, and the address in its URL`))
    this.#silenceTimer ??= setTimeout(giveUp, limitMs)
  }

  #onMessage(bytes: Buffer): void {
    if (this.#hasEnded) return
    if (bytes.length === renewedNote.length && bytes.toString() === renewedNote) {
      clearTimeout(this.#silenceTimer)
      this.#silenceTimer = undefined
      return
    }
    try {
      this.#listener.message(bytes)
    } catch {
      this.#fail(this.#options.address.fault('passed on a malformed message: give these servers a prefix of their own'))
    }
  }

  #run(call: ScriptCall): Promise<unknown> {
    const args = [JSON.stringify(call), this.#settings, this.id, String(this.#options.now?.() ?? '')]
    return this.#send(['EVALSHA', this.#sha, String(this.#keys.length), ...this.#keys, ...args])
  }

  async #send(args: (string | Buffer)[]): Promise<unknown> {
    return this.#commands?.sendCommand(args)
  }

  readonly #fail = (error: unknown): void => {
    if (this.#hasEnded) return
    this.#hasEnded = true
    clearInterval(this.#renewTimer)
    clearTimeout(this.#silenceTimer)
    for (const client of [this.#commands, this.#events]) if (client?.isOpen) client.destroy()
    this.#onEnd(this.#options.address.explain(error))
  }
}

/** Loads the optional package. Resolves with a function that makes a client. */
async function loadClient({ url, serverName }: RedisAddress): Promise<() => Client> {
  try {
    const { createClient } = await import('@redis/client')
    requireFeatures('@redis/client', '5', { destroy: createClient().destroy })
    // The client must neither dial again nor give up a single command: both would lose events unnoticed.
    const socket = { reconnectStrategy: false, ...(serverName && { servername: serverName }) } as const
    return () => createClient({ url, RESP: 2, socket: { ...socket }, commandOptions: { timeout: 0 } })
  } catch (error) {
    const missing = 'signaling on Redis needs the package @redis/client: run npm install @redis/client'
    throw new RedisError(loadFaultOf('@redis/client', error)?.message ?? missing)
  }
}

/** Measures the signaling server with many sockets, on loopback: in one process, and in two on Redis. */
import { type ChildProcess, fork } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { WebSocket } from 'ws'
import { findRedis, LocalRedis } from '../scripts/redis.js'
import { resolveFlag, root } from '../scripts/tree.js'
import { pingMs } from '../src/signaling/client/dial-times.js'
import { type ClientMessage, signalingVersion } from '../src/signaling/protocol.js'
import type { Part, Row } from './result.js'
import { percentile } from './samples.js'
import type { Usage } from './signaling-process.js'
import { reasonOf } from './waiting.js'

const socketCounts = [1_000, 10_000]
const setups = { bare: 'ws alone', memory: 'one process', redis: 'two processes' } as const
type Setup = keyof typeof setups

const peersPerRoom = 4
/** Sockets that dial at once: well below the backlog of a listening socket. */
const dialsAtOnce = 100
/** The size of a small connection offer, bytes. */
const signalBytes = 2_048
const signalsPerSecond = 1_000
/** Signals that are left out, since their code is still being compiled. */
const warmUp = 2_000
/** The longest wait for an answer, ms: far above what an overloaded machine needs. */
const answerMs = 60_000

const bounded = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(answerMs) })

interface Peer {
  readonly id: string
  readonly socket: WebSocket
}

/** The processes and sockets of one measurement. */
class Load {
  readonly peers: Peer[] = []
  readonly #setup: Setup
  readonly #children: ChildProcess[] = []
  readonly #urls: string[] = []
  #redis: LocalRedis | undefined

  constructor(setup: Setup) {
    this.#setup = setup
  }

  async start(): Promise<void> {
    if (this.#setup === 'redis') this.#redis = await LocalRedis.start()
    for (const kind of this.#redis ? [this.#redis.url, this.#redis.url] : [this.#setup]) {
      const child = fork(join(root, 'bench/signaling-process.ts'), [kind], { execArgv: [resolveFlag, '--expose-gc'] })
      this.#children.push(child)
      this.#urls.push((await once(child, 'message', bounded()))[0])
    }
  }

  /** The sum of the server's processes, and Redis. */
  async usage(message: 'read' | 'collect' = 'read'): Promise<[server: Usage, redis: Usage]> {
    const server = { bytes: 0, cpuMs: 0 }
    for (const child of this.#children) {
      child.send(message)
      const [{ bytes, cpuMs }] = await once(child, 'message', bounded())
      server.bytes += bytes
      server.cpuMs += cpuMs
    }
    const info = String(await this.#redis?.command('INFO', 'memory', 'cpu'))
    const field = (name: string): number => Number(new RegExp(`^${name}:(.*)`, 'm').exec(info)?.[1] ?? 0)
    return [server, { bytes: field('used_memory'), cpuMs: 1_000 * (field('used_cpu_sys') + field('used_cpu_user')) }]
  }

  /** Neighbours, N and N^1, are in one room and at different processes. Each registers the room's id, as pages do. */
  async connect(number: number): Promise<void> {
    const socket = new WebSocket(`${this.#urls[number % this.#urls.length]}/${number}`)
    const peer = { id: randomUUID(), socket }
    this.peers[number] = peer
    socket.on('error', () => {})
    await once(socket, 'open', bounded())
    if (this.#setup === 'bare') return
    const room = String(Math.floor(number / peersPerRoom)).padStart(36, '0')
    const enter = { type: 'enter', version: signalingVersion, room, peerId: peer.id, browserId: randomUUID() } as const
    await ask(peer, { ...enter, incarnation: 1, relays: true }, 'entered')
    await ask(peer, { type: 'register', roomId: room, existing: false }, 'registered')
  }

  /** The servers close first, so that the sockets' ports are free at once. */
  async close(): Promise<void> {
    for (const child of this.#children.filter(({ connected }) => connected)) {
      child.disconnect()
      await once(child, 'exit')
    }
    for (const peer of this.peers) peer?.socket.terminate()
    await this.#redis?.remove()
  }
}

function send({ socket }: Peer, message: ClientMessage): void {
  socket.send(JSON.stringify(message))
}

function ask(peer: Peer, message: ClientMessage, answer: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error(`no ${answer} within ${answerMs} ms`)), answerMs).unref()
    const check = (data: Buffer): void => {
      if (JSON.parse(data.toString()).type !== answer) return
      clearTimeout(timer)
      peer.socket.off('message', check)
      resolve()
    }
    peer.socket.on('message', check)
    send(peer, message)
  })
}

/** Calls `step` so many times, at a steady rate that does not wait for answers. */
async function pace(count: number, perSecond: number, step: (index: number) => void): Promise<void> {
  const began = performance.now()
  for (let index = 0; index < count; index++) {
    const dueInMs = began + (index * 1_000) / perSecond - performance.now()
    if (dueInMs > 0) await sleep(dueInMs)
    step(index)
  }
}

/** The time of each signal from its sender to its receiver, ms. Rejects if one is lost. */
async function timeSignals(peers: readonly Peer[], count: number): Promise<number[]> {
  const samples: number[] = []
  const note = (frame: Buffer): void => {
    const { type, data } = JSON.parse(frame.toString())
    if (type === 'signal') samples.push(performance.now() - Number(data))
  }
  for (const { socket } of peers) socket.on('message', note)
  await pace(count, signalsPerSecond, (index) => {
    const [from, to] = [peers[index % peers.length], peers[(index % peers.length) ^ 1]]
    if (from && to) send(from, { type: 'signal', to: to.id, data: String(performance.now()).padEnd(signalBytes) })
  })
  const { signal } = bounded()
  while (samples.length < count && !signal.aborted) await sleep(10)
  if (samples.length < count) throw new Error(`${count - samples.length} of ${count} signals were lost`)
  for (const { socket } of peers) socket.off('message', note)
  return samples
}

async function measure(load: Load, sockets: number, seconds: number, watchesIdle: boolean) {
  const signals = seconds * signalsPerSecond
  const idleSeconds = watchesIdle ? seconds : 0
  await load.start()
  const empty = await load.usage('collect')
  for (let first = 0; first < sockets; first += dialsAtOnce) {
    await Promise.all(Array.from({ length: dialsAtOnce }, (_, offset) => load.connect(first + offset)))
  }
  const entered = await load.usage()
  const full = await load.usage('collect')
  await timeSignals(load.peers, warmUp)
  const warm = await load.usage()
  const samples = await timeSignals(load.peers, signals)
  const signaled = await load.usage()
  const pingsPerSecond = (sockets * 1_000) / pingMs
  await pace(idleSeconds * pingsPerSecond, pingsPerSecond, (index) => {
    const peer = load.peers[index % sockets]
    if (peer) send(peer, { type: 'ping' })
  })
  const idled = await load.usage()
  const cell = (from: Usage[], to: Usage[], field: keyof Usage, per: number): string =>
    to
      .flatMap((usage, index) => (usage.bytes > 0 ? (usage[field] - (from[index]?.[field] ?? 0)) / per : []))
      .map((value) => value.toFixed(2))
      .join(' + ')
  const cells = [
    cell(empty, full, 'bytes', sockets * 1_024),
    cell(empty, entered, 'cpuMs', sockets),
    cell(warm, signaled, 'cpuMs', signals),
    idleSeconds > 0 ? cell(signaled, idled, 'cpuMs', idleSeconds * 10) : '',
  ]
  return { samples, cells }
}

/** `seconds`: how long signals are timed, and how long the idle sockets are watched. 20 s cover one round of pings. */
export async function benchSignaling(seconds: number): Promise<Part> {
  const hasRedis = findRedis() !== null
  const rows: Row[] = []
  const costs: string[][] = []
  const problems: string[] = []
  for (const sockets of socketCounts) {
    for (const setup of ['bare', 'memory', ...(hasRedis ? (['redis'] as const) : [])] as const) {
      const label = `${sockets.toLocaleString('en')} sockets, ${setups[setup]}`
      const load = new Load(setup)
      try {
        const { samples, cells } = await measure(load, sockets, seconds, setup !== 'bare')
        rows.push({ id: `signal-${setup}-${sockets}`, label: `a signal: ${label}`, samples })
        costs.push([label, percentile(samples, 0.99).toFixed(1), ...cells])
      } catch (error) {
        problems.push(`${label}: ${reasonOf(error)}`)
      } finally {
        await load.close()
      }
    }
  }
  const head = ['server + Redis', 'p99 ms', 'KiB a socket', 'CPU ms an entry', 'CPU ms a signal', 'idle, % of a core']
  const notes = [
    `rooms of ${peersPerRoom}; ${signalsPerSecond} signals of ${signalBytes} B a second, on Redis each between two processes`,
    ...(hasRedis ? [] : ['two processes are left out, since there is no Redis: npm run browsers installs it']),
  ]
  return { id: 'signaling', title: 'the signaling server', rows, tables: [{ head, rows: costs }], notes, problems }
}

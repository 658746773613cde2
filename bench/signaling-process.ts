/**
 * One server process of `signaling.ts`. Its argument is `bare`, `memory`, or the URL of a Redis. It sends its own URL,
 * and then its `Usage` for each message. The message `collect` first collects the garbage.
 */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import process from 'node:process'
import { type WebSocket, WebSocketServer } from 'ws'
import { createSignalingServer } from '../src/signaling/index.js'

export interface Usage {
  /** Resident bytes. */
  readonly bytes: number
  readonly cpuMs: number
}

/** Above any load of the benchmark, whose sockets all have one address. */
const limit = 20_000

/** The yardstick: `ws` alone, which passes each frame from the socket `/N` to the socket `/N^1` unread. */
async function serveBare(): Promise<string> {
  const sockets: WebSocket[] = []
  const server = new WebSocketServer({ port: 0, host: '127.0.0.1' }).on('connection', (socket, { url = '' }) => {
    const number = Number(url.slice(1))
    sockets[number] = socket
    socket.on('message', (data) => sockets[number ^ 1]?.send(data, { binary: false }))
  })
  await once(server, 'listening')
  return `ws://127.0.0.1:${(server.address() as AddressInfo).port}`
}

async function serve(kind: string): Promise<string> {
  const limits = { connections: limit, connectionsPerAddress: limit, rooms: limit }
  const redis = kind === 'memory' ? {} : { redis: { url: kind } }
  return (await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0, limits, ...redis })).url
}

const [, , kind = 'memory'] = process.argv
process.on('disconnect', () => process.exit())
process.on('message', (message) => {
  if (message === 'collect') globalThis.gc?.()
  const { user, system } = process.cpuUsage()
  process.send?.({ bytes: process.memoryUsage.rss(), cpuMs: (user + system) / 1_000 } satisfies Usage)
})
process.send?.(await (kind === 'bare' ? serveBare() : serve(kind)))

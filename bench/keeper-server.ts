/** The measured process of `keeper.ts`: a server that keeps rooms, and answers each message with its usage. */
import process from 'node:process'
import { createSignalingServer } from '../src/signaling/index.js'

export interface Usage {
  readonly url: string
  readonly openRooms: number
  readonly openDocuments: number
  /** CPU time and monotonic time, ms. */
  readonly cpu: number
  readonly at: number
  /** Bytes, after a collection of garbage if the message was `collect`. */
  readonly resident: number
  readonly heap: number
}

const server = await createSignalingServer({
  port: 0,
  host: '127.0.0.1',
  limits: { connectionsPerAddress: 1_000 },
  keep: { directory: process.argv[2] ?? '', limits: { openRooms: 1_000, lingerMs: 3_600_000 }, log: () => {} },
})

function tell(message: unknown): void {
  if (message === 'collect') globalThis.gc?.()
  const [{ user, system }, { rss, heapUsed, arrayBuffers }] = [process.cpuUsage(), process.memoryUsage()]
  const usage: Usage = {
    url: server.url,
    openRooms: server.metrics().keptOpenRooms ?? 0,
    openDocuments: server.metrics().keptOpenDocuments ?? 0,
    cpu: (user + system) / 1_000,
    at: performance.now(),
    resident: rss,
    heap: heapUsed + arrayBuffers,
  }
  process.send?.(usage)
}

process.on('message', tell)
process.on('disconnect', () => process.exit())
tell('collect')

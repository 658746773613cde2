/** The measured process of `keeper.ts`: a server that keeps rooms, and answers each message with its usage. */
import process from 'node:process'
import { createSignalingServer } from '../src/signaling/index.js'
import { tellUsage } from './usage.js'

const server = await createSignalingServer({
  port: 0,
  host: '127.0.0.1',
  limits: { connectionsPerAddress: 1_000 },
  keep: { directory: process.argv[2] ?? '', limits: { openRooms: 1_000, lingerMs: 3_600_000 }, log: () => {} },
})

tellUsage(() => ({
  url: server.url,
  openRooms: server.metrics().keptOpenRooms ?? 0,
  openDocuments: server.metrics().keptOpenDocuments ?? 0,
}))

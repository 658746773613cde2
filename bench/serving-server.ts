/** The measured keeper of `serving.ts`. Its arguments are the directory, and a folder with a file for each room's secret. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { createSignalingServer } from '../src/signaling/index.js'
import { tellUsage } from './usage.js'

const [directory = '', secrets = ''] = process.argv.slice(2)
const server = await createSignalingServer({
  port: 0,
  host: '127.0.0.1',
  limits: { connectionsPerAddress: 1_000, roomsPerAddress: 1_000 },
  keep: {
    directory,
    secretOf: (address) => JSON.parse(readFileSync(join(secrets, address), 'utf8')),
    serve: async ({ guests, document }) => guests.shareDocument('text', await document('text')),
    trustStoredTickets: true,
    limits: { lingerMs: 100 },
  },
})

tellUsage(() => {
  const { keptOpenRooms = 0, keptOpenDocuments = 0 } = server.metrics()
  return { url: server.url, openRooms: keptOpenRooms, openDocuments: keptOpenDocuments }
})

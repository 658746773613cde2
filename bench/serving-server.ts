/**
 * The measured keeper of `serving.ts` and `room-cost.ts`. Its arguments are the directory, a folder with a file for each
 * room's secret, the option `voters`, and a release that runs in place of today's code.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import * as today from '../src/signaling/index.js'
import { importRelease, releaseNamed } from './release.js'
import { tellUsage } from './usage.js'

const [directory = '', secrets = '', voters, release] = process.argv.slice(2)
const { createSignalingServer } = release
  ? await importRelease<typeof today>(releaseNamed(release), ['src/signaling/index.ts'])
  : today
const server = await createSignalingServer({
  port: 0,
  host: '127.0.0.1',
  limits: { connectionsPerAddress: 1_000, roomsPerAddress: 1_000 },
  keep: {
    directory,
    secretOf: (address) => JSON.parse(readFileSync(join(secrets, address), 'utf8')),
    serve: async ({ guests, document }) => guests.shareDocument('text', await document('text')),
    ...(voters === 'keepers' && { voters }),
    trustStoredTickets: true,
    limits: { lingerMs: 100 },
  },
})

tellUsage(() => {
  const { keptOpenRooms = 0, keptOpenDocuments = 0 } = server.metrics()
  return { url: server.url, openRooms: keptOpenRooms, openDocuments: keptOpenDocuments }
})

/**
 * Records a room with tickets, a game with secret dice and a deleted game, the `localStorage` of its guests, and samples
 * of their messages, for `stored-guests.test.ts`: `node --import ./scripts/resolve.ts test/released/record-guests.ts VERSION`. It
 * never overwrites a recording.
 */
import { rejects } from 'node:assert'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import { guestAddress } from '../../src/guests/index.js'
import { writeMessage } from '../../src/guests/messages.js'
import { answers, guestMessages, hello, memberMessages } from '../../src/guests/test-messages.js'
import { createSecret, join } from '../../src/node/index.js'
import { replicate } from '../../src/reducer/index.js'
import { readList } from '../../src/reducer/stored/deleted.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { type GuestFacts, roomName, rules, serve, visitWith } from './stored-guests.js'

const version = process.argv[2]
if (!/^\d+\.\d+\.\d+$/.test(version ?? ''))
  throw new Error('usage: test/released/record-guests.ts VERSION, such as 0.6.0')
const folder = new URL(`guests-${version}/`, import.meta.url)
mkdirSync(folder)
const write = (name: string, data: string | Uint8Array) => writeFileSync(new URL(name, folder), data)

/** Three random messages of each type, in base64. */
async function samplesOf(
  cases: Readonly<Record<string, fc.Arbitrary<Parameters<typeof writeMessage>[0]>>>,
): Promise<string[]> {
  const drawn = await Promise.all(Object.values(cases).map((messages) => fc.sample(messages, { seed: 1, numRuns: 3 })))
  return drawn.flat().map((message) => Buffer.from(writeMessage(message)).toString('base64'))
}

const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
const directory = mkdtempSync(joinPath(tmpdir(), 'comity-record-'))
const secret = await createSecret(roomName)
const enter = () => join(roomName, { directory, secret, signaling: server.url, webrtc: false, user: 'host' })

const room = await enter()
const { guests, game } = await serve(room)
const tickets = {
  open: await guests.invite({ role: 'player', expires: Date.UTC(2200, 0) }),
  named: await guests.invite({ role: 'author', user: 'zoe' }),
  once: await guests.invite({ uses: 1 }),
  kept: await guests.invite(),
  revoked: await guests.invite(),
}
const browsers = { ann: {}, ben: {} }
const ann = await visitWith(browsers.ann, tickets.once, server.url)
const tabOfAnn = await visitWith(browsers.ann, tickets.kept, server.url)
const ben = await visitWith(browsers.ben, tickets.open, server.url)
await guests.revoke(tickets.kept, { keepGuests: true })
await guests.revoke(tickets.revoked)
await guests.remove(ben.user)

// A checkpoint is due after 64 batches. A guest's action and its refused draw are on either side of it.
for (const batches of [64, 2]) {
  await ann.game('dice').dispatch('yes')
  await rejects(ann.game('dice').dispatch('no'))
  for (let i = 0; i < batches; i++) await game.dispatch('roll')
}
const deleted = replicate(room, 'deleted', rules)
await deleted.dispatch('roll')
await deleted.delete()

const stored = {
  listed: guests.tickets.current,
  rolls: game.confirmed,
  deletions: (await readList(room.store)).deletions,
}
write('export.bin.gz', gzipSync(await room.export()))
await room.leave()
write('rooms.mdb.gz', gzipSync(readFileSync(joinPath(directory, 'rooms.mdb'))))
const pending = ['first', 'second'].map(ann.game('dice').dispatch)
const saved = structuredClone(browsers)

const reopened = await enter()
const later = await serve(reopened)
await Promise.all(pending)
const facts: GuestFacts = {
  ...{ secret, address: await guestAddress({ name: roomName, secret }), tickets, browsers: saved, userOfAnn: ann.user },
  ...{ ...stored, laterRolls: later.game.confirmed },
}
write('facts.json', JSON.stringify(facts))
const messages = {
  hello: await samplesOf({ hello }),
  answer: await samplesOf(answers),
  guest: await samplesOf(guestMessages),
  member: await samplesOf(memberMessages),
}
write('messages.json', JSON.stringify(messages))

for (const table of [ann, tabOfAnn, ben]) table.leave()
await reopened.leave()
await server.close()
rmSync(directory, { recursive: true })

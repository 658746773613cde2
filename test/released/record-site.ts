/**
 * Records a restored server with deleted rooms, and a laptop with a closing ticket, for `stored-site.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-site.ts VERSION`. It never overwrites a recording.
 */
import { rejects } from 'node:assert'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { serveGuests } from '../../src/guests/index.js'
import { Deletions } from '../../src/keeper/keep-deletions.js'
import { restoreDirectory } from '../../src/keeper/restore-directory.js'
import { createSecret, roomAddress } from '../../src/node/index.js'
import { disks, roomName, type SiteFacts, startSite } from './stored-site.js'

const version = process.argv[2]
if (!/^\d+\.\d+\.\d+$/.test(version ?? ''))
  throw new Error('usage: test/released/record-site.ts VERSION, such as 0.8.0')
const recording = new URL(`site-${version}/`, import.meta.url)
mkdirSync(recording)

const folder = mkdtempSync(join(tmpdir(), 'comity-record-'))
const [directory, backup] = [join(folder, 'server'), join(folder, 'backup')]
const secret = await createSecret(roomName)
const address = await roomAddress(roomName, secret)

const first = await startSite(folder, secret)
const ticket = await first.server.withRoom(address, ({ guests }) => guests.invite(), { create: true })
for (const name of [address, 'deleted', 'half deleted'])
  await first.server.withRoom(name, ({ room }) => room.store.set('title', 'of the backup'), { create: true })
await first.server.close()
cpSync(directory, backup, { recursive: true })

const second = await startSite(folder, secret)
const laptop = await second.open('laptop')
const guests = serveGuests(laptop, { onError() {} })
await guests.tickets.loaded
for (const key of ['summary', 'note', 'last']) await laptop.store.set(key, 'of the laptop')
await second.server.close()
while (laptop.status === 'ready') await once(laptop, 'statuschange')
const closing = rejects(guests.revoke(ticket, { keepGuests: true }))
// Variables reach the disk in order, and the closing ticket is one.
for (const text of ['first', 'offline']) await laptop.variable('draft').set(text)
await laptop.leave()
await closing

rmSync(directory, { recursive: true })
renameSync(backup, directory)
await restoreDirectory(directory)
const third = await startSite(folder, secret)
const ann = await third.open('ann')
await ann.store.set('summary', 'after the restore')
await ann.counter('invoices').add(20)
const token = await ann.locks.request('pen', (lock) => lock.token)
await ann.leave()
await third.server.deleteRoom('deleted')
// This leaves what a crash between the two steps of a deletion does.
Deletions.prototype.erase = async () => 0
await third.server.deleteRoom('half deleted')
await third.server.close()

for (const disk of disks)
  writeFileSync(new URL(`${disk}.mdb.gz`, recording), gzipSync(readFileSync(join(folder, disk, 'rooms.mdb'))))
writeFileSync(new URL('facts.json', recording), JSON.stringify({ secret, ticket, token } satisfies SiteFacts))
rmSync(folder, { recursive: true })

/**
 * Records a directory of `comity/node` and an export of a release, with its default options, for `stored.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-stored.ts VERSION`. It never overwrites a recording.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import * as Y from 'yjs'
import { importRelease, releaseNamed } from '../../bench/release.js'
import type * as Node from '../../src/node/index.js'
import type * as Yjs from '../../src/yjs/index.js'
import { booking, type Facts, keys, roomName, variables } from './stored-room.js'

/** Entries between two snapshots: few enough that the directory has a snapshot, and entries after it. */
const snapshotEvery = 16

const release = releaseNamed(process.argv[2] ?? '')
const entries = ['src/node/index.ts', 'src/yjs/index.ts']
const { ComityProvider, createSecret, join } = await importRelease<typeof Node & typeof Yjs>(release, entries)
const folder = new URL(`stored-${release}/`, import.meta.url)
mkdirSync(folder)

const directory = mkdtempSync(joinPath(tmpdir(), 'comity-record-'))
const room = await join(roomName, { directory, limits: { snapshotEvery } })
for (const [key, value] of Object.entries(keys)) await room.store.set(key, value)
await room.store.set('deleted', 1)
await room.store.set('ephemeral', 1, { ephemeral: true })
await room.queue('jobs/').push('print')
await room.calendar('hall/').book(booking)
for (let i = 0; i < snapshotEvery; i++) await room.counter('visits').add(2)
await room.store.delete('deleted')
const { token } = await room.locks.acquire('doc')
await room.variable('title').set('replaced')
for (const [name, value] of Object.entries(variables)) await room.variable(name).set(value)
await room.variable('todo/3').set('deleted')
await room.variable('todo/3').delete()

const doc = new Y.Doc()
new ComityProvider(room, 'notes', doc)
doc.getText('text').insert(0, 'a shared text')
writeFileSync(new URL('export.bin.gz', folder), gzipSync(await room.export()))
doc.destroy()
await room.leave()

const secret = await createSecret(roomName)
const privateRoom = await join(roomName, { directory, secret })
await privateRoom.store.set('text', 'private')
await privateRoom.leave()

// The other files of a directory are locks.
writeFileSync(new URL('rooms.mdb.gz', folder), gzipSync(readFileSync(joinPath(directory, 'rooms.mdb'))))
const facts: Facts = { peerId: room.peerId, token, secret }
writeFileSync(new URL('facts.json', folder), JSON.stringify(facts))
rmSync(directory, { recursive: true })

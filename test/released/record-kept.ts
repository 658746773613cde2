/**
 * Records a keeper's directory with Yjs documents, and an export of them, for `kept.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-kept.ts VERSION`. It never overwrites a recording.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import * as Y from 'yjs'
import { createSecret } from '../../src/node/index.js'
import { Directory } from '../../src/storage/lmdb/directory.js'
import { LmdbDocuments } from '../../src/storage/lmdb/documents.js'
import { type KeptFacts, privateText, roomName, serve, texts, visit, withText } from './kept-room.js'

const version = process.argv[2]
if (!/^\d+\.\d+\.\d+$/.test(version ?? ''))
  throw new Error('usage: test/released/record-kept.ts VERSION, such as 0.4.0')
const folder = new URL(`kept-${version}/`, import.meta.url)
mkdirSync(folder)

const directory = mkdtempSync(join(tmpdir(), 'comity-record-'))
const secret = await createSecret(roomName)
const [merged = '', appended = ''] = texts.logged.split(/(?= )/)

const first = await serve(directory, secret, console.error)
const room = await visit(first)
for (const [name, content] of Object.entries({ ...texts, logged: merged })) {
  await withText(room, name, (text) => text.insert(0, `deleted${content}`))
  await withText(room, name, (text) => text.delete(0, 'deleted'.length))
}
await room.store.set('title', 'Minutes')
await room.leave()
const privateRoom = await visit(first, { secret })
await withText(privateRoom, 'notes', (text) => text.insert(0, privateText))
await privateRoom.leave()
await first.close()

// A keeper that closes merges each log into its state. This leaves a log behind, as a keeper that is killed does.
const opened = await Directory.open(directory)
const documents = new LmdbDocuments(opened, roomName, () => {})
const doc = new Y.Doc()
for (const update of documents.read('logged').updates) Y.applyUpdate(doc, update)
const before = Y.encodeStateVector(doc)
doc.getText('text').insert(merged.length, appended)
await documents.append('logged', [Y.encodeStateAsUpdate(doc, before)])
await opened.close()
writeFileSync(new URL('rooms.mdb.gz', folder), gzipSync(readFileSync(join(directory, 'rooms.mdb'))))

const second = await serve(directory, secret, console.error)
const visitor = await visit(second)
writeFileSync(new URL('export.bin.gz', folder), gzipSync(await visitor.export()))
await visitor.leave()
await second.close()

const facts: KeptFacts = { secret }
writeFileSync(new URL('facts.json', folder), JSON.stringify(facts))
rmSync(directory, { recursive: true })

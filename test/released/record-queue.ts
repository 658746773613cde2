/**
 * Records a directory and an export of a release from 0.15.0 on with queues whose prefixes end in a letter, for `stored-queue.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-queue.ts VERSION`. It never overwrites a recording.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { importRelease, releaseNamed } from '../../bench/release.js'
import type * as node from '../../src/node/index.js'

const release = releaseNamed(process.argv[2] ?? '')
const { join } = await importRelease<typeof node>(release, ['src/node/index.ts'])
const folder = new URL(`queue-${release}/`, import.meta.url)
mkdirSync(folder)

const directory = mkdtempSync(joinPath(tmpdir(), 'comity-record-'))
const room = await join('office', { directory })
const queue = room.queue('email')
for (const task of ['dead', 'taken', 'delayed', 'waiting 1']) await queue.push(task)
await room.store.set('emailSettings', { from: 'ann' })
await room.queue('email2').push('of email2')
await room.queue('emails').push('of emails')
await queue.push('waiting 2')

await (await queue.take({ tries: 1 })).release()
await queue.take()
await (await queue.take()).release({ after: 3_000 })

// The copy is what a crash leaves: the taken task still has its holder.
writeFileSync(new URL('rooms.mdb.gz', folder), gzipSync(readFileSync(joinPath(directory, 'rooms.mdb'))))
writeFileSync(new URL('export.bin.gz', folder), gzipSync(await room.export()))
await room.leave()
rmSync(directory, { recursive: true })

/**
 * Records what a browser keeps of a merge that was cut off, for `stored-merge.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-merge.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { serialize } from 'node:v8'
import { gzipSync } from 'node:zlib'
import { set } from '../scenario/apart.js'
import { openGates } from '../scenario/gates.js'

const version = process.argv[2]
if (!/^\d+\.\d+\.\d+$/.test(version ?? ''))
  throw new Error('usage: test/released/record-merge.ts VERSION, such as 0.9.0')

const { story, gates, part, connect } = await openGates('recorded merge')
const [first, , apart] = gates
await set(story, first, 'title', 'Concert')
part(apart)
await set(story, first, 'ticket/1', 'in')
const { room } = apart.page
await story.settle(room.store.compareAndSet('ticket/2', { revision: 0 }, 'in'), 20_000)
await story.settle(room.counter('orders').add(7))
connect()
await story.until(() => apart.browser.archived.size > 0)

// IndexedDB stores a structured clone too, and each later Node reads this form.
const { roomId, merges, archived } = apart.browser
const bytes = gzipSync(serialize({ roomId, merges, archived }))
writeFileSync(new URL(`merge-${version}.v8.gz`, import.meta.url), bytes, { flag: 'wx' })

/**
 * Records the box of versions that a release from 0.14.0 on writes, for `stored-versions.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-versions.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { Doc } from 'yjs'
import { releaseNamed } from '../../bench/release.js'
import type { keepVersions, Version } from '../../src/versions/index.js'
import { loadPageCode } from './mailbox-code.js'
import { type Copies, Trip } from './stored-mailbox.js'

export interface RecordedVersions {
  readonly secret: string
  /** Both boxes of a private room. Ann has saved her plan, and Ben has replaced it. */
  readonly copies: Copies
  /** What the release has listed, the newest first. */
  readonly versions: readonly Version[]
  /** From 0.15.0 on. Another room, whose version `id` has `city` and a task of the queue `mails/`. Both have gone since. */
  readonly queued?: { readonly copies: Copies; readonly id: string }
}

const release = releaseNamed(process.argv[2] ?? '')
const code = await loadPageCode<{ keepVersions: typeof keepVersions }>(release, 'src/versions/index.ts')
const secret = await code.createSecret('trip')
const trip = new Trip(code, {}, { secret })

async function enter(user: string) {
  const { room, end } = await trip.enter(user)
  const provider = new code.ComityProvider(room, 'notes', new Doc())
  await trip.until(() => provider.synced)
  const versions = code.keepVersions(room, { keep: Number.POSITIVE_INFINITY })
  await trip.done(versions.ready)
  return { room, versions, text: provider.doc.getText(), end: () => end().then(() => provider.destroy()) }
}

const ann = await enter('ann')
await trip.done(ann.room.store.set('city', 'Rome'))
await trip.done(ann.room.store.set('photo', Uint8Array.of(0, 10, 255)))
await trip.done(ann.room.variable('title').set('Trip in May'))
await trip.done(ann.room.counter('tickets').add(3))
ann.text.insert(0, 'Bring no boots and a map')
ann.text.delete(6, 3)
await trip.done(ann.versions.save('the plan'))
await ann.end()

const ben = await enter('ben')
for (const key of ['city', 'photo']) await trip.done(ben.room.store.delete(key))
await trip.done(ben.room.store.set('junk', 1))
await trip.done(ben.room.variable('title').set('x'))
ben.text.delete(0, ben.text.length)
ben.text.insert(0, 'asdf')
await trip.done(ben.versions.save())
const versions = await trip.done(ben.versions.list())
await ben.end()
await trip.network.close()

async function finishTask(): Promise<{ copies: Copies; id: string }> {
  const other = new Trip(code, {}, { secret })
  const { room, end } = await other.enter('ann')
  const [queue, kept] = [room.queue('mails/'), code.keepVersions(room, { keep: Number.POSITIVE_INFINITY })]
  await other.done(Promise.all([kept.ready, queue.push('Hello'), room.store.set('city', 'Rome')]))
  const id = await other.done(kept.save())
  await other.done(queue.take().then((task) => task.done()))
  await other.done(room.store.delete('city'))
  await end()
  await other.network.close()
  return { copies: other.copies, id }
}

const recorded: RecordedVersions = { secret, copies: trip.copies, versions, queued: await finishTask() }
writeFileSync(new URL(`versions-${release}.json.gz`, import.meta.url), gzipSync(JSON.stringify(recorded)), {
  flag: 'wx',
})

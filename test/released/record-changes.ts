/**
 * Records the changes, parts and notes that a release from 0.12.0 on writes, for `stored-changes.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-changes.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { Doc } from 'yjs'
import { releaseNamed } from '../../bench/release.js'
import type { sizes } from '../../src/mailbox/copies/listing.js'
import type { MailboxError } from '../../src/mailbox/index.js'
import { loadPageCode, pathIn } from './mailbox-code.js'
import { baseIn, type Copies, photo, type RecordedChanges, Trip } from './stored-mailbox.js'

const release = releaseNamed(process.argv[2] ?? '')
const code = await loadPageCode<{ sizes: typeof sizes; MailboxError: typeof MailboxError }>(
  release,
  pathIn(release, 'copies', 'listing.ts'),
)
const secret = await code.createSecret('trip')

/** Resolves with the box after `work`. */
async function after(copies: Copies, work: (trip: Trip) => Promise<void>): Promise<Copies> {
  const trip = new Trip(code, copies, { secret })
  await work(trip)
  const result = trip.copies
  await trip.network.close()
  return result
}

/** Ann sends the base, and Ben a change of its letter and of its document. */
async function takeTurns(trip: Trip): Promise<void> {
  for (const [user, city, words] of [
    ['ann', 'Rome', 'Bring boots'],
    ['ben', 'Porto', ' and a map'],
  ] as const) {
    const { room, end } = await trip.enter(user)
    const provider = new code.ComityProvider(room, 'notes', new Doc())
    await trip.done(provider.loaded)
    const text = provider.doc.getText()
    text.insert(text.length, words)
    await trip.done(room.store.set('city', city))
    if (user === 'ann') await trip.done(room.store.set('photo', photo))
    await end()
    provider.destroy()
  }
}

async function outgrow(trip: Trip): Promise<void> {
  trip.checkPut = ({ length }) => {
    if (length > 10_000) throw new code.MailboxError('too-large', 'at most 10 KB')
  }
  const { room, page } = await trip.open('cat')
  await trip.done(room.store.set('film', crypto.getRandomValues(new Uint8Array(20_000))))
  await trip.network.advance(20_000)
  page.crash()
}

async function findTornBase(trip: Trip): Promise<void> {
  const { page } = await trip.open('dan')
  await trip.network.advance(5_000)
  page.crash()
}

const layers = await after({}, takeTurns)
const outgrown = await after(layers, outgrow)
const torn = await after({ ...layers, [baseIn(layers)]: layers[baseIn(layers)]?.slice(0, -12) ?? '' }, findTornBase)
const tornNote = Object.fromEntries(Object.entries(torn).filter(([key]) => !(key in layers)))
code.sizes.copy = 2_000
const recorded: RecordedChanges = { secret, layers, outgrown, tornNote, parts: await after({}, takeTurns) }
writeFileSync(new URL(`changes-${release}.json.gz`, import.meta.url), gzipSync(JSON.stringify(recorded)), {
  flag: 'wx',
})

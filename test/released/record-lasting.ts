/**
 * Records the sealed copies with lasting votes that a release from 0.13.0 on writes, for `stored-lasting.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-lasting.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { releaseNamed } from '../../bench/release.js'
import type { Room } from '../../src/client/room.js'
import { loadPageCode, type PageCode } from './mailbox-code.js'
import { type Copies, match, type RecordedLasting, Trip } from './stored-mailbox.js'

const release = releaseNamed(process.argv[2] ?? '')
const [code, older] = [await loadPageCode(release), await loadPageCode('0.12.0')]
const secret = await code.createSecret('trip')

/** Resolves with the box after one visit of a new browser. */
async function visit(its: PageCode, copies: Copies, user: string, work: (room: Room, trip: Trip) => Promise<unknown>) {
  const trip = new Trip(its, copies, { secret, seed: user })
  const { room, end } = await trip.enter(user)
  await work(room, trip)
  await end()
  await trip.network.close()
  return trip.copies
}

let seed = 0

/** The page is killed while its call waits, unless this vote passes the phase. */
async function vote(room: Room, trip: Trip, value: string): Promise<void> {
  room
    .barrier('match', match)
    .wait({ value })
    .then(
      (passed) => {
        seed = passed.seed
      },
      () => {},
    )
  await trip.network.settle()
}

const book = (room: Room, trip: Trip) => trip.done(room.store.compareAndSet('seat', { revision: 0 }, room.user))

const founded = await visit(older, {}, 'ann', (room, trip) => trip.done(room.store.set('title', 'Match')))
const begun = await visit(code, founded, 'ann', async (room, trip) => {
  await book(room, trip)
  await vote(room, trip, 'rock')
})
const passed = await visit(code, begun, 'ben', (room, trip) => vote(room, trip, 'paper'))
const voted = await visit(code, passed, 'ann', (room, trip) => vote(room, trip, 'scissors'))
const apart = await visit(code, passed, 'ben', (room, trip) => vote(room, trip, 'rock'))
const ofOlder = await visit(older, founded, 'cat', async (room, trip) => {
  await book(room, trip)
  // Each copy has a higher generation than the one before.
  for (let i = 0; i < 20; i++) await trip.done(room.store.set('more', i)).then(() => trip.network.advance(10_000))
})
const recorded: RecordedLasting = { secret, seed, voted, apart, ofOlder }
writeFileSync(new URL(`lasting-${release}.json.gz`, import.meta.url), gzipSync(JSON.stringify(recorded)), {
  flag: 'wx',
})

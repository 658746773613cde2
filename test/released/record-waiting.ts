/**
 * Records what a release from 0.14.0 on stores of work that was under way, for `stored-waiting.test.ts`:
 * `node --import ./scripts/resolve.ts test/released/record-waiting.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { serialize } from 'node:v8'
import { gzipSync } from 'node:zlib'
import { releaseNamed } from '../../bench/release.js'
import type { editKey } from '../../src/client/store/edit.js'
import type { Mark } from '../../src/shared/unsent-marks.js'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import type { doublesOf } from '../../src/testing/doubles.js'
import { loadPageCode } from './mailbox-code.js'
import { type Copies, match, shortRules, Trip } from './stored-mailbox.js'

export interface RecordedWaiting {
  readonly secret: string
  /** Ann's tab has ended offline. The mark has `waiting`, with writes of each guard, a vote and a withdrawal. */
  readonly tunnel: { readonly copies: Copies; readonly mark: Mark }
  /** The game `chess` has refused Ann's stored move. `texts` is her `localStorage`. */
  readonly refused: { readonly copies: Copies; readonly texts: Readonly<Record<string, string>> }
  /** Two histories. Ann's letter has the `numbers` of her writes of `note` before its fork, and Ben's copy leads. */
  readonly forked: { readonly ofAnn: Copies; readonly ofBen: Copies }
}

const release = releaseNamed(process.argv[2] ?? '')
const code = await loadPageCode<{ doublesOf: typeof doublesOf; editKey: typeof editKey }>(
  release,
  'src/testing/doubles.ts',
  'src/client/store/edit.ts',
)
const secret = await code.createSecret('trip')
const ignore = (): void => {}

const tripWith = (copies: Copies, seed = ''): Trip => new Trip(code, copies, { secret, seed })
const lastBrowser = ({ network }: Trip) => code.doublesOf(network).seats().at(-1)?.browser as SimBrowser

/** Takes Ann's line, and with it her storage. */
function cutOff(trip: Trip): void {
  trip.checkPut = () => {
    throw new Error('offline')
  }
  trip.network.goOffline('ann')
}

/** Ann holds a lock, so her offline writes wait for its lease. */
async function enterTunnel(): Promise<RecordedWaiting['tunnel']> {
  const trip = tripWith({})
  const [ben, { room }] = [await trip.enter('ben'), await trip.enter('ann')]
  const [{ store }, browser] = [room, lastBrowser(trip)]
  for (const key of ['note', 'list', 'gone', 'city']) await trip.done(store.set(key, 'old'))
  const lock = await trip.done(room.locks.acquire('desk'))
  const [edit, undo] = [code.editKey<string>(store, 'text', { resume: true }), new AbortController()]
  edit.update(() => 'a')
  room.barrier('undone', match).wait({ value: 'paper', signal: undo.signal }).catch(ignore)
  await trip.done(room.barrier('match', match).observe().loaded)
  await trip.network.settle()
  await trip.until(() => room.unsaved.current === 0 && code.observeMailbox(ben.room).current.state === 'current')
  const { copies } = trip

  cutOff(trip)
  edit.update((text) => `${text}b`)
  undo.abort()
  void Promise.allSettled([
    store.set('note', 'new'),
    store.update<string>('list', (list) => `${list} 1`),
    store.update<string>('list', (list) => `${list} 2`),
    store.delete('gone'),
    store.transact({ then: ['city', 'hotel'].map((key) => ({ set: key, value: 'of Ann' })) }),
    store.set('fenced', 1, { fence: lock }),
    room.barrier('match', match).wait({ value: 'rock' }),
  ])
  await trip.network.advance(1_000)
  const mark = [...browser.marks.stored.values()].find((one) => one !== true && one.waiting) as Mark
  await trip.network.close()
  return { copies, mark }
}

/** Ben makes the last move of the game, while Ann's is stored in her browser. */
async function beRefused(): Promise<RecordedWaiting['refused']> {
  const trip = tripWith({})
  const { room, page } = await trip.open('ann')
  const [game, browser] = [code.replicate(room, 'chess', shortRules), lastBrowser(trip)]
  await trip.done(game.dispatch('e4'))
  await trip.until(() => room.unsaved.current === 0 && code.observeMailbox(room).current.state === 'current')
  cutOff(trip)
  await trip.network.advance(1_000)
  game.dispatch('e5').catch(ignore)
  page.crash()
  await trip.network.advance(3_000)
  trip.checkPut = ignore
  trip.network.goOnline('ann')

  const ben = await trip.enter('ben')
  await trip.done(code.replicate(ben.room, 'chess', shortRules).dispatch('d5'))
  await ben.end()
  const back = await trip.enter('ann')
  const again = code.replicate(back.room, 'chess', shortRules)
  await trip.until(() => again.dropped.length > 0)
  await back.end()
  await trip.network.close()
  return { copies: trip.copies, texts: Object.fromEntries(browser.textStorage.stored) }
}

/** Ann returns to her own log, which has her writes. Ben goes on from the box of her first visit. */
async function fork(): Promise<RecordedWaiting['forked']> {
  const trip = tripWith({})
  const [cat, ann] = [await trip.enter('cat'), await trip.enter('ann')]
  await trip.done(ann.room.store.set('note', 'first'))
  await trip.network.settle()
  await trip.until(() => ann.room.unsaved.current === 0 && code.observeMailbox(cat.room).current.state === 'current')
  const apart = tripWith(trip.copies, 'ben')
  await trip.done(ann.room.store.set('note', 'second'))
  await cat.end()
  await ann.end()
  const back = await trip.enter('ann')
  await trip.done(back.room.store.set('city', 'Rome'))
  await back.end()

  const ben = await apart.enter('ben')
  // Each copy has a higher generation than the one before.
  for (let i = 0; i < 20; i++) await apart.done(ben.room.store.set('more', i)).then(() => apart.network.advance(10_000))
  await ben.end()
  for (const { network } of [trip, apart]) await network.close()
  return { ofAnn: trip.copies, ofBen: apart.copies }
}

const recorded: RecordedWaiting = {
  secret,
  tunnel: await enterTunnel(),
  refused: await beRefused(),
  forked: await fork(),
}
// IndexedDB stores a structured clone too, and each later Node reads this form.
writeFileSync(new URL(`waiting-${release}.v8.gz`, import.meta.url), gzipSync(serialize(recorded)), { flag: 'wx' })

/**
 * Records rooms with open barriers and an open ballot, as a release from 0.15.0 on stores them, for
 * `stored-barriers.test.ts`: `node --import ./scripts/resolve.ts test/released/record-barriers.ts VERSION`. It never overwrites a recording.
 */
import { writeFileSync } from 'node:fs'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { JSDOM } from 'jsdom'
import { releaseNamed } from '../../bench/release.js'
import type * as App from '../../src/app/index.js'
import type { BarrierOptions, Room } from '../../src/index.js'
import type { TestPage } from '../../src/testing/index.js'
import { loadPageCode } from './mailbox-code.js'
import { type Copies, Trip } from './stored-mailbox.js'

/**
 * Each box has the barriers `plain` of the defaults, `users` that counts users, and `lasting`. Their first phases have
 * passed with Ann's rock and Ben's paper, and her scissors wait in the second ones. A ballot on `budget` has her vote
 * and lacks his. Then both pages were killed.
 */
export interface RecordedBarriers {
  readonly secret: string
  readonly openRoom: Copies
  /** The room of `join` has a mailbox and no `defaults`. */
  readonly join: Copies
}

const barriers: Readonly<Record<string, BarrierOptions>> = {
  plain: { parties: 2 },
  users: { parties: 2, count: 'users' },
  lasting: { parties: 2, count: 'users', lasting: true, timeout: Infinity },
}

const release = releaseNamed(process.argv[2] ?? '')
const code = await loadPageCode<typeof App>(release, 'src/app/index.ts')
const secret = await code.createSecret('trip')

async function record(call: 'openRoom' | 'join'): Promise<Copies> {
  const trip = new Trip(code, {})
  const pages: TestPage[] = []

  async function enter(user: string): Promise<Room> {
    const { document, location, history, localStorage, sessionStorage } = new JSDOM('', { url: 'https://app.test' })
      .window
    Object.assign(globalThis, { document, location, history, localStorage, sessionStorage, addEventListener() {} })
    const page = trip.network.page(user)
    pages.push(page)
    const installation = page.install()
    const options = { user, secret, signaling: '/signal', mailbox: code.mailbox(trip.storage) }
    const room = await (call === 'join'
      ? page.join('trip', { ...options, partition: 'reopen' })
      : code.openRoom('trip', { ...options, bar: false }))
    await room.ready
    installation.dispose()
    return room
  }

  const [ann, ben] = [await enter('ann'), await enter('ben')]
  for (const [name, options] of Object.entries(barriers)) {
    const move = (room: Room, value: string): Promise<unknown> => room.barrier(name, options).wait({ value })
    await trip.done(Promise.all([move(ann, 'rock'), move(ben, 'paper')]))
    move(ann, 'scissors').catch(() => {})
  }
  await trip.done(ann.ballots.respond('budget', () => ({ vote: 'accept' })))
  await trip.done(ben.ballots.respond('budget', () => new Promise(() => {})))
  ann.ballots.propose('budget', 80).catch(() => {})
  await trip.network.advance(1_000)
  await trip.done(ann.store.set('title', 'Match'))
  await trip.network.advance(10_000)
  await trip.until(() => code.observeMailbox(ann).current.state === 'current')
  const { copies } = trip
  for (const page of pages) page.crash()
  await trip.network.close()
  return copies
}

const recorded: RecordedBarriers = { secret, openRoom: await record('openRoom'), join: await record('join') }
writeFileSync(new URL(`barriers-${release}.json.gz`, import.meta.url), gzipSync(JSON.stringify(recorded)), {
  flag: 'wx',
})

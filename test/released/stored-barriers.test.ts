/** A release's open barriers and ballot (`record-barriers.ts`), opened by new browsers with today's defaults. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { openRoom } from '../../src/app/index.js'
import { planVisits } from '../../src/app/test-window.js'
import type { BarrierOptions, Room } from '../../src/index.js'
import { mailbox } from '../../src/mailbox/index.js'
import { everyNth } from '../thorough.js'
import type { RecordedBarriers } from './record-barriers.js'
import { storageOf } from './stored-mailbox.js'

const recorded: RecordedBarriers = JSON.parse(
  gunzipSync(readFileSync(new URL('barriers-0.15.0.json.gz', import.meta.url))).toString(),
)

describe.each(['openRoom', 'join'] as const)('a room of `%s` of 0.15.0', (call) => {
  async function reopen() {
    const visits = await planVisits()
    const storage = storageOf(new Map(Object.entries(recorded[call])))
    async function enter(user: string): Promise<Room> {
      const { page } = visits.load(user)
      const options = { user, secret: recorded.secret, signaling: '/signal', mailbox: mailbox(storage) }
      const room = await visits.done(call === 'join' ? page.join('trip', options) : openRoom('trip', options))
      await visits.done(room.ready)
      return room
    }
    return { ...visits, ann: await enter('ann'), ben: await enter('ben') }
  }

  const cases: [string, Partial<BarrierOptions>, string][] = [
    ['plain', {}, 'well'],
    ['users', { count: 'users' }, 'well'],
    ['lasting', { count: 'users', lasting: true }, 'scissors'],
  ]
  // The app has dropped the options that it no longer needs.
  if (call === 'openRoom') cases.push(['users', {}, 'well'], ['lasting', {}, 'scissors'])

  it.each(cases)('goes on with the second phase of the barrier `%s`, with %o', async (name, options, hers) => {
    const { ann, ben, done, network } = await reopen()
    const [one, other] = [ann, ben].map((room) => room.barrier<string>(name, { parties: 2, ...options }))
    const view = (one ?? expect.fail()).observe()
    view.subscribe(() => {})
    await done(view.loaded)
    expect([view.current.phase, [...(view.current.last?.values.values() ?? [])].sort()]).toEqual([2, ['paper', 'rock']])
    for (const [phase, first] of [
      [2, hers],
      [3, 'well'],
    ]) {
      const move = one?.wait({ value: 'well' })
      await network.advance(1_000)
      const [passed] = await done(Promise.all([move, other?.wait({ value: 'paper' })]))
      expect([passed?.phase, [...(passed?.values.values() ?? [])]]).toEqual([phase, [first, 'paper']])
    }
  })

  const arrivals: [string, Partial<BarrierOptions>][] = [
    ['plain', { count: 'users' }],
    ['plain', { count: 'users', lasting: true }],
    ['plain', { count: 'users', lasting: false }],
    ['plain', { count: 'peers' }],
    ['users', { count: 'peers' }],
  ]

  it.each(everyNth(arrivals, 2, call === 'join' ? 0 : 1))(
    'passes the second phase of the barrier `%s` if the first arrival has %o',
    async (name, options) => {
      const { ann, ben, done } = await reopen()
      const moves = [ann, ben].map((room) => room.barrier(name, { parties: 2, ...options }).wait({ value: 'well' }))
      expect(await done(Promise.all(moves))).toMatchObject([{ phase: 2 }, { phase: 2 }])
    },
  )

  it('has withdrawn the ballot with its proposer, and decides a new one', async () => {
    const { ann, ben, done } = await reopen()
    expect(await done(ann.store.entries(''))).toMatchObject([{ key: 'title' }])
    for (const { ballots } of [ann, ben]) await done(ballots.respond('budget', () => ({ vote: 'accept' })))
    const { outcome, votes } = await done(ann.ballots.propose('budget', 90))
    expect([outcome, votes.map(({ user }) => user)]).toEqual(['accepted', ['ann', 'ben']])
  })
})

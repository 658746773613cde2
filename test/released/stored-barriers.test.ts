/** A release's open barriers and ballot (`record-barriers.ts`), opened by new browsers with today's defaults. */
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { openRoom } from '../../src/app/index.js'
import { planVisits } from '../../src/app/test-window.js'
import type { BarrierOptions, Room } from '../../src/index.js'
import { mailbox } from '../../src/mailbox/index.js'
import { Trace } from '../../src/simulation/doubles/trace.js'
import { World } from '../../src/simulation/doubles/world.js'
import { isInHistory } from './builds.js'
import { loadPeerCode, MixedRoom, today } from './mixed-room.js'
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

  it.each<[string, Partial<BarrierOptions>]>([
    ['plain', { count: 'users' }],
    ['plain', { count: 'users', lasting: true }],
    ['plain', { count: 'users', lasting: false }],
    ['plain', { count: 'peers' }],
    ['users', { count: 'peers' }],
  ])('passes the second phase of the barrier `%s` if the first arrival has %o', async (name, options) => {
    const { ann, ben, done } = await reopen()
    const moves = [ann, ben].map((room) => room.barrier(name, { parties: 2, ...options }).wait({ value: 'well' }))
    expect(await done(Promise.all(moves))).toMatchObject([{ phase: 2 }, { phase: 2 }])
  })

  it('has withdrawn the ballot with its proposer, and decides a new one', async () => {
    const { ann, ben, done } = await reopen()
    expect(await done(ann.store.entries(''))).toMatchObject([{ key: 'title' }])
    for (const { ballots } of [ann, ben]) await done(ballots.respond('budget', () => ({ vote: 'accept' })))
    const { outcome, votes } = await done(ann.ballots.propose('budget', 90))
    expect([outcome, votes.map(({ user }) => user)]).toEqual(['accepted', ['ann', 'ben']])
  })
})

it.runIf(isInHistory('0.16.0'))(
  '[F5][S19] a change of `count` keeps the phase in a room of machine version 8 that 0.16.0 leads',
  async () => {
    const older = await loadPeerCode('0.16.0')
    const world = new World('stored barrier', new Trace(null))
    const stage = new MixedRoom(world, 2)
    async function settle<T>(call: Promise<T>): Promise<T> {
      let isSettled = false
      void Promise.allSettled([call]).then(() => {
        isSettled = true
      })
      expect(await world.run(20_000, () => isSettled)).toBe(true)
      return call
    }
    const leader = await settle(stage.open(older, 'ann', 'ann', {}).joined)
    for (const value of [1, 2]) await settle(leader.barrier('b', { parties: 1 }).wait({ value }))
    const script = await settle(stage.open(today, 'ben', 'ben', {}).joined)
    expect(await settle(leader.metrics())).toMatchObject({ machineVersion: 8, role: 'leader' })
    expect(await settle(script.barrier('b', { parties: 1, count: 'users' }).wait())).toMatchObject({ phase: 3 })
  },
  60_000,
)

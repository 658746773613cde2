import { describe, expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import type { BarrierOptions, Room } from '../index.js'
import { observeSaving } from '../mailbox/index.js'
import { roomsOf } from './index.js'
import { planVisits } from './test-window.js'

const ignore = (): void => {}

/** People who open one room by `openRoom`, and show its barrier. */
async function planMeeting(options: Partial<BarrierOptions> = {}) {
  const visits = await planVisits()
  const first = await visits.open('ann')
  await first.shows('Saved')
  const link = first.location.href

  async function sit<T extends { readonly room: Room }>(tab: T) {
    const { room } = tab
    const barrier = room.barrier<string>('ready', { parties: 2, ...options })
    const view = barrier.observe()
    view.subscribe(ignore)
    await visits.done(Promise.all([room.ready, view.loaded]))
    const arrived = () => view.current.parties.flatMap(({ user, state }) => (state === 'arrived' ? user : []))
    const saved = () => visits.until(() => observeSaving(room).current.state === 'saved')
    return { ...tab, user: room.user, barrier, view, arrived, saved }
  }

  const enter = async (browser: string) => sit(await visits.open(browser, link))
  return { ...visits, link, sit, enter, ann: await sit(first) }
}

describe('a barrier in a room of `openRoom`', () => {
  it('is not passed by a double click, or by two tabs of one person', async () => {
    const { ann, enter, network, done } = await planMeeting()
    const second = await enter('ann')
    const calls = [ann.barrier.wait(), ann.barrier.wait(), second.barrier.wait()]
    await network.advance(5_000)
    expect([ann.view.current.phase, ann.arrived()]).toEqual([1, [ann.user]])
    const ben = await enter('ben')
    for (const { phase, arrived } of await done(Promise.all([...calls, ben.barrier.wait()])))
      expect([phase, arrived]).toEqual([1, [ann.user, ben.user]])
  })

  it('counts people in a room of `roomsOf` too', async () => {
    const { load, network, done, sit } = await planMeeting()
    load('cat')
    const rooms = roomsOf('trip', { link: (invite) => `/#${invite}` })
    const { invite } = await done(rooms.create())
    const cat = await sit({ room: await done(rooms.open(invite)) })
    for (let click = 0; click < 2; click++) cat.barrier.wait().catch(ignore)
    await network.advance(5_000)
    expect([cat.view.current.phase, cat.arrived()]).toEqual([1, [cat.user]])
  })

  it.runIf(isThorough)("counts each call with `count: 'peers'`", async () => {
    const { ann, done } = await planMeeting({ count: 'peers' })
    const [{ arrived }] = await done(Promise.all([ann.barrier.wait(), ann.barrier.wait()]))
    expect(arrived).toEqual([ann.room.peerId, ann.room.peerId])
  })

  it.each(everyNth([{}, { count: 'users' }] as const, 2))(
    'counts a saved move whose tab has closed, with %o',
    async (options) => {
      const { ann, enter, network, done, until } = await planMeeting(options)
      ann.barrier.wait({ value: 'rock' }).catch(ignore)
      await until(() => ann.arrived().length === 1)
      await ann.saved()
      await ann.shows('Saved')
      await ann.close()
      await network.advance(3_600_000)
      const ben = await enter('ben')
      await network.advance(30_000)
      const { phase, values } = await done(ben.barrier.wait({ value: 'paper' }))
      expect([phase, Object.fromEntries(values)]).toEqual([1, { [ann.user]: 'rock', [ben.user]: 'paper' }])
    },
  )

  it.each(
    everyNth(
      [
        ['an arrival without a value', {}, undefined],
        ['a move with `lasting: false`', { lasting: false }, 'rock'],
      ] as const,
      2,
      1,
    ),
  )('ends %s with its page, also after a round of moves', async (_, options, value) => {
    const { ann, enter, network, done, until } = await planMeeting(options)
    const ben = await enter('ben')
    await done(Promise.all([ann.barrier.wait({ value: 'rock' }), ben.barrier.wait({ value: 'paper' })]))
    ann.barrier.wait({ value }).catch(ignore)
    await until(() => ben.arrived().length === 1)
    await ann.close()
    await network.advance(30_000)
    expect([ben.view.current.phase, ben.arrived()]).toEqual([2, []])
  })

  it.runIf(isThorough)('passes a phase with a move and a party, and gives each phase a new seed', async () => {
    const { ann, enter, done } = await planMeeting()
    const party = await done((await enter('ben')).barrier.join())
    const seeds = new Set<number>()
    for (const value of ['rock', undefined, undefined]) {
      const [hers, his] = await done(Promise.all([ann.barrier.wait({ value }), party.arrive()]))
      expect([his, [...hers.values.values()]]).toEqual([hers, value ? [value] : []])
      seeds.add(hers.seed)
    }
    expect(seeds.size).toBe(3)
  })

  it.runIf(isThorough)('takes the move of a person who has arrived without one', async () => {
    const { ann, enter, done } = await planMeeting()
    const ben = await enter('ben')
    const calls = [ann.barrier.wait(), ann.barrier.wait({ value: 'rock' }), ben.barrier.wait()]
    for (const { values } of await done(Promise.all(calls))) expect([...values]).toEqual([[ann.user, 'rock']])
  })

  it('lets the signal of a later visit take a move back', async () => {
    const { ann, enter, until } = await planMeeting()
    ann.barrier.wait({ value: 'rock' }).catch(ignore)
    await until(() => ann.arrived().length === 1)
    await ann.saved()
    await ann.close()
    const again = await enter('ann')
    const undo = new AbortController()
    again.barrier.wait({ value: 'any', signal: undo.signal }).catch(ignore)
    await until(() => again.room.unsaved.current === 0)
    expect(again.arrived()).toEqual([ann.user])
    undo.abort()
    await until(() => again.arrived().length === 0)
  })

  it('counts a move that was made offline in a tab that has closed', async () => {
    const { ann, enter, network, done } = await planMeeting()
    network.goOffline('ann')
    await network.advance(5_000)
    ann.barrier.wait({ value: 'rock' }).catch(ignore)
    await network.advance(5_000)
    await ann.close()
    network.goOnline('ann')
    await enter('ann')
    const { values } = await done((await enter('ben')).barrier.wait({ value: 'paper' }))
    expect([...values.values()].sort()).toEqual(['paper', 'rock'])
  })

  it.runIf(isThorough)('waits for a player who thinks for 35 s', async () => {
    const { ann, enter, network, done } = await planMeeting({ parties: 1 })
    const ben = await enter('ben')
    await done(Promise.all([ann.barrier.join(), ben.barrier.join()]))
    const his = ben.barrier.wait({ value: '3' })
    await network.advance(35_000)
    expect(ben.view.current).toMatchObject({ phase: 1, last: null, endsAt: null })
    const [{ values }] = await done(Promise.all([his, ann.barrier.wait({ value: '5' })]))
    expect([...values.values()].sort()).toEqual(['3', '5'])
  })
})

describe('a ballot in a room of `openRoom`', () => {
  const accept = () => ({ vote: 'accept' }) as const

  it("gives two tabs of one person one vote, and two with `count: 'peers'`", async () => {
    const { ann, enter, done } = await planMeeting()
    for (const { room } of [ann, await enter('ann')]) await done(room.ballots.respond('', accept))
    await expect(done(ann.room.ballots.propose('may', 80, { parties: 2 }))).rejects.toThrow('too few users')
    const { votes } = await done(ann.room.ballots.propose('may', 80, { parties: 2, count: 'peers' }))
    expect(votes).toHaveLength(2)
  })

  it.runIf(isThorough)('keeps the vote of a closed tab, and waits for a person who thinks for 35 s', async () => {
    const { ann, enter, network, done, until } = await planMeeting()
    const [ben, cat] = [await enter('ben'), await enter('cat')]
    const asked = vi.fn(accept)
    let answer = ignore
    await done(ben.room.ballots.respond('', asked))
    await done(cat.room.ballots.respond('', () => new Promise((resolve) => (answer = () => resolve(accept())))))
    const verdict = ann.room.ballots.propose('may', 80)
    await until(() => asked.mock.calls.length > 0)
    await network.advance(1_000)
    await ben.close()
    await network.advance(35_000)
    answer()
    expect(await done(verdict)).toMatchObject({ outcome: 'accepted', votes: [{ user: ben.user }, { user: cat.user }] })
  })
})

it('a room of `join` with a mailbox counts each call', async () => {
  const { enter, done } = await planVisits()
  const { room } = await enter('ann')
  const barrier = room.barrier('ready', { parties: 2 })
  const [{ arrived }] = await done(Promise.all([barrier.wait(), barrier.wait()]))
  expect(arrived).toEqual([room.peerId, room.peerId])
})

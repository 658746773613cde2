/** What the defaults of 0.15.0 have left in browsers and in a box (`record-histories.ts`), opened by today's code. */
import { describe, expect, it } from 'vitest'
import type { Room } from '../../src/client/room.js'
import { replicate } from '../../src/reducer/index.js'
import { resumeTrip } from './stored-histories.js'
import { rules } from './stored-mailbox.js'

type Resumed = Awaited<ReturnType<typeof resumeTrip>>

const keys = { 'seat/ann': { row: 1 }, 'seat/ben': { row: 2 }, list: ['of ann', 'of ben'] }

/** Takes the room's two tasks, and one ticket. */
async function expectWhole({ done, history }: Resumed, room: Room, more: object = {}): Promise<void> {
  const variables = ['title', 'packed/ann', 'packed/ben'].map((name) => room.variable(name))
  const game = replicate(room, 'chess', rules)
  await done(Promise.all([game, room.unmerged, ...variables].map(({ loaded }) => loaded)))
  const entries = (await done(room.store.entries(''))).filter(({ key }) => !/^(jobs|reducer)\//.test(key))
  expect(Object.fromEntries(entries.map(({ key, value }) => [key, value]))).toEqual({ ...keys, ...more })
  expect(variables.map(({ current }) => current)).toEqual(['Trip of ben', true, true])
  expect([game.current, room.unmerged.current]).toEqual([['move of ann', 'move of ben'], []])
  for (const user of ['ann', 'ben']) expect((await done(room.queue('jobs/').take())).value).toBe(`job of ${user}`)
  expect(await done(room.counter('tickets').add(1))).toBe(21)
  expect(await done(room.locks.request('plan', ({ token }) => token))).toBeGreaterThan(history.token)
}

describe('a room of plain `join`', () => {
  const join = ({ network, secret }: Resumed, user: string) =>
    network.page(user).join('trip', { secret, signaling: '/signal', user })

  it('opens whole for its two members, and for a newcomer', async () => {
    const trip = await resumeTrip('plain')
    const [ann] = await trip.done(Promise.all([join(trip, 'ann'), join(trip, 'ben')]))
    await trip.done(ann.store.update<string[]>('list', (list = []) => [...list, 'today']))
    await expectWhole(trip, await trip.done(join(trip, 'cat')), { list: [...keys.list, 'today'] })
  })

  it('opens whole for one member after the app has got a mailbox, which then has it too', async () => {
    const trip = await resumeTrip('plain')
    await trip.visit('ann', ({ set }) => set('today', 1))
    await expectWhole(trip, (await trip.enter('cat')).room, { today: 1 })
  })
})

describe('a mailbox without a witness and without `changes`', () => {
  it('[X1] gives a newcomer the whole room', async () => {
    const trip = await resumeTrip('plainMailbox')
    await expectWhole(trip, (await trip.enter('cat')).room)
  })

  it.each(['before', 'after'])('[X3] gets the unsent write of a member who returns %s a newcomer', async (when) => {
    const trip = await resumeTrip('plainMailbox')
    const order = when === 'before' ? ['ann', 'cat'] : ['cat', 'ann']
    for (const user of order) await trip.visit(user, ({ set }) => set(user, 1))
    await expectWhole(trip, (await trip.enter('dan')).room, { unsent: true, ann: 1, cat: 1 })
  })
})

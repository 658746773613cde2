/** Pages of the previous release and of today run one app's code for a barrier. Today's room has the defaults of `openRoom`. */
import { describe, expect, it } from 'vitest'
import { peerOf } from '../../src/client/entry-peer.js'
import { IncompatiblePeerError } from '../../src/client/errors.js'
import type { BarrierOptions, Room } from '../../src/index.js'
import { Trace } from '../../src/simulation/doubles/trace.js'
import { World } from '../../src/simulation/doubles/world.js'
import { everyNth } from '../thorough.js'
import { isInHistory, previousRelease } from './builds.js'
import { loadPeerCode, MixedRoom, today } from './mixed-room.js'

async function planRoom(options: Partial<BarrierOptions>) {
  const older = await loadPeerCode(previousRelease)
  const world = new World('mixed barriers', new Trace(null))
  const stage = new MixedRoom(world, 2)
  async function settle<T>(call: Promise<T>): Promise<T> {
    let isSettled = false
    void Promise.allSettled([call]).then(() => {
      isSettled = true
    })
    expect(await world.run(20_000, () => isSettled)).toBe(true)
    return call
  }
  async function open(user: string, opens: 'old' | 'openRoom' | 'join'): Promise<Room> {
    const room = await settle(stage.open(opens === 'old' ? older : today, user, user, {}).joined)
    if (opens === 'openRoom') peerOf(room).connection.countsUsers = true
    await world.run(3_000)
    return room
  }
  /** Resolves with the phase that has passed for each of them. */
  const play = (...rooms: Room[]) =>
    settle(
      Promise.all(
        rooms.map(async (room) => (await room.barrier('b', { parties: 2, ...options }).wait({ value: 1 })).phase),
      ),
    )
  return { open, play, settle }
}

describe.runIf(isInHistory(previousRelease))(`[F5][S19] a page of ${previousRelease}`, () => {
  const barriers = [
    ['join', {}],
    ['openRoom', { count: 'users', lasting: true }],
  ] as const

  it.each(everyNth(barriers, 2, 1))('plays with a page of `%s` at a barrier with %o', async (opens, options) => {
    const { open, play } = await planRoom(options)
    const [old, ann] = [await open('old', 'old'), await open('ann', opens)]
    expect([await play(old, ann), await play(ann, old)]).toEqual([
      [1, 1],
      [2, 2],
    ])
  })

  it.each(everyNth(['old', 'join'] as const, 2))(
    'plays and votes in a room whose leader is the page of `%s`',
    async (leads) => {
      const { open, play, settle } = await planRoom({})
      const [ann, ben] = [await open('ann', leads), await open('ben', leads === 'old' ? 'join' : 'old')]
      for (const { ballots } of [ann, ben]) await settle(ballots.respond('', () => ({ vote: 'accept' })))
      for (const { ballots } of [ben, ann])
        expect(await settle(ballots.propose('k', 1))).toMatchObject({ outcome: 'accepted', votes: { length: 2 } })
      expect(await play(ann, ben)).toEqual([1, 1])
      expect(await settle(ann.metrics())).toMatchObject({ role: 'leader', machineVersion: 10 })
    },
  )

  it.each(['old', 'join'] as const)('keeps a barrier from being deleted, if the page of `%s` leads', async (leads) => {
    const { open, play, settle } = await planRoom({})
    const pages = [await open('ann', leads), await open('ben', leads === 'old' ? 'join' : 'old')] as const
    const room = pages[leads === 'old' ? 1 : 0]
    await play(...pages)
    await expect(settle(room.barrier('b', { parties: 2 }).delete())).rejects.toBeInstanceOf(IncompatiblePeerError)
    expect([await settle(room.barriers()), await play(...pages)]).toEqual([['b'], [2, 2]])
  })
})

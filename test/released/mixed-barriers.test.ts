/** Pages of 0.15.0 and of today run one app's code for a barrier. Today's room has the defaults of `openRoom`. */
import { describe, expect, it } from 'vitest'
import { peerOf } from '../../src/client/entry-peer.js'
import type { BarrierOptions, Room } from '../../src/index.js'
import { Trace } from '../../src/simulation/doubles/trace.js'
import { World } from '../../src/simulation/doubles/world.js'
import { isInHistory } from './builds.js'
import { loadPeerCode, MixedRoom, today } from './mixed-room.js'

const incompatible = { name: 'IncompatiblePeerError' }

async function planRoom(options: Partial<BarrierOptions>) {
  const older = await loadPeerCode('0.15.0')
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
  return { world, settle, open, play }
}

describe.runIf(isInHistory('0.15.0'))('[F5][S19] a page of 0.15.0', () => {
  it('keeps its phase while a page of `openRoom` is refused, and is refused once that page has gone on', async () => {
    const { world, settle, open, play } = await planRoom({})
    const [old, other] = [await open('old', 'old'), await open('other', 'old')]
    const [ann, ben] = [await open('ann', 'openRoom'), await open('ben', 'openRoom')]
    expect(await play(old, other)).toEqual([1, 1])
    await expect(play(ann)).rejects.toMatchObject(incompatible)
    expect(await play(old, other)).toEqual([2, 2])
    for (const room of [old, other]) await settle(room.leave())
    await world.run(3_000)
    expect(await play(ann, ben)).toEqual([3, 3])
    await expect(open('late', 'old')).rejects.toMatchObject(incompatible)
  })

  it.each([
    ['join', {}],
    ['openRoom', { count: 'users', lasting: true }],
  ] as const)('plays with a page of `%s` at a barrier with %o', async (opens, options) => {
    const { open, play } = await planRoom(options)
    const [old, ann] = [await open('old', 'old'), await open('ann', opens)]
    expect([await play(old, ann), await play(ann, old)]).toEqual([
      [1, 1],
      [2, 2],
    ])
  })
})

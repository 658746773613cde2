/** Which releases share a room with today's code. Each page and its worker run the sources of their release. */
import { describe, expect, it } from 'vitest'
import type { Room } from '../../src/index.js'
import { baseVersion } from '../../src/machine/version.js'
import { World } from '../../src/simulation/doubles/world.js'
import { isThorough } from '../thorough.js'
import { isInHistory, oldestLive, previousRelease, type Release, releaseNames } from './builds.js'
import { loadPeerCode, MixedRoom, type PeerCode, today } from './mixed-room.js'

const newestRefused = releaseNames[releaseNames.indexOf(oldestLive) - 1] as Release
const [live, refused] = isInHistory(newestRefused)
  ? await Promise.all([loadPeerCode(previousRelease), loadPeerCode(newestRefused)])
  : [today, today]
const incompatible = { name: 'IncompatiblePeerError' }

function planRoom() {
  const world = new World('mixed versions')
  const stage = new MixedRoom(world, 2)
  async function settle<T>(call: Promise<T>): Promise<T> {
    let isSettled = false
    void Promise.allSettled([call]).then(() => {
      isSettled = true
    })
    expect(await world.run(30_000, () => isSettled)).toBe(true)
    return call
  }
  return {
    world,
    settle,
    open: (code: PeerCode, user: string): Promise<Room> => settle(stage.open(code, user, user, { linger: 0 }).joined),
    count: (room: Room): Promise<number> => settle(room.counter('n').add(1)),
    versionOf: async (room: Room): Promise<number> => (await settle(room.metrics())).machineVersion,
  }
}

describe.runIf(isInHistory(newestRefused))('[F5]', () => {
  it.each<[string, string]>([
    [newestRefused, 'today'],
    ['today', newestRefused],
  ])('a page of %s is refused by a room of %s, which is told and goes on', async (comes) => {
    const { open, count } = planRoom()
    const member = await open(comes === 'today' ? refused : today, 'ann')
    const told: unknown[] = []
    member.addEventListener('error', ({ detail }) => told.push(detail))
    await expect(open(comes === 'today' ? today : refused, 'ben')).rejects.toMatchObject(incompatible)
    expect(told).toMatchObject([incompatible])
    expect([await count(member), member.members.current.length]).toEqual([1, 1])
  })

  it(`a room of ${previousRelease} goes on under today's leader, with its members of that release`, async () => {
    const { world, settle, open, count, versionOf } = planRoom()
    const [ann, ben] = [await open(live, 'ann'), await open(today, 'ben')]
    expect([await count(ann), await count(ben)]).toEqual([1, 2])
    expect(await versionOf(ben)).toBe(await versionOf(ann))
    await world.run(3_000)
    await settle(ann.leave())
    expect([await count(ben), await versionOf(ben)]).toEqual([3, baseVersion])
    expect(await count(await open(live, 'cat'))).toBe(4)
  })

  it.runIf(isThorough)(
    `a page works in a room that ${previousRelease} leads, although it refuses a member of ${newestRefused}`,
    async () => {
      const { world, open, count } = planRoom()
      const rooms = [await open(live, 'ann'), await open(refused, 'ben'), await open(today, 'cat')]
      await world.run(30_000)
      for (const [i, room] of rooms.entries()) expect(await count(room)).toBe(i + 1)
    },
  )

  it.runIf(isThorough)(
    `a page fails in a room that ${newestRefused} leads, also beside a member of ${previousRelease}`,
    async () => {
      const { open, count } = planRoom()
      await open(refused, 'ann')
      const member = await open(live, 'ben')
      await expect(open(today, 'cat')).rejects.toMatchObject(incompatible)
      expect(await count(member)).toBe(1)
    },
  )
})

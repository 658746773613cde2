/** Devices add items to a variable offline, and meet in any order. Each strategy keeps what it promises. */
import { afterEach, describe, expect, it, vi } from 'vitest'
import { RoomConnection } from '../../src/client/page/connection/connection.js'
import { Scope } from '../../src/client/scope.js'
import { RoomVariable } from '../../src/client/variables/variable.js'
import type { ConflictStrategy, Variable } from '../../src/index.js'
import { defaultTiming } from '../../src/machine/settings.js'
import { encodeValue } from '../../src/shared/value.js'
import { inTurns, range } from '../thorough.js'
import { Browser, Page, Room, Tab } from './world.js'

type Items = string[]

const union = (...lists: Items[]): Items => [...new Set(lists.flat())]
const resolving: ConflictStrategy<Items> = { resolve: ({ versions }) => union(...versions.map(({ value }) => value)) }

afterEach(() => void vi.restoreAllMocks())

/** Browsers that have the variable open, and cannot reach each other. Each has added one item. */
async function offline(seed: string, count: number, conflict: ConflictStrategy<Items>) {
  const room = new Room(seed, { fullness: 1 })
  const { world } = room
  const { prng } = world
  vi.spyOn(Math, 'random').mockImplementation(() => prng.fraction())
  const tabs = Array.from(
    { length: count },
    (_, i) => new Tab(new Browser(room), Object.assign(new Page(room), { mark: `${i}-` })),
  )
  const lists = tabs.map((tab) => {
    const scope = new Scope(new RoomConnection(tab.clock()), { whenNoQuorum: 'wait', timing: () => defaultTiming })
    return new RoomVariable(scope, tab.page.variables, 'x', { initial: [], conflict }) as Variable<Items, Items>
  })
  await world.run(200)
  const added: Items = []
  const add = async (device: number) => {
    const list = lists[device] as Variable<Items, Items>
    const item = `item ${added.length}`
    added.push(item)
    void list.set([...list.current, item])
    await Promise.resolve()
    await world.run(200)
  }
  /** Connects these devices, and no others. */
  const meet = (devices: readonly number[], ms = 3_000) => {
    for (const link of room.links) room.cut(link)
    for (const one of devices) for (const other of devices) room.connect(tabs[one] as Tab, tabs[other] as Tab)
    return world.run(ms)
  }
  const all = [...tabs.keys()]
  for (const device of all) await add(device)
  /** Pairs meet, some too briefly to finish, and at last all devices do. */
  const mingle = async (isAdding: boolean) => {
    for (let left = Math.floor(prng.between(0, 12)); left > 0; left--) {
      const one = prng.pick(all)
      await meet([one, prng.pick(all.filter((other) => other !== one))], prng.pick([30, 300, 3_000]))
      if (isAdding && prng.chance(0.5)) await add(prng.pick(all))
    }
    await meet(all, 20_000)
  }
  return { world, tabs, lists, added, meet, mingle }
}

it('two pairs resolve apart, and one device of each meets the other', async () => {
  const { lists, added, meet } = await offline('pairs', 4, resolving)
  await meet([0, 1])
  await meet([2, 3])
  await meet([1, 2])
  for (const list of lists.slice(1, 3)) expect(list.current.slice().sort()).toEqual(added)
})

describe('a function that joins all versions', () => {
  /** Puts its own text first, so that no two devices give the same answer. */
  const joining: ConflictStrategy<Items> = {
    resolve: ({ versions }) => [...versions].sort((a, b) => +b.mine - +a.mine).flatMap(({ value }) => value),
  }
  const expectEachOnce = ({ lists, added }: Awaited<ReturnType<typeof offline>>) => {
    expect(lists[0]?.current.slice().sort()).toEqual(added)
    for (const list of lists) expect(list.current).toEqual(lists[0]?.current)
  }

  it.each(inTurns(range(3), range(100), 5))('has each of three texts once: seed %i', async (seed) => {
    const devices = await offline(`three ${seed}`, 3, joining)
    await devices.meet([0, 1, 2], 20_000)
    expectEachOnce(devices)
  })

  it('has each text once if the third device comes later', async () => {
    const devices = await offline('later', 3, joining)
    await devices.meet([0, 1])
    await devices.meet([1, 2])
    await devices.meet([0, 1, 2])
    expectEachOnce(devices)
  })

  it('has each of two texts once while another variable changes, and leaves nothing after the next set', async () => {
    const devices = await offline('busy', 2, joining)
    const { world, tabs, lists } = devices
    for (const { page } of tabs) page.variables.hold('=cursor')
    await devices.meet([0, 1], 0)
    for (let step = 0; step < 200; step++) {
      for (const { page } of tabs) page.variables.set('cursor', encodeValue(step))
      await Promise.resolve()
      await world.run(5)
    }
    expectEachOnce(devices)

    void lists[0]?.set([])
    const page = tabs[1]?.page.variables
    page?.hold('*')
    await Promise.resolve()
    await world.run(3_000)
    expect(page?.names('')).toEqual(['cursor', 'x'])
  })
})

describe.each(inTurns(range(3), range(200), 7))('seed %i', (seed) => {
  const open = (strategy: ConflictStrategy<Items>) => offline(`strategies ${seed}`, 3 + (seed % 3), strategy)

  it.each<[string, ConflictStrategy<Items>]>([
    ['resolve', resolving],
    ['merge', { merge: (a, b) => union(a, b) }],
  ])('%s with a union gives each device all items', async (_, strategy) => {
    const { lists, added, mingle } = await open(strategy)
    await mingle(true)
    expect(lists[0]?.current.slice().sort()).toEqual(added.slice().sort())
    for (const list of lists) expect(list.current).toEqual(lists[0]?.current)
  })

  it('resolve functions that never agree come to rest, with all items', async () => {
    let calls = 0
    const { world, lists, added, mingle } = await open({
      resolve: ({ versions }) => union(...versions.map(({ value }) => value), [`answer ${calls++}`]),
    })
    await mingle(true)
    const before = calls
    await world.run(30_000)
    expect(calls).toBe(before)
    expect(lists[0]?.current).toEqual(expect.arrayContaining(added))
    for (const list of lists) expect(list.current).toEqual(lists[0]?.current)
  })

  it.each(['last-writer-wins', 'reject'] as const)('%s shows one value, and keeps all versions', async (strategy) => {
    const { lists, added, mingle } = await open(strategy)
    const rejected = new Set<string>()
    for (const list of lists) list.addEventListener('rejected', ({ detail }) => rejected.add(detail.value.join()))
    await mingle(false)
    const newest = lists[0]?.versions[0]?.value
    for (const list of lists) {
      expect(list.current).toEqual(newest)
      expect(list.versions.flatMap(({ value }) => value).sort()).toEqual(added)
    }
    expect([...rejected].sort()).toEqual(strategy === 'reject' ? added.filter((item) => item !== newest?.[0]) : [])
  })
})

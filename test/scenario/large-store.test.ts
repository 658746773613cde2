/** A store passes the 4,096 keys of machine version 6. `test/node/large-store.test.ts` fills it. */
import { describe, expect, it } from 'vitest'
import type { Room } from '../../src/client/room.js'
import { encodeBackup } from '../../src/host/backup/format.js'
import { storeKeysMax } from '../../src/machine/store/limits.js'
import { baseVersion } from '../../src/machine/version.js'
import { encodeValue } from '../../src/shared/value.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth } from '../thorough.js'
import { abroad } from './apart.js'
import { metricsOf, Story } from './story.js'

/** Browsers whose store has room for `free` keys, and whose pages have just loaded. The second one supports machine versions up to `canApply`. */
async function nearlyFull(free: number, { browsers = [1], canApply = 7, largeStore = true } = {}) {
  const abilities = ({ browserId }: { browserId: string }) => (browserId === 'b' ? { canApply } : {})
  const story = new Story('large store', { ...abroad, surgery: { abilities } })
  const tabs = await story.open(...browsers)
  const ann = tabs[0] as SimTab
  const fill = Array.from({ length: storeKeysMax - free }, (_, i) => ({ set: `k${i}`, value: i }))
  while (fill.length > 0) await story.settle(ann.page.room.store.transact({ then: fill.splice(0, 128) }))
  for (const tab of tabs) {
    tab.browser.joinOptions = { largeStore: largeStore && (tab === ann || canApply === 7) }
    tab.reload()
    await story.settle(tab.page.room.ready)
  }
  await story.pass(7_000)
  return { story, tabs, room: ann.page.room, version: () => metricsOf(ann).machineVersion }
}

/** Keys that descend are imported one by one. */
const twoKeys = encodeBackup({
  revision: 1,
  keys: ['y', 'x'].map((key) => [key, encodeValue(1)]),
  counters: [],
  variables: [],
})

describe('[F5] the limit of keys', () => {
  it('stays without largeStore, and the refusal names that option', async () => {
    const { story, room, version } = await nearlyFull(0, { largeStore: false })
    const refusal = { limit: 'storeKeys', value: 4_096, message: expect.stringContaining('largeStore: true') }
    await expect(story.settle(room.store.set('more', 1))).rejects.toMatchObject(refusal)
    await expect(story.settle(room.import(twoKeys))).rejects.toMatchObject(refusal)
    expect(version()).toBe(baseVersion)
  })

  it.each<[string, (room: Room) => Promise<unknown>]>([
    ['writes at once', ({ store }) => Promise.all([store.set('x', 1), store.compareAndSet('y', { revision: 0 }, 1)])],
    ['a booking', (room) => room.calendar('court').book({ start: 0, end: 1 })],
    ['an import', (room) => room.import(twoKeys)],
    [
      'a write during a ballot',
      async ({ ballots, store }) => {
        await ballots.respond('x', () => store.set('y', 1).then(() => ({ vote: 'accept' })))
        await ballots.propose('x', 1)
      },
    ],
  ])('rises for %s', async (_what, addTwo) => {
    const { story, room, version } = await nearlyFull(1)
    await story.settle(addTwo(room))
    expect([(await story.settle(room.store.entries())).length, version()]).toEqual([storeKeysMax + 1, 7])
  })

  it.each(everyNth([0, 40, 80], 3, 1))('rises if the leader is cut off %i ms after the first write', async (ms) => {
    const { story, tabs } = await nearlyFull(0, { browsers: [1, 1, 1] })
    const leader = story.leaderOf(tabs)
    const others = tabs.filter((tab) => tab !== leader)
    const written = Promise.all(others.map(({ page }) => page.room.store.set(page.peerId, 1)))
    await story.pass(ms)
    story.cutOff(leader, others)
    await story.settle(written)
    expect(others.map((tab) => metricsOf(tab).machineVersion)).toEqual([7, 7])
  })

  it('stays while a member runs 0.8.0: the refusal says so, and an import writes nothing', async () => {
    const { story, tabs, room } = await nearlyFull(1, { browsers: [1, 1], canApply: 6 })
    const refusal = { limit: 'storeKeys', value: 4_096, message: expect.stringContaining('earlier release') }
    await expect(story.settle(room.import(twoKeys))).rejects.toMatchObject(refusal)
    await story.settle(room.store.set('last', 1))
    await expect(story.settle(room.store.set('more', 1))).rejects.toMatchObject(refusal)
    tabs[1]?.close()
    await story.until(() => room.members.current.length === 1)
    expect(await story.settle(room.import(twoKeys))).toMatchObject({ written: 2 })
  })
})

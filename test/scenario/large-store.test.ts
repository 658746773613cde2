/** A stored room passes the 4,096 keys of machine version 6. `test/node/large-store.test.ts` fills it. */
import { describe, expect, it } from 'vitest'
import type { Room } from '../../src/client/room.js'
import { encodeBackup } from '../../src/host/backup/format.js'
import { storeKeysMax } from '../../src/machine/store/limits.js'
import { baseVersion } from '../../src/machine/version.js'
import { encodeValue } from '../../src/shared/value.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { abroad } from './apart.js'
import { metricsOf, Story } from './story.js'

/** A room that release 0.8.0 has filled but for `free` keys, and whose pages have just loaded today's code. */
async function nearlyFull(free: number, { browsers = [1] } = {}) {
  let code: { canApply?: number } = { canApply: 6 }
  const story = new Story('large store', { ...abroad, surgery: { abilities: () => code } })
  const tabs = await story.open(...browsers)
  const ann = tabs[0] as SimTab
  const fill = Array.from({ length: storeKeysMax - free }, (_, i) => ({ set: `k${i}`, value: i }))
  while (fill.length > 0)
    await story.settle(ann.page.room.store.transact({ then: fill.splice(0, 128) }, { merge: 'store' }))
  expect(metricsOf(ann).machineVersion).toBe(6)
  code = {}
  for (const tab of tabs) tab.crash()
  for (const tab of tabs) tab.reload()
  await story.settle(Promise.all(tabs.map(({ page }) => page.room.ready)))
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
  const additions: [string, (room: Room) => Promise<unknown>][] = [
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
  ]

  it.each(everyNth(additions, 4))('rises for %s', async (_, addTwo) => {
    const { story, room, version } = await nearlyFull(1)
    await story.settle(addTwo(room))
    expect([(await story.settle(room.store.entries())).length, version()]).toEqual([storeKeysMax + 1, baseVersion])
  })

  it.runIf(isThorough).each(everyNth([0, 40, 80], 3, 1))(
    'rises if the leader is cut off %i ms after the first write',
    async (ms) => {
      const { story, tabs } = await nearlyFull(0, { browsers: [1, 1, 1] })
      const leader = story.leaderOf(tabs)
      const others = tabs.filter((tab) => tab !== leader)
      const written = Promise.all(others.map(({ page }) => page.room.store.set(page.peerId, 1)))
      await story.pass(ms)
      story.cutOff(leader, others)
      await story.settle(written)
      expect(others.map((tab) => metricsOf(tab).machineVersion)).toEqual([baseVersion, baseVersion])
    },
  )
})

/** `merge: 'keys'` through the public calls. `src/host/carry` tests each rule by itself. */
import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { get, resetsOf, set, storeOf } from './apart.js'
import { goingOn, listOf, openGates } from './gates.js'

const sell = ({ page }: SimTab) => page.room.store.update<number>('stock', (left = 100) => left - 1)

describe("[N4] merge: 'keys'", () => {
  it('merges the tickets of two gates, and lists the doubles and an equal sale', async () => {
    const { story, gates, part, meet } = await openGates('tickets')
    const [a, , c] = gates
    const admit = ({ page }: SimTab, first: number) =>
      Array.from({ length: 100 }, (_, i) => page.room.store.compareAndSet(`ticket/${first + i}`, { revision: 0 }, true))
    part(c)
    await story.settle(Promise.all([...admit(a, 0), ...admit(c, 95), sell(a), sell(c)]), 20_000)
    await meet()
    expect(await story.settle(a.page.room.store.entries('ticket/'))).toHaveLength(195)
    expect(listOf(c)).toEqual([...[95, 96, 97, 98, 99].map((n) => `ticket/${n} changed`), 'stock changed'])
  })

  it.each(['keys', 'store'] as const)(
    "of a call overrides the default '%s', and reaches no fence or booking",
    async (merge) => {
      const { story, gates, part, meet } = await openGates('options', { ...goingOn, merge })
      const [a, , c] = gates
      const { room } = c.page
      part(c)
      await set(story, a, 'other', 'x')
      const write = async (): Promise<void> => {
        for (const merge of ['keys', 'store'] as const) {
          await room.store.update(`${merge} 1`, () => 1, { merge })
          await room.store.compareAndSet(`${merge} 2`, { revision: 0 }, 1, { merge })
          await room.store.transact({ then: [{ set: `${merge} 3`, value: 1 }] }, { merge })
        }
        const fence = await room.locks.acquire('l')
        await room.store.update('fence 1', () => 1, { fence, merge: 'keys' })
        await room.store.transact({ then: [{ set: 'fence 2', value: 1, fence }] }, { merge: 'keys' })
        await room.store.set('fence 3', 1, { fence })
        await room.store.update('fence 3', () => 2, { merge: 'keys' })
        await room.calendar('hall').book({ start: 0, end: 1 })
      }
      await story.settle(write(), 20_000)
      await meet()
      expect(Object.keys(await storeOf(story, a))).toEqual(['keys 1', 'keys 2', 'keys 3', 'other'])
      await expect(room.store.transact({}, { merge: 'key' as never })).rejects.toThrow(
        new TypeError("options.merge: expected 'store' or 'keys', got key"),
      )
    },
  )

  it.each([0, 2])('counts a sale once that landed in both groups, with %i sales after it', async (more) => {
    const { story, gates, part, meet } = await openGates('under way')
    const [a, , c] = gates
    await story.settle(sell(c))
    const { host } = story.hostOf(story.leaderOf(gates))
    const { lastIndex } = host.status
    const sale = sell(c)
    await story.until(() => host.status.lastIndex > lastIndex)
    part(c)
    await story.settle(sale, 20_000)
    expect(await get(story, a, 'stock')).toBe(98)
    const dots = [a, c].map((gate) => story.hostOf(gate).host.machine.store.origins.keys.get('stock')?.dots[0])
    expect(dots[0]).not.toEqual(dots[1])
    for (let i = 0; i < more; i++) await story.settle(sell(c))
    await meet()
    expect([await get(story, a, 'stock'), gates.flatMap(listOf)]).toEqual([98 - more, []])
  })
})

it("[N3] reset names the deletions of a transaction, and a leader's writes that were under way at the split", async () => {
  const { story, gates, part, meet } = await openGates('lost')
  const leader = story.leaderOf(gates)
  const { store } = leader.page.room
  for (const key of ['early', 'late', 'kept']) await set(story, leader, key, 'x')
  part(leader)
  await story.settle(Promise.all([store.delete('early'), store.set('new', 'x')]), 20_000)
  await story.settle(store.transact({ then: [{ delete: 'late' }] }))
  for (const gate of gates) if (gate !== leader) await set(story, gate, 'other', gate.name)
  const resets = resetsOf(leader)
  await meet()
  expect(resets[0]?.lost).toMatchObject({
    store: [{ key: 'new' }],
    deleted: [{ key: 'early' }, { key: 'late' }],
    complete: true,
  })
})

/** A store with all of its 65,536 keys, among real peers with disks and a keeper. */
import { expect, it, vi } from 'vitest'
import { startOffice } from '../../src/keeper/test-serving.js'
import { largeStoreKeysMax } from '../../src/machine/store/limits.js'
import type { Room } from '../../src/node/index.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'

const slow = { timeout: 300_000 }
const countOf = async ({ store }: Room): Promise<number> => (await store.entries()).length

/** Each transaction has `each` keys. The keys of a later one sort first, so an import cannot join two of them. */
async function fill({ store }: Room, prefix: string, count: number, each: number): Promise<void> {
  const sets = Array.from({ length: count }, (_, i) => ({ set: `${prefix}/${100_000 + i}`, value: i }))
  const write = async (): Promise<void> => {
    while (sets.length > 0) await store.transact({ then: sets.splice(-each) })
  }
  await Promise.all(Array.from({ length: 64 }, write))
}

it('a full store refuses a key by name, and outlives a restart, a newcomer and an export', slow, async () => {
  const office = await startOffice({ voters: 'keepers' })
  const directory = temporaryPath()
  const { room: ann } = await office.edit('stadium', { directory })
  await fill(ann, 'ticket', largeStoreKeysMax, 3)
  await expect(ann.store.set('more', 1)).rejects.toMatchObject({ limit: 'storeKeys', value: 65_536 })
  await ann.leave()
  await office.restart()

  const { room: newcomer } = await office.edit('stadium')
  const { room: back } = await office.edit('stadium', { directory })
  expect([await countOf(newcomer), await countOf(back)]).toEqual([largeStoreKeysMax, largeStoreKeysMax])

  const { room: other } = await office.edit('arena')
  expect(await other.import(await newcomer.export())).toMatchObject({ skipped: [] })
  expect(await countOf(other)).toBe(largeStoreKeysMax)
})

it('[N4] 40,000 keys of single writes merge into a room that has the small limit', slow, async () => {
  const [here, there] = [await startOffice(), await startOffice()]
  const { room: ann } = await here.edit('stadium')
  await ann.store.set('title', 'final')
  // The older founding continues, and ages are whole seconds.
  const second = Math.floor(Date.now() / 1_000)
  await vi.waitUntil(() => Date.now() / 1_000 > second + 1, slow)
  const directory = temporaryPath()
  const { room: apart } = await there.edit('stadium', { directory })
  for (let i = 0; i < 40; i++)
    await Promise.all(Array.from({ length: 1_000 }, (_, k) => apart.store.set(`${k}/${i}`, i)))
  await there.server.close()
  await apart.leave()

  const { room: bob } = await here.edit('stadium', { directory })
  await vi.waitUntil(() => ann.store.get('999/39'), { ...slow, interval: 500 })
  expect([await countOf(bob), bob.unmerged.current]).toEqual([40_001, []])
})

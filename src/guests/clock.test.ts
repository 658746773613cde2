/** Time that a guest has shown stays used, although the member's app never asks for the time. */
import { expect, it } from 'vitest'
import { createTable, log } from './test-table.js'

/** What a reload may lose, ms: the time between two writes of the clock, and two readings. */
const lostMax = 4_000

async function seat() {
  const table = await createTable(log)
  const laptop = await table.dealer('laptop')
  const ann = await table.player(await laptop.invite('ann'))
  await ann.act('e4')
  /** The guest draws the clock for 20 s, and the table then reloads. Resolves with the ms that the clock has gone back. */
  async function watchAndReload(member: typeof laptop) {
    for (let i = 0; i < 20; i++, await table.network.advance(1_000)) ann.game.now()
    const shown = ann.game.now()
    member.page.close()
    const again = await table.dealer('laptop')
    const lost = shown - again.game.now()
    await ann.act('next')
    return { again, lost }
  }
  return { ...table, laptop, ann, watchAndReload }
}

it("a guest's clock does not go back when the only member reloads, also the second time", async () => {
  const { laptop, watchAndReload } = await seat()
  const { again, lost } = await watchAndReload(laptop)
  expect(lost).toBeLessThan(lostMax)
  expect((await watchAndReload(again)).lost).toBeLessThan(lostMax)
})

it("a guest's clock stands still while no member is there", async () => {
  const { laptop, ann, network, until, dealer } = await seat()
  laptop.page.close()
  await until(() => ann.waits.length > 0)
  const shown = ann.game.now()
  await network.advance(60_000)
  expect(ann.game.now()).toBe(shown)
  await dealer('laptop')
  await ann.act('e5')
  const resumed = ann.game.now()
  await network.advance(5_000)
  expect(ann.game.now() - resumed).toBeGreaterThan(4_000)
})

it('a member writes no time for a guest that shows no clock, or has left', async () => {
  const { laptop, ann, network, soon } = await seat()
  async function entriesIn(ms: number): Promise<number> {
    const index = async (): Promise<number> => (await soon(laptop.room.metrics())).lastLogIndex
    await network.advance(5_000)
    const before = await index()
    await network.advance(ms)
    return (await index()) - before
  }
  expect(await entriesIn(10_000)).toBe(0)
  ann.game.now()
  expect(await entriesIn(10_000)).toBeGreaterThan(2)
  ann.table.leave()
  expect(await entriesIn(10_000)).toBe(0)
})

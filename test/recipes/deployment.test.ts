import { expect, it } from 'vitest'
import type { Room } from '../../src/index.js'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import { blankPage, blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const page = 'docs/guide/deployment.md'

async function planReleases() {
  const trip = await planWitnessedTrip()
  async function open(browser: string, shape: number) {
    const [tab, document] = [trip.network.page(browser), blankPage()]
    const block = blockOf(page, 'shape = 1')
    const text = block.text.replace('shape = 1', `shape = ${shape}`)
    const room = await trip.done(evaluate<Room>({ ...block, text }, { join: tab.join, document }, 'room'))
    await trip.network.advance(5_000)
    return { tab, room, isTold: () => document.body.textContent.includes('Reload the page') }
  }
  return { ...trip, open }
}

it('a release with a new shape stops each old tab, and no page of its own', async () => {
  const { open, until, done } = await planReleases()
  const [ann, ben] = [await open('ann', 1), await open('ben', 1)]
  expect([ann.isTold(), ben.isTold()]).toEqual([false, false])
  const cat = await open('cat', 2)
  await until(() => ann.isTold() && ben.isTold())
  await expect(done(ann.room.store.set('title', 'old'))).rejects.toMatchObject({ name: 'RoomLeftError' })
  const [reloaded, cached] = [await open('ann', 2), await open('dan', 1)]
  expect([cat, reloaded, cached].map(({ isTold }) => isTold())).toEqual([false, false, true])
})

it('an old tab that was offline is told at its return, and its earlier write arrives', async () => {
  const { open, until, network } = await planReleases()
  const ann = await open('ann', 1)
  network.goOffline('ann')
  await network.advance(10_000)
  void ann.room.store.set('title', 'Written on the train')
  const ben = await open('ben', 2)
  const title = ben.room.store.observe('title')
  await network.advance(20_000)
  network.goOnline('ann')
  await until(ann.isTold)
  ann.tab.close()
  const reloaded = await open('ann', 2)
  await until(() => title.current?.value === 'Written on the train')
  expect([reloaded.isTold(), reloaded.room.unmerged.current]).toEqual([false, []])
})

itRunsEveryBlock(page)

import { expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { Story } from './story.js'

it("[N12] recover() in the middle of a visit leaves a cut-off holder's lock to its lease", async () => {
  const story = new Story('recover in a visit', { registrar: true })
  const { sim } = story
  const createBrowser = sim.createBrowser.bind(sim)
  sim.createBrowser = (clock) => Object.assign(createBrowser(clock), { joinOptions: { defaults: '2027-02' } })
  const tabs = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const [ann, ben] = tabs
  const lock = await story.acquire(ann, 'printer')
  for (const [i, { browser }] of tabs.entries())
    for (const other of tabs.slice(i + 1)) sim.ether.estrange(browser.id, other.browser.id)
  const asked = story.ask(ben, 'printer')
  await story.until(() => ben.page.room.status === 'no-quorum')
  await story.settle(ben.page.room.recover({ acceptDataLoss: true }))
  await story.until(() => asked.value !== undefined, 30_000)
  expect(lock.state).not.toBe('held')
})

import { expect, openTab, type Tab, test, until } from './kit.js'

test('[N1] five tabs that arrive at once in an empty room found it once', async ({ context }) => {
  const tabs: Tab[] = []
  while (tabs.length < 5) tabs.push(await openTab(context))
  await Promise.all(tabs.map((tab) => tab.join('empty')))
  for (const [i, tab] of tabs.entries()) expect((await tab.set(`key ${i}`, `of ${i}`)).ok).toBe(true)
  for (const tab of tabs) {
    for (const i of tabs.keys()) expect(await tab.get(`key ${i}`)).toBe(`of ${i}`)
    const members = async () => {
      const { voters, learners } = await tab.metrics()
      return voters.length + learners.length
    }
    await until(`${tabs.length} members`, async () => (await members()) === tabs.length)
  }
  const revisions = await Promise.all(
    [...tabs.keys()].map((i) =>
      tabs[0]?.page.evaluate(async (key) => (await window.kit.room.store.get(key))?.revision, `key ${i}`),
    ),
  )
  expect(new Set(revisions).size).toBe(tabs.length)
})

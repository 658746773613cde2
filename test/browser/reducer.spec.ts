/** What a reducer keeps in the `localStorage` of a real browser. */
import { expect, onlyInAll, openTab, type Tab, test } from './kit.js'
import type {} from './pages/reducer.js'

async function openGame({ page }: Tab): Promise<void> {
  await page.evaluate(async () => {
    await import('/test/browser/pages/reducer.ts' as string)
    await window.game.loaded
  })
}

const viewOf = ({ page }: Tab) => page.evaluate(() => ({ rolls: window.game.current, pending: window.game.pending }))
const savedKeysOf = ({ page }: Tab) =>
  page.evaluate(() => Object.keys(localStorage).filter((key) => key.startsWith('comity:actions:')))

test(
  'a roll that is drawn during an outage survives a reload with its dice, and goes in once',
  onlyInAll,
  async ({ meet }) => {
    const meadow = await meet('three browsers')
    const [player, ...others] = (await meadow.openAll(3)) as [Tab, Tab, Tab]
    await openGame(player)
    await player.page.evaluate(() => window.game.dispatch('roll'))
    await Promise.all(others.map((tab) => tab.crash()))
    await expect.poll(() => player.status()).toBe('no-quorum')
    await player.page.evaluate(() => void window.game.dispatch('roll').catch(() => {}))
    const { rolls } = await viewOf(player)
    expect(rolls).toHaveLength(2)

    await player.reload(meadow.room, { ...meadow.options, until: 'local' })
    await openGame(player)
    expect(await viewOf(player)).toEqual({ rolls, pending: 1 })
    const returned = await Promise.all(others.map(({ page }) => openTab(page.context())))
    await Promise.all(returned.map((tab) => tab.join(meadow.room, meadow.options).then(() => openGame(tab))))
    for (const tab of [player, ...returned]) await expect.poll(() => viewOf(tab)).toEqual({ rolls, pending: 0 })
    expect(await savedKeysOf(player)).toEqual([])
  },
)

test('a full localStorage is named, and the roll goes in all the same', async ({ meet }) => {
  const tab = await (await meet('one browser')).open()
  await openGame(tab)
  await tab.page.evaluate(async () => {
    for (let size = 2 ** 22, i = 0; size >= 1; i++) {
      try {
        localStorage.setItem(String(i), 'x'.repeat(size))
      } catch {
        size /= 2
      }
    }
    await window.game.dispatch('roll')
  })
  expect(await tab.page.evaluate(() => [window.game.confirmed.length, window.faults])).toEqual([1, ['unsaved']])
})

test('storages that are null, as in a WebView, are named, and the roll goes in', async ({ meet }) => {
  const tab = await (await meet('one browser')).open(({ page }) =>
    page.evaluate(() => {
      for (const name of ['localStorage', 'sessionStorage']) Object.defineProperty(window, name, { value: null })
    }),
  )
  const uncaught: Error[] = []
  tab.page.on('pageerror', (error) => uncaught.push(error))
  await openGame(tab)
  await tab.page.evaluate(() => window.game.dispatch('roll'))
  expect(await tab.page.evaluate(() => [window.game.confirmed.length, window.faults])).toEqual([1, ['unsaved']])
  await tab.page.evaluate(async () => {
    const { room, comity } = window.kit
    await room.variable('title').set('saved')
    await room.leave()
    await comity.forget(room.name, { acceptDataLoss: true })
  })
  expect(uncaught).toEqual([])
})

test('large pending actions leave the app its localStorage', onlyInAll, async ({ meet }) => {
  const [player, ...others] = (await (await meet('three browsers')).openAll(3)) as [Tab, Tab, Tab]
  await openGame(player)
  await Promise.all(others.map((tab) => tab.crash()))
  const seen = await player.page.evaluate(async () => {
    for (let i = 0; i < 100; i++) window.game.dispatch('x'.repeat(50_000) as 'roll').catch(() => {})
    localStorage.setItem('app', 'x'.repeat(3_000_000))
    await Promise.resolve()
    return [window.game.pending, window.faults]
  })
  expect(seen).toEqual([100, ['unsaved']])
})

test('forget() deletes what a reducer has saved', async ({ meet }) => {
  const meadow = await meet('one browser', { linger: 0 })
  const tab = await meadow.open()
  await openGame(tab)
  await tab.page.evaluate(() => {
    window.game.dispatch('roll').catch(() => {})
    window.game.close()
    return window.kit.room.leave()
  })
  expect(await savedKeysOf(tab)).not.toEqual([])
  await tab.page.evaluate((room) => window.kit.comity.forget(room, { acceptDataLoss: true }), meadow.room)
  expect(await savedKeysOf(tab)).toEqual([])
})

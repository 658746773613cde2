/** A logout that answers with `Clear-Site-Data: "storage"`, in a page that is not loaded again. */
import { findFirefox } from '../../scripts/firefox.js'
import { FirefoxTab, launchFirefox } from './firefox.js'
import { expect, type Meadow, onlyInAll, openTab, test, until } from './kit.js'
import type { MixedTab } from './kit-tab.js'

/** `run` evaluates a script in the first tab, and `open` opens a second one in its browser. */
async function logOutAndJoin(
  { room, options }: Meadow,
  tab: MixedTab,
  run: (script: string) => Promise<unknown>,
  open: () => Promise<MixedTab>,
): Promise<void> {
  const users = new Set<unknown>()
  for (const person of ['ann', 'bob', 'cat']) {
    // This room keeps the page's worker through the second logout.
    if (person === 'cat')
      await run(`kit.comity.join('lobby', { storage: 'memory' }).then((room) => void (window.lobby = room))`)
    if (users.size > 0) {
      await run(`fetch('/logout').then(() => null)`)
      await until('the room has failed', async () => (await tab.status()) === 'failed')
    }
    await tab.join(`${room} of ${person}`, options)
    users.add(await run('kit.room.user'))
  }
  expect(users.size).toBe(3)
  // A new tab has to see the page's life lock, and the page the end of that tab.
  expect(await tab.acquire('first')).toMatchObject({ ok: true })
  const second = await open()
  await second.join(`${room} of cat`, options)
  expect(await second.acquire('second')).toMatchObject({ ok: true })
  expect(await second.acquire('first', { ifAvailable: true })).toEqual({ ok: true, value: null })
  await second.close()
  expect(await tab.acquire('second')).toMatchObject({ ok: true })
  expect(await tab.lockState('first')).toBe('held')
  await run(`lobby.store.set('key', 'value').then(() => lobby.leave())`)
}

/** A logout aborts the write that is under way. Whether the page hears that first is a race, so it is repeated. */
async function logOutWhileWriting(tab: MixedTab, run: (script: string) => Promise<unknown>): Promise<void> {
  for (let round = 0; round < 8; round++) {
    await tab.join(`writing ${round}`)
    await run(`kit.room.ready.then(async () => {
      const write = () => kit.room.store.set('key', Math.random()).then(write, () => {})
      await Promise.all([write(), fetch('/logout')])
    })`)
    await until('the room has failed', async () => (await tab.status()) === 'failed')
    expect(await run('indexedDB.databases()')).toEqual([])
  }
}

test('Chromium: the next person joins as another user', async ({ meet, context }) => {
  const tab = await openTab(context)
  const open = () => openTab(context)
  await logOutAndJoin(await meet('three browsers'), tab, (script) => tab.page.evaluate(script), open)
  await tab.page.evaluate(() => window.kit.room.leave())
  await expect(tab.page.locator('iframe')).toHaveCount(0)
})

test(
  'Firefox: the next person joins as another user, and a logout during a write leaves no database',
  onlyInAll,
  async ({ meet, baseURL }) => {
    const firefox = findFirefox()
    test.skip(firefox === null, 'NO FIREFOX on this machine: apt-get install firefox-esr, or set FIREFOX_PATH')
    const browser = await launchFirefox(firefox?.path ?? '')
    try {
      const open = () => FirefoxTab.open(browser, `${baseURL}/test/browser/pages/room.html`)
      const tab = await open()
      const [page] = (await browser.pages()).slice(-1)
      const run = async (script: string): Promise<unknown> => page?.evaluate(script)
      await logOutAndJoin(await meet('three browsers'), tab, run, open)
      await logOutWhileWriting(tab, run)
    } finally {
      await browser.close()
    }
  },
)

test('Chromium: a logout during a write leaves no database', onlyInAll, async ({ context }) => {
  const tab = await openTab(context)
  await logOutWhileWriting(tab, (script) => tab.page.evaluate(script))
})

/** A guest's data channel in Chromium: the back/forward cache, late candidates, and a member that stalls. */
import type { Browser, Page } from '@playwright/test'
import { newSecret } from '../../src/shared/secret.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { test as base, expect } from './kit.js'
import type { Meeting } from './pages/guests.js'
import { PlainChromium } from './plain-chromium.js'

const path = '/test/browser/pages/guests.html'

/** `own(thing)` closes it after the test. */
type Own = <T extends { close(): unknown }>(thing: T) => T

const test = base.extend<{ own: Own }>({
  own: async ({ browser: _closesLater }, use) => {
    const things: { close(): unknown }[] = []
    await use((thing) => {
      things.unshift(thing)
      return thing
    })
    for (const thing of things) await thing.close()
  },
})

const startServer = () => createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })

async function openPage(browser: Browser, prepare = () => {}): Promise<Page> {
  const page = await browser.newPage()
  await page.addInitScript(prepare)
  await page.goto(path)
  return page
}

/** Resolves with a ticket. */
async function serve(page: Page, meeting: Meeting): Promise<string> {
  await page.evaluate((given) => window.serve(...given), [await newSecret('minutes'), meeting] as const)
  return page.evaluate(() => window.stage.guests.invite())
}

const setTitle = (member: Page, title: string) =>
  member.evaluate((title) => void window.stage.room.variable('title').set(title), title)

test('[U5] a guest that has come by a whole link returns from the back/forward cache', async ({
  browser,
  launchOptions,
  baseURL,
  own,
}) => {
  const meeting = { signaling: own(await startServer()).url, serverRelay: false }
  const ann = own(await openPage(browser))
  const ticket = await serve(ann, meeting)
  const eve = await own(await PlainChromium.start(launchOptions)).open(`${baseURL}${path}#${ticket}`)
  await eve.evaluate(`enter(location.href, ${JSON.stringify(meeting)})`)

  await eve.go(`${baseURL}/test/browser/pages/storage.html`)
  await expect.poll(() => ann.evaluate(() => window.stage.guests.online.current)).toEqual([])
  await setTitle(ann, 'Meanwhile')
  await eve.goBack()
  await expect.poll(() => eve.evaluate('document.title')).toBe('Meanwhile')

  await eve.evaluate(`addEventListener('beforeunload', () => stage.table.leave())`)
  await eve.go(`${baseURL}/test/browser/pages/storage.html`)
  await eve.goBack()
})

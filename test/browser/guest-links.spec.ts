/** A guest's data channel in Chromium: the back/forward cache, late candidates, and a member that stalls. */
import type { Browser, Page } from '@playwright/test'
import { open } from '../../src/nostr/test-policies.js'
import { startRelay } from '../../src/nostr/test-relay.js'
import { newSecret } from '../../src/shared/secret.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { test as base, expect, onlyInAll } from './kit.js'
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

const enter = (page: Page, ticket: string, meeting: Meeting) =>
  page.evaluate((given) => window.enter(...given), [ticket, meeting] as const)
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

test('[U5] over a transport a guest gets in although all candidates take 2 s', onlyInAll, async ({ browser, own }) => {
  const delayCandidates = (): void => {
    const listen = EventTarget.prototype.addEventListener
    Reflect.set(
      RTCPeerConnection.prototype,
      'addEventListener',
      function (this: EventTarget, type: string, listener: EventListener) {
        listen.call(this, type, type === 'icecandidate' ? (event) => setTimeout(listener, 2_000, event) : listener)
      },
    )
  }
  const meeting = { signaling: own(await startRelay()).url, isNostr: true }
  const [ann, eve] = [own(await openPage(browser, delayCandidates)), own(await openPage(browser, delayCandidates))]

  await enter(eve, await serve(ann, meeting), meeting)
  await setTitle(ann, 'Late')

  await expect(eve).toHaveTitle('Late')
})

test(
  '[U5] an answer that a Nostr relay has refused admits the guest a minute later',
  onlyInAll,
  async ({ browser, own }) => {
    test.slow()
    let hasRefused = false
    const event = (): string | null => {
      if (hasRefused || !relay.recording.at(-1)?.includes('answer.')) return null
      hasRefused = true
      return 'rate-limited: slow'
    }
    const relay = own(await startRelay({ ...open, event }))
    const meeting = { signaling: relay.url, isNostr: true }
    const [ann, eve] = [own(await openPage(browser)), own(await openPage(browser))]

    await enter(eve, await serve(ann, meeting), meeting)

    expect(relay.counts.refusals).toBe(1)
    const handshakes = new Set(relay.recording.join().match(/(?<= (hello|last)\.)[\w-]+/g))
    expect(handshakes.size).toBe(1)
  },
)

test(
  '[U5] with the server down, a guest outlasts a member that stalls for 8 s',
  onlyInAll,
  async ({ browser, own }) => {
    const server = own(await startServer())
    const meeting = { signaling: server.url, serverRelay: false }
    const [ann, eve] = [own(await openPage(browser)), own(await openPage(browser))]
    await enter(eve, await serve(ann, meeting), meeting)
    await server.close()

    const stalled = ann.evaluate(() => {
      for (const end = Date.now() + 8_000; Date.now() < end;);
    })
    await eve.waitForFunction(() => window.stage.table.status === 'waiting')
    await stalled
    await setTitle(ann, 'Awake')

    await expect(eve).toHaveTitle('Awake')
    await eve.waitForFunction(() => window.stage.table.status === 'ready')
  },
)

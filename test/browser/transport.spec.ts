/** Browsers that meet through a publish/subscribe service, which the test plays, and through no server. */
import type { Browser } from '@playwright/test'
import { startRelay } from '../../src/nostr/test-relay.js'
import { newSecret } from '../../src/shared/secret.js'
import { Bus } from '../../src/signaling/transport/test-bus.js'
import { expect, onlyInAll, openTab, type Tab, test, until } from './kit.js'

declare global {
  interface Window {
    busSubscribe(topic: string): Promise<void>
    busPublish(topic: string, message: string): Promise<void>
  }
}

async function visit(browser: Browser, bus: Bus, ended: AbortSignal): Promise<Tab> {
  const tab = await openTab(await browser.newContext())
  const deliver = (detail: string) =>
    void tab.page.evaluate((detail) => dispatchEvent(new CustomEvent('bus', { detail })), detail).catch(() => {})
  let subscription = new AbortController()
  ended.addEventListener('abort', () => subscription.abort())
  await tab.page.exposeFunction('busPublish', (topic: string, message: string) => bus.publish(topic, message))
  await tab.page.exposeFunction('busSubscribe', (topic: string) => {
    subscription.abort()
    subscription = new AbortController()
    bus.subscribe(topic, deliver, subscription)
  })
  return tab
}

function join({ page }: Tab, options: { secret?: string }) {
  return page.evaluate((options) => {
    const signaling = {
      subscribe(topic: string, receive: (message: string) => void, { signal }: { signal: AbortSignal }) {
        addEventListener('bus', (event) => receive((event as CustomEvent<string>).detail), { signal })
        return window.busSubscribe(topic)
      },
      publish: window.busPublish,
    }
    return window.kit.join('the minutes', { ...options, signaling } as never)
  }, options)
}

test('[N7] two browsers found a private room over a transport that loses a fifth, and go on without it', async ({
  browser,
}) => {
  test.slow()
  const [bus, ended] = [new Bus({ loss: 0.2 }), new AbortController()]
  const options = { secret: await newSecret('the minutes') }
  const tabs: Tab[] = []
  for (let i = 0; i < 2; i++) tabs.push(await visit(browser, bus, ended.signal))
  for (const joined of await Promise.all(tabs.map((tab) => join(tab, options))))
    expect(joined).toMatchObject({ ok: true })
  const linked = ({ page }: Tab) =>
    page.evaluate(() => window.kit.room.members.current.filter(({ link }) => link?.startsWith('webrtc')).length)
  await until('all links', async () => (await Promise.all(tabs.map(linked))).every((links) => links === 1), 90_000)

  bus.isStopped = true
  for (const [i, tab] of tabs.entries()) {
    expect(await tab.acquire('turn')).toMatchObject({ ok: true })
    expect(await tab.get('last')).toBe(i === 0 ? undefined : `a value of ${i - 1}`)
    await tab.set('last', `a value of ${i}`)
    await tab.release('turn')
  }
  const recording = bus.published.map(({ topic, message }) => topic + atob(message)).join()
  expect(recording).not.toMatch(/minutes|fingerprint|candidate|a value/)
  ended.abort()
  for (const { page } of tabs) await page.context().close()
})

async function joinAtRelay({ page }: Tab, url: string, secret: string): Promise<void> {
  await page.addScriptTag({ type: 'module', url: '/test/browser/pages/nostr.ts' })
  const joined = await page.evaluate(
    ({ url, secret }) => window.kit.join('minutes', { secret, signaling: window.nostr({ relays: [url] }) } as never),
    { url, secret },
  )
  expect(joined).toMatchObject({ ok: true })
}

test('two browsers share a lock through a Nostr relay, and the founder gets no warning', async ({ browser }) => {
  const relay = await startRelay()
  const secret = await newSecret('minutes')
  const warnings: string[] = []
  const enter = async (): Promise<Tab> => {
    const tab = await openTab(await browser.newContext())
    tab.page.on('console', (line) => line.text().includes('no-member') && warnings.push(line.text()))
    await joinAtRelay(tab, relay.url, secret)
    return tab
  }
  const [ann, bob] = [await enter(), await enter()]
  await relay.close()
  expect(await ann.acquire('turn')).toMatchObject({ ok: true })
  const next = bob.acquire('turn')
  await ann.set('move', 'e4')
  await ann.release('turn')
  expect([await next, await bob.get('move'), warnings]).toMatchObject([{ ok: true }, 'e4', []])
  for (const { page } of [ann, bob]) await page.context().close()
})

/** Ann holds a lock in a room at this relay. Bob comes after `meanwhile`, and has to find that lock held. */
async function expectOneRoom(browser: Browser, url: string, meanwhile?: () => Promise<void>): Promise<void> {
  const secret = await newSecret('minutes')
  const [ann, bob] = [await openTab(await browser.newContext()), await openTab(await browser.newContext())]
  await joinAtRelay(ann, url, secret)
  expect(await ann.acquire('turn')).toMatchObject({ ok: true })
  await meanwhile?.()
  await joinAtRelay(bob, url, secret)
  const isGranted = await bob.page.evaluate(() =>
    window.kit.room.locks.request('turn', { ifAvailable: true }, (lock) => lock !== null),
  )
  expect(isGranted).toBe(false)
  for (const { page } of [ann, bob]) await page.context().close()
}

test(
  'a quiet page keeps its socket to a Nostr relay in use, and is found right after a cut',
  onlyInAll,
  async ({ browser }) => {
    const relay = await startRelay()
    await expectOneRoom(browser, relay.url, async () => {
      // nginx closes a socket that was silent for this long.
      await until('a keep-alive frame', async () => relay.recording.includes('["CLOSE","keep-alive"]'), 60_000)
      expect(relay.counts.sockets).toBe(1)
      for (const socket of relay.clients) socket.terminate()
    })
    await relay.close()
  },
)

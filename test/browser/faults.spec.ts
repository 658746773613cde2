import { expect, onlyInAll, openTab, type Tab, test, until } from './kit.js'

const pending = async (tab: Tab) => (await tab.page.evaluate(() => window.kit.room.locks.query())).pending.length

test.describe('signaling', () => {
  test('a server that does not run ends in SignalingError, one that is no URL in TypeError', async ({ sharedPage }) => {
    const join = (signaling: string) =>
      sharedPage.evaluate((signaling) => window.kit.join('nobody', { signaling }), signaling)
    // The second time the page goes on with the peer of the first, which is still there for a moment.
    for (let i = 0; i < 2; i += 1) {
      const unreachable = await join('ws://127.0.0.1:9')
      expect(unreachable).toMatchObject({ ok: false, name: 'SignalingError', code: 'signaling' })
    }
    const invalid = await join('ftp://127.0.0.1:9')
    expect(invalid).toMatchObject({ ok: false, name: 'TypeError' })
  })
})

test('tabs of one browser need no server and no network', async ({ context }) => {
  const a = await openTab(context)
  const b = await openTab(context)
  // The library's chunks come with the page; a page that is itself offline has them from its service worker.
  for (const tab of [a, b]) await tab.join('warm')
  await context.setOffline(true)
  await a.join('offline')
  await b.join('offline')
  expect((await a.acquire('paragraph')).ok).toBe(true)
  const granted = b.acquire('paragraph', { timeout: 5_000 })
  await until('b waits', async () => (await pending(a)) === 1)
  await a.release('paragraph')
  expect((await granted).ok).toBe(true)
})

test("links: 'webrtc' forces data channels between tabs of one browser, without a server", async ({ context }) => {
  const a = await openTab(context)
  const b = await openTab(context)
  await a.join('channels', { links: 'webrtc' })
  await b.join('channels', { links: 'webrtc' })
  expect((await b.acquire('paragraph')).ok).toBe(true)
  const links = await b.page.evaluate(() => window.kit.room.members.current.map(({ link }) => link))
  expect(links.filter((link) => link !== null)).toEqual(['webrtc'])
})

test('[S4] a page blocked for 5 s keeps its lock and its leadership', onlyInAll, async ({ meet }) => {
  // Shorter than the block, so that a worker that waits for its page is replaced, and longer than a busy machine holds up a heartbeat.
  const meadow = await meet('three browsers', { timing: { electionMin: 1_500, electionMax: 3_000 } })
  const tabs = await meadow.openAll(3)
  const { leader, others } = await meadow.split(tabs)
  const [b] = others
  if (!b) throw new Error('three tabs')
  await leader.acquire('paragraph')
  const { term } = await leader.metrics()
  const blocked = leader.page.evaluate(() => window.kit.block(5_000))
  // The room goes on under the blocked page's worker.
  for (let i = 0; i < 10; i += 1) expect((await b.set(`key ${i}`, 'value')).ok).toBe(true)
  const impatient = await b.acquire('paragraph', { timeout: 3_000 })
  expect(impatient).toMatchObject({ ok: false, code: 'lock-timeout' })
  await blocked
  expect(await leader.lockState('paragraph')).toBe('held')
  expect(await leader.leader()).toBe(leader.peerId)
  expect((await leader.metrics()).term).toBe(term)
})

test.describe('a worker that ends under a living page', () => {
  test('[L2] frees its lock, and not before its page knows of the loss', async ({ share }) => {
    const meadow = await share('one browser')
    const tabs = await meadow.openAll(3)
    const { others } = await meadow.split(tabs)
    const [b, c] = others
    if (!b || !c) throw new Error('three tabs')
    await b.acquire('paragraph', { lease: 2_000 })
    const granted = c.acquire('paragraph')
    await until('c waits', async () => (await pending(c)) === 1)
    // One clock for both pages: what b believed at the moment of c's grant.
    const sureUntil = b.page.evaluate(
      () =>
        new Promise<number>((resolve) => {
          const lock = window.kit.lock('paragraph')
          lock.signal.addEventListener('abort', () => resolve(performance.timeOrigin + performance.now()))
          window.kit.endWorkers()
        }),
    )
    expect((await granted).ok).toBe(true)
    const grantedAt = await c.page.evaluate(() => performance.timeOrigin + performance.now())
    expect(await sureUntil).toBeLessThan(grantedAt)
  })
})

test.describe('bad input', () => {
  test('an insecure origin ends in UnsupportedError', async ({ page, baseURL }) => {
    // Any name but localhost is insecure over http; playwright.config.ts makes this one the test server's all the same.
    const { port } = new URL(baseURL ?? '')
    await page.goto(`http://insecure.example:${port}/test/browser/pages/room.html`)
    await page.waitForFunction(() => 'kit' in window)
    const outcome = await page.evaluate(() => window.kit.join('room'))
    expect(outcome).toMatchObject({ ok: false, name: 'UnsupportedError', details: { missing: 'secure-context' } })
  })
})

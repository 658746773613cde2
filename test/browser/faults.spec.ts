import { createSignalingServer } from '../../src/signaling/index.js'
import { expect, meetings, onlyInAll, openTab, type Tab, test, unless, until } from './kit.js'

const pending = async (tab: Tab) => (await tab.page.evaluate(() => window.kit.room.locks.query())).pending.length

test.describe('signaling', () => {
  test('with the server stopped everything goes on, a leader that closes is replaced, and a new server is found', async ({
    meet,
  }) => {
    const meadow = await meet('three browsers')
    const tabs = await meadow.openAll(3)
    const url = new URL(meadow.signaling?.url ?? '')
    await meadow.signaling?.close()
    const { leader, others } = await meadow.split(tabs)
    const [b, c] = others
    if (!b || !c) throw new Error('three tabs')
    expect((await b.acquire('paragraph')).ok).toBe(true)
    const granted = c.acquire('paragraph', { timeout: 5_000 })
    await until('c waits', async () => (await pending(leader)) === 1)
    await b.release('paragraph')
    expect((await granted).ok).toBe(true)
    await leader.close()
    await meadow.split([b, c])
    expect((await b.set('text', 'agreed without a server')).ok).toBe(true)
    // It has forgotten the room, and the newcomer is there before the members are.
    meadow.signaling = await createSignalingServer({ port: Number(url.port), host: '127.0.0.1' })
    const late = await meadow.open()
    expect(await late.get('text')).toBe('agreed without a server')
  })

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

for (const meeting of meetings.filter((meeting) => meeting !== 'three browsers, relayed')) {
  test(
    `${meeting}: [S4] a page blocked for 5 s keeps its lock and its leadership`,
    unless(meeting === 'three browsers'),
    async ({ meet }) => {
      // Shorter than the block, so that a worker that waits for its page is replaced, and longer than a busy machine holds up a heartbeat.
      const meadow = await meet(meeting, { timing: { electionMin: 1_500, electionMax: 3_000 } })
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
    },
  )
}

test('[S4] behind a relay a blocked page keeps its lock all the same', onlyInAll, async ({ meet }) => {
  const meadow = await meet('three browsers, relayed')
  const tabs = await meadow.openAll(3)
  const { others } = await meadow.split(tabs)
  const [b, c] = others
  if (!b || !c) throw new Error('three tabs')
  await b.acquire('paragraph')
  const blocked = b.page.evaluate(() => window.kit.block(5_000))
  expect(await c.acquire('paragraph', { timeout: 3_000 })).toMatchObject({ ok: false, code: 'lock-timeout' })
  await blocked
  expect(await b.lockState('paragraph')).toBe('held')
  expect((await b.set('text', 'mine')).ok).toBe(true)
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

test.describe('[T2] fences', () => {
  test("a stale holder's write is refused by its token, the holder's is not", async ({ share }) => {
    const meadow = await share('one browser')
    const [a, b] = await meadow.openAll(3)
    if (!a || !b) throw new Error('three tabs')
    const first = await a.acquire('paragraph')
    await b.page.evaluate(() => window.kit.acquire('paragraph', { steal: true }))
    await until('the loss', () => a.page.evaluate(() => window.kit.lock('paragraph').state === 'lost'))
    const stale = await a.page.evaluate(
      (token) =>
        window.kit.outcome(() =>
          window.kit.room.store.set('text', 'from the past', { fence: { name: 'paragraph', token } }),
        ),
      first.ok ? Number(first.value) : 0,
    )
    expect(stale).toMatchObject({ ok: false, name: 'StaleFenceError', code: 'stale-fence' })
    const fresh = await b.page.evaluate(() =>
      window.kit.outcome(() => window.kit.room.store.set('text', 'mine', { fence: window.kit.lock('paragraph') })),
    )
    expect(fresh.ok).toBe(true)
    expect(await a.get('text')).toBe('mine')
  })
})

test.describe('bad input', () => {
  test('[S9] an aborted request leaves the queue, and the one behind it goes on', async ({ share }) => {
    const meadow = await share('one browser')
    const [a, b, c] = await meadow.openAll(3)
    if (!a || !b || !c) throw new Error('three tabs')
    await a.acquire('paragraph')
    const aborted = b.page.evaluate(() => {
      const controller = new AbortController()
      Object.assign(window, { controller })
      const { signal } = controller
      return window.kit.outcome(() => window.kit.room.locks.request('paragraph', { signal }, () => {}))
    })
    await until('b waits', async () => (await pending(a)) === 1)
    const granted = c.acquire('paragraph')
    await until('c waits', async () => (await pending(a)) === 2)
    await b.page.evaluate(() => (window as unknown as { controller: AbortController }).controller.abort())
    expect(await aborted).toMatchObject({ ok: false, name: 'AbortError' })
    await until('b has left the queue', async () => (await pending(a)) === 1)
    await a.release('paragraph')
    expect((await granted).ok).toBe(true)
  })

  test('a full queue and an oversized value are refused with the limit, and the room goes on', async ({ share }) => {
    const meadow = await share('one browser')
    const [a] = await meadow.openAll(3)
    if (!a) throw new Error('three tabs')
    await a.acquire('paragraph')
    const full = await a.page.evaluate(async () => {
      const { locks } = window.kit.room
      const controller = new AbortController()
      const { signal } = controller
      const waiting = Array.from({ length: 64 }, () => locks.request('paragraph', { signal }, () => {}).catch(() => {}))
      const refused = await window.kit.outcome(() => locks.request('paragraph', () => {}))
      controller.abort()
      await Promise.all(waiting)
      return refused
    })
    expect(full).toMatchObject({ ok: false, name: 'LimitExceededError', details: { limit: 'lockQueue', value: 64 } })
    const large = await a.set('text', 'x'.repeat(65 * 1024))
    expect(large).toMatchObject({ ok: false, name: 'LimitExceededError', code: 'limit-exceeded' })
    expect((await a.set('text', 'small')).ok).toBe(true)
  })

  test('more writes at once than may be in flight are all done', async ({ share }) => {
    const meadow = await share('one browser')
    const [a] = await meadow.openAll(3)
    if (!a) throw new Error('three tabs')
    const outcomes = await a.page.evaluate(() =>
      Promise.all(
        Array.from({ length: 500 }, (_, i) => window.kit.outcome(() => window.kit.room.store.set(`key ${i}`, i))),
      ),
    )
    expect(outcomes.filter((outcome) => !outcome.ok)).toEqual([])
    const stored = await a.page.evaluate(async () => (await window.kit.room.store.get('key 499'))?.value)
    expect(stored).toBe(499)
  })

  test('an insecure origin ends in UnsupportedError', async ({ page, baseURL }) => {
    // Any name but localhost is insecure over http; playwright.config.ts makes this one the test server's all the same.
    const { port } = new URL(baseURL ?? '')
    await page.goto(`http://insecure.example:${port}/test/browser/pages/room.html`)
    await page.waitForFunction(() => 'kit' in window)
    const outcome = await page.evaluate(() => window.kit.join('room'))
    expect(outcome).toMatchObject({ ok: false, name: 'UnsupportedError', details: { missing: 'secure-context' } })
  })

  test('[L1] a duplicated tab cannot share the identity of the first', onlyInAll, async ({ context }) => {
    const a = await openTab(context)
    const first = await a.join('duplicated')
    const opened = context.waitForEvent('page')
    // `window.open` copies sessionStorage, as "Duplicate tab" does.
    await a.page.evaluate(() => void window.open(location.href))
    const page = await opened
    await page.waitForFunction(() => 'kit' in window)
    const copied = await page.evaluate(() => sessionStorage.getItem('comity:identity:duplicated'))
    expect(copied).toBe(first)
    const outcome = await page.evaluate(() => window.kit.join('duplicated'))
    expect(outcome.ok).toBe(true)
    expect(outcome).not.toMatchObject({ value: first })
  })

  test(
    '[L1] a reload gets its own identity back, and its session replaces the old one',
    onlyInAll,
    async ({ context }) => {
      const a = await openTab(context)
      const b = await openTab(context)
      await a.join('reloaded')
      const first = await b.join('reloaded')
      await b.acquire('paragraph')
      await b.page.reload()
      await b.page.waitForFunction(() => 'kit' in window)
      expect(await b.join('reloaded')).toBe(first)
      expect((await a.acquire('paragraph', { timeout: 2_000 })).ok).toBe(true)
    },
  )
})

/** Safari's engine. This build has no WebRTC, so these are tabs of one browser. */
import { findWebKit } from '../../scripts/webkit.js'
import { test as base, expect, onlyInAll, until } from './kit.js'
import { asItShouldBe, leaveAndCrash } from './neighbours.js'
import { outliveOutage } from './outage.js'
import { servePreloadingApp } from './preloading-app.js'
import { WebKitBrowser, type WebKitTab } from './webkit.js'
import { Commands } from './webkit-commands.js'
import { prepareStall, stall } from './webkit-stall.js'

const webkit = findWebKit()

/** It takes longer to start than a test in it. */
let launched: Promise<WebKitBrowser> | null = null

interface Fixtures {
  /** Opens a tab of the one browser of this file. */
  open: (url?: string) => Promise<WebKitTab>
}

const test = base.extend<Fixtures>({
  open: async ({ baseURL }, use) => {
    if (!webkit) throw new Error('without WebKit these tests are skipped')
    launched ??= WebKitBrowser.launch(webkit)
    const browser = await launched
    await use((url = `${baseURL}/test/browser/pages/room.html`) => browser.open(url))
  },
})

test.afterAll(async () => (await launched)?.close())

test.skip(webkit === null, 'NO WEBKIT on this machine: npm run browsers says what to install')

/** Tabs of this browser in one room, all ready. */
async function joinAll(room: string, tabs: readonly WebKitTab[]): Promise<void> {
  for (const tab of tabs) await tab.join(room)
  for (const tab of tabs) await until('ready', async () => (await tab.status()) === 'ready')
}

test('two tabs: a lock is handed over by release and by closing, a reload keeps the identity, and the disk all that was written', async ({
  open,
}) => {
  const [a, b] = [await open(), await open()]
  await joinAll('two tabs', [a, b])
  expect((await a.set('text', 'written by one')).ok).toBe(true)
  expect(await b.get('text')).toBe('written by one')

  expect((await a.acquire('paragraph')).ok).toBe(true)
  const released = b.acquire('paragraph')
  await a.release('paragraph')
  expect((await released).ok).toBe(true)
  const closed = a.acquire('paragraph', {}, 'after the tab was closed')
  await b.close()
  expect((await closed).ok).toBe(true)

  const before = a.peerId
  await a.reload()
  expect(await a.join('two tabs')).toBe(before)
  await a.close()
  const again = await open()
  await again.join('two tabs')
  expect(await again.get('text')).toBe('written by one')
})

test('[K1] a secret gives the same address as in other engines, and opens its room', async ({ open }) => {
  const [tab, secret] = [await open(), '000102030405060708090a0b0c0d0e0fa1facc81']
  const address = await tab.evaluate((secret) => window.kit.comity.roomAddress('minutes', secret), secret)
  expect(address).toBe('2af7fab957384d1cfddf3ac52e48bb3e')
  await tab.join('minutes', { secret })
  expect((await tab.set('text', 'for members')).ok).toBe(true)
  await tab.close()
})

test('the worker takes its second script while it holds a lock', async ({ open }) => {
  const tab = await open()
  await tab.join('second script')
  expect((await tab.acquire('paragraph')).ok).toBe(true)
  await tab.evaluate(async () => void (await window.kit.room.variable('title').set('saved')))
  expect(await tab.lockState('paragraph')).toBe('held')
  await tab.close()
})

test('each chunk that has failed to load is loaded once the server is back', onlyInAll, ({ baseURL, open }) =>
  outliveOutage(`${baseURL}/test/browser/pages/room.html`, open),
)

test('a chunk whose preload by Vite has failed is loaded once the server is back', async ({ open }) => {
  const app = await servePreloadingApp()
  const tab = await open(app.url)
  const load = () => tab.evaluate(() => window.loadChunk())
  try {
    app.isDown = true
    for (let attempt = 0; attempt < 2; attempt++) expect(await load()).toMatch(/^the chunk could not be loaded/)
    expect(await tab.evaluate(() => document.querySelector('link[rel=modulepreload]') !== null)).toBe(true)
    app.isDown = false
    expect(await load()).toBe('loaded')
  } finally {
    await tab.close()
    app.close()
  }
})

test('`await using` gives a lock back, though the browser has no symbol for it', async ({ open }) => {
  const tab = await open()
  await tab.join('using')
  expect(await tab.evaluate(() => 'asyncDispose' in Symbol)).toBe(false)
  expect(await tab.evaluate(() => window.kit.holdForBlock('paragraph'))).toEqual(['held', 'released'])
  await tab.close()
})

test(
  'a page that stands still stops its worker too: afterwards its lock is held, and all that was written is there',
  onlyInAll,
  async ({ open }) => {
    const [a, b] = [await open(), await open()]
    await joinAll('blocked', [a, b])
    expect((await a.acquire('paragraph')).ok).toBe(true)
    expect((await a.set('before', 'agreed')).ok).toBe(true)
    // From a timer: the command for it has to end before the page stands still.
    await a.evaluate(() => {
      setTimeout(() => window.kit.block(3_000))
    })
    // It may be answered only after the block.
    expect((await b.set('meanwhile', 'by the other tab')).ok).toBe(true)
    for (const tab of [a, b]) {
      expect(await tab.get('before')).toBe('agreed')
      expect(await tab.get('meanwhile')).toBe('by the other tab')
    }
    expect(await a.lockState('paragraph')).toBe('held')
    const granted = b.acquire('paragraph')
    await a.release('paragraph')
    expect((await granted).ok).toBe(true)
  },
)

test(
  '[F3][L3] a page stands still for long: the other tab takes its part over, and it comes back as its next life',
  onlyInAll,
  async ({ open }) => {
    const [a, b] = [await open(), await open()]
    await prepareStall(a)
    await joinAll('standing still', [a, b])
    expect((await a.acquire('of the first')).ok).toBe(true)
    expect((await b.acquire('of the other')).ok).toBe(true)
    // A room's time-outs grow with the machine's load. test/scenario/taken-over.test.ts has the bound in virtual time.
    const { hasWritten } = await stall(a, b, { begins: 'between transactions', atMost: 60_000, lock: 'of the other' })
    expect(hasWritten, 'the other tab has written under its lock during the stall').toBe(true)
    await until('its loss', async () => (await a.lockState('of the first')) === 'lost')
    expect(await a.get('meanwhile')).toBe('by the other tab')
    expect((await b.acquire('of the first')).ok).toBe(true)
    expect(await b.lockState('of the other')).toBe('held')
    await a.close()
    await b.close()
  },
)

test(
  '[F3] a page is suspended in a transaction: the other tab is told, and writes once that page runs again',
  onlyInAll,
  async ({ open }) => {
    const [a, b] = [await open(), await open()]
    await prepareStall(a)
    await joinAll('in a transaction', [a, b])
    expect((await a.set('before', 'agreed')).ok).toBe(true)
    expect((await b.acquire('of the other')).ok).toBe(true)
    const { hasWritten, statuses } = await stall(a, b, {
      begins: 'in a transaction',
      atMost: 60_000,
      lock: 'of the other',
    })
    expect(hasWritten, 'WebKit keeps the database locked').toBe(false)
    expect(statuses).toContain('no-quorum')
    for (const tab of [b, a]) {
      await until('the write that waited', async () => (await tab.get('meanwhile')) === 'by the other tab')
      expect(await tab.get('before')).toBe('agreed')
    }
    await until('its lock is held', async () => (await b.lockState('of the other')) === 'held')
    await a.close()
    await b.close()
  },
)

test('a worker that is ended in the middle of a write leaves its database usable', onlyInAll, async ({ open }) => {
  const tab = await open()
  await tab.join('ended while writing')
  const rounds = 25
  await tab.evaluate(async (rounds) => {
    const { store } = window.kit.room
    for (let round = 1; round <= rounds; round += 1) {
      await store.set('round', round)
      // The end of the worker rejects the writes, and comes at another moment in each round.
      const write = (): Promise<void> => store.set('under way', round).then(write, () => {})
      for (let i = 0; i < 4; i += 1) void write()
      await new Promise((resolve) => setTimeout(resolve, round))
      for (const type of ['pagehide', 'pageshow']) dispatchEvent(new PageTransitionEvent(type, { persisted: true }))
    }
  }, rounds)
  expect(await tab.get('round')).toBe(rounds)
  await tab.close()
})

test(
  'a room outlives its neighbour in the worker, and comes back after the death of the worker',
  onlyInAll,
  async ({ open }) => {
    const tab = await open()
    await tab.join('neighbours')
    expect(await tab.evaluate(leaveAndCrash)).toEqual(asItShouldBe)
    await tab.close()
  },
)

test('[L3] a logout that clears the site ends the room, which is not stored again', async ({ open }) => {
  const tab = await open()
  await joinAll('logout', [tab])
  expect((await tab.set('key', 'private')).ok).toBe(true)
  await tab.evaluate(() => fetch('/logout').then(() => null))
  await until('the room has failed', async () => (await tab.status()) === 'failed')
  expect(await tab.evaluate(() => indexedDB.databases())).toEqual([])
  await tab.close()
})

test('[L3] the network process ends and closes all databases: the field takes only what outlives a reload', async ({
  baseURL,
}) => {
  if (!webkit) throw new Error('without WebKit these tests are skipped')
  const [browser, app] = [await WebKitBrowser.launch(webkit), new Commands()]
  try {
    await browser.open(`${baseURL}/test/browser/pages/background.html?commands=${await app.listen()}`)
    expect(await app.run('type', 'before')).toBe(true)
    const { peerId } = await app.run('state')
    await Promise.all([app.nextRequest(), browser.endNetworkProcess()])
    await until('the room has opened its storage, or has failed', async () => {
      const { status, changes, dialog } = await app.run('state')
      return (status === 'ready' && changes > 0) || dialog !== null
    })
    const state = await app.run('state')
    const hasTyped = await app.run('type', ' after')
    test.info().annotations.push({ type: 'the engine opens its databases again', description: String(hasTyped) })
    expect(hasTyped).toBe(state.dialog === null)
    if (hasTyped) expect(await app.run('state')).toMatchObject({ status: 'ready', errors: [] })
    await app.run('reload')
    expect(await app.run('read')).toEqual(Array(2).fill(hasTyped ? 'before after' : 'before'))
    expect(await app.run('state')).toMatchObject({ peerId, dialog: null })
    expect(await app.run('type', ' again')).toBe(true)
  } finally {
    app.close()
    await browser.close()
  }
})

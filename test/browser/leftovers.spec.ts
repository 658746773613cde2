/** What a page keeps of the rooms that it has left. */
import { createSignalingServer } from '../../src/signaling/index.js'
import { expect, onlyInAll, test } from './kit.js'
import { PlainChromium } from './plain-chromium.js'

test('a page that joins and leaves keeps nothing of the workers that it had', async ({ page }) => {
  await page.goto('/test/browser/pages/storage.html')
  const devtools = await page.context().newCDPSession(page)
  /** Objects that garbage collection leaves: each worker would keep its port, its listeners and its proxies with it. */
  const countWorkers = async (): Promise<unknown> => {
    const { result: prototype } = await devtools.send('Runtime.evaluate', { expression: 'Worker.prototype' })
    const found = await devtools.send('Runtime.queryObjects', { prototypeObjectId: String(prototype.objectId) })
    const functionDeclaration = 'function () { return this.length }'
    const objectId = String(found.objects.objectId)
    const { result } = await devtools.send('Runtime.callFunctionOn', { objectId, functionDeclaration })
    await devtools.send('Runtime.releaseObject', { objectId })
    return result.value
  }
  const visit = (isLeft: boolean) =>
    page.evaluate(async (isLeft) => {
      const { join }: typeof import('../../src/index.js') = await import('/src/index.ts' as string)
      const room = await join('visited', { storage: 'memory', until: 'local', linger: 0 })
      if (isLeft) await room.leave()
    }, isLeft)
  await visit(true)
  await visit(true)
  expect(await countWorkers()).toBe(0)
  await visit(false)
  expect(await countWorkers(), 'the worker of a room that the page is in').toBe(1)
})

test('a collection of garbage leaves the page in the back/forward cache', async ({ launchOptions, baseURL }) => {
  const browser = await PlainChromium.start(launchOptions)
  try {
    const tab = await browser.open(`${baseURL}/test/browser/pages/storage.html`)
    await tab.evaluate(`(async () => {
      addEventListener('pageshow', ({ persisted }) => { window.persisted = persisted })
      const { join } = await import('/src/index.ts')
      await join('put aside', { storage: 'memory', until: 'local' })
    })()`)
    await tab.go(`${baseURL}/test/browser/pages/web-locks.html`)
    // Both pages are in one process: when an object of this one is told to be collected, those of the other one were.
    const collected = tab.evaluate(`new Promise((resolve) => {
      window.registry = new FinalizationRegistry(() => resolve(true))
      registry.register({}, null)
    })`)
    await tab.send('HeapProfiler.collectGarbage')
    expect(await collected).toBe(true)
    await tab.goBack()
    expect(await tab.evaluate('persisted')).toBe(true)
  } finally {
    await browser.close()
  }
})

test('a page keeps no room and no visit that it has used with each entry', onlyInAll, async ({ page }) => {
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
  try {
    await page.goto('/test/browser/pages/storage.html')
    await page.addScriptTag({ type: 'module', url: '/test/browser/pages/entries.ts' })
    for (let i = 0; i < 3; i++) await page.evaluate((url) => window.useEntries(url), server.url)
    const kept = async (): Promise<boolean[]> => {
      await page.requestGC()
      return page.evaluate(() => window.used.map((one) => one.deref() !== undefined))
    }
    await expect.poll(kept).toEqual(Array(6).fill(false))
  } finally {
    await server.close()
  }
})

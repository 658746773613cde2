import { rm } from 'node:fs/promises'
import { findChromium } from '../../scripts/chromium.js'
import { Chromium } from '../browser-chaos/chromium.js'
import { runChaos } from '../browser-chaos/run.js'
import { openSite } from '../browser-chaos/site.js'
import { writeHistory } from '../simulation/linearizability/history.js'
import { expect, onlyInAll, test } from './kit.js'

// The short form of `npm run soak:browser`: how long faults go on, and how many of them must come true. Few: the machine may be busy.
const seed = 1
const stage = { browsers: 2, tabs: 4, ms: 8_000 }
const least = 4

test('the browser of chaos runs and benchmarks hides a tab behind another, and freezes it', async ({
  playwright: _,
}, info) => {
  const browser = await Chromium.start(findChromium()?.path ?? '', info.outputPath('profile'))
  try {
    const page = await browser.context.newPage()
    await page.evaluate(`document.onfreeze = () => (document.title = 'was frozen'); null`)
    await (await browser.context.newPage()).bringToFront()
    await expect.poll(() => page.evaluate('document.visibilityState')).toBe('hidden')
    const session = await browser.context.newCDPSession(page)
    for (const state of ['frozen', 'active'] as const) await session.send('Page.setWebLifecycleState', { state })
    await expect.poll(() => page.title()).toBe('was frozen')
  } finally {
    await browser.kill()
  }
})

test(
  '4 tabs in 2 browsers that close, crash, freeze and lose their network keep what was agreed',
  onlyInAll,
  async ({ playwright: _ }, info) => {
    // A busy machine takes many times as long as the faults themselves.
    test.setTimeout(240_000)
    const folder = info.outputPath('profiles')
    const site = await openSite(info.outputPath('site'))
    try {
      const executablePath = findChromium()?.path ?? ''
      const { violations, undecided, history, log, done } = await runChaos({
        ...{ seed, executablePath, folder, site: site.url },
        ...stage,
      })
      if (violations.length > 0) {
        await info.attach('history.jsonl', { body: writeHistory(history), contentType: 'application/jsonl' })
        console.log(`seed ${seed}:\n${log.join('\n')}`)
      }
      expect(violations).toEqual([])
      expect(undecided).toEqual([])
      expect(Object.values(done).reduce((sum, count) => sum + count, 0)).toBeGreaterThan(least)
      expect(history.filter((operation) => operation.return !== null).length).toBeGreaterThan(100)
    } finally {
      await site.close()
      await rm(folder, { recursive: true, force: true, maxRetries: 3 })
    }
  },
)

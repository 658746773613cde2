/** What `/signal/records.js` costs an app whose server renders its forms, on a slow line. */
import { type Browser, chromium, type Page } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { RailsApp } from '../test/browser/pages-rails.js'
import { Site } from '../test/browser/pages-site.js'
import type { Part, Row } from './result.js'
import { SlowLine } from './slow-line.js'

const lineOptions = { bitsPerSecond: 10_000_000, roundTrip: 50 }

/** `rounds`: the samples of each figure. */
export async function benchPages(rounds: number): Promise<Part> {
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  const site = await Site.open(new RailsApp())
  const lines = [new SlowLine(lineOptions), new SlowLine(lineOptions), new SlowLine(lineOptions)] as const
  try {
    await site.beginTest()
    const [form, other] = [site.app.formPath(site.app.add()), site.app.formPath(site.app.add())]
    const enter = async (account: string, line: SlowLine, hasScript = true): Promise<Page> =>
      logIn(browser, await line.to(`http://127.0.0.1:${site.port}`), account, hasScript)
    const ann = await enter('ann', lines[0])
    await ann.goto(form)
    await ann.getByLabel('Phone').fill('1')
    const ben = await enter('ben', lines[1])
    await timeUntil(ben, form, 'Ann is editing')
    const kilobytes = Math.round(lines[1].received / 1_000)
    const plain = await enter('ben', lines[2], false)

    const samples = { lock: [] as number[], save: [] as number[], plain: [] as number[] }
    for (let round = 0; round < rounds; round++) {
      await timeUntil(ben, site.app.listPath, 'Ann')
      samples.lock.push(await timeUntil(ben, form, 'Ann is editing'))
      samples.save.push(await timeSave(ben, other, `${round} with`, true))
      samples.plain.push(await timeSave(plain, other, `${round} without`, false))
    }
    const labels = {
      lock: 'from a click until a colleague’s lock shows',
      save: 'from Save until the next page',
      plain: 'the same without Comity',
    }
    return {
      id: 'pages',
      title: 'Forms that a server renders, at 10 Mbit/s and 50 ms',
      tables: [{ head: ['download', 'KB'], rows: [['a first visit, until a colleague’s lock shows', `${kilobytes}`]] }],
      rows: Object.entries(samples).map(([id, times]): Row => ({ id, label: Object(labels)[id], samples: times })),
      notes: [],
      problems: [],
    }
  } finally {
    await browser.close()
    for (const line of lines) line.close()
    await site.close()
  }
}

async function logIn(browser: Browser, baseURL: string, account: string, hasScript: boolean): Promise<Page> {
  const page = await browser.newPage({ baseURL })
  await page.request.post('/login', { form: { username: account, password: account }, maxRedirects: 0 })
  if (!hasScript) await page.route('**/signal/*', (route) => route.abort())
  return page
}

/** From the start of a page's load until it shows that text, ms. */
async function timeUntil(page: Page, path: string, text: string): Promise<number> {
  await page.goto(path, { waitUntil: 'commit' })
  const shownAt = await page.waitForFunction((wanted) => {
    const marks = [...document.querySelectorAll('[data-comity-banner], [data-comity-who]')]
    return marks.some((one) => (one.shadowRoot ?? one).textContent?.includes(wanted)) && performance.now()
  }, text)
  return Number(await shownAt.jsonValue())
}

async function timeSave(page: Page, path: string, phone: string, hasScript: boolean): Promise<number> {
  await page.goto(path)
  await page.getByLabel('Phone').fill(phone)
  if (hasScript) await page.getByText('You have unsaved changes').waitFor()
  const [, pressedAt] = await Promise.all([
    page.waitForEvent('load'),
    page.locator('[value=Save]').evaluate((button: HTMLElement) => {
      button.click()
      return performance.timeOrigin + performance.now()
    }),
  ])
  const answeredAt = await page.evaluate(() => {
    const [{ responseEnd }] = performance.getEntriesByType('navigation') as [PerformanceNavigationTiming]
    return performance.timeOrigin + responseEnd
  })
  return answeredAt - pressedAt
}

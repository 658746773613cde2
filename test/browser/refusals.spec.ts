/** What the bar says while a server with the default limits refuses the page. */
import { expect, type Page, test } from '@playwright/test'
import { Bench } from '../../src/signaling/test-kit.js'

const bench = new Bench()
test.afterAll(() => bench.dispose())

const refused = 'The server takes no more connections from this network'
const slowly = { timeout: 45_000 }
const status = (page: Page) => page.locator('[part=status]')

test('the 65th socket of an address is told why, and gets in when there is room', async ({
  page,
  browser,
  baseURL,
}, info) => {
  const { url } = await bench.server({ mailbox: { directory: info.outputPath('mailbox') } })
  const address = (name: string): string => `${baseURL}/test/browser/pages/merging.html?name=${name}&server=${url}`
  await page.goto(address('Ann'))
  await expect(status(page)).toHaveText('Saved', slowly)
  const { hash } = new URL(page.url())
  await page.evaluate(() => window.forms.room.leave())
  await page.goto('about:blank')
  const school = await Promise.all(Array.from({ length: 64 }, (_, i) => bench.entered(url, `class ${i}`, 'pupil')))

  const newcomer = await browser.newPage()
  await Promise.all([page.goto(address('Ann') + hash), newcomer.goto(address('Ben') + hash)])
  for (const one of [page, newcomer]) {
    await expect(status(one)).toContainText(refused, slowly)
  }
  await page.locator('[name=phone]').fill('555 0199')
  await expect(status(page)).toHaveText(`Only on this device · ${refused}`, slowly)

  await Promise.all(school.map((one) => one.close()))
  for (const one of [page, newcomer]) await one.evaluate(() => dispatchEvent(new Event('online')))
  await expect(newcomer.locator('[name=phone]')).toHaveValue('555 0199', slowly)
  await expect(status(page)).toHaveText('Saved', slowly)
  await newcomer.close()
})

/** The banner of a record on a phone. `src/records` tests the rules in virtual time. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { expect, test } from './kit.js'
import type { api as pageApi } from './pages/records.js'

declare const api: typeof pageApi

test.use({ viewport: { width: 360, height: 740 }, hasTouch: true })

test("a record's banner asks about overlaps, fits a phone, and passes axe in light and dark", async ({
  page,
}, info) => {
  await page.goto('/test/browser/pages/records.html')
  await expect(page.getByLabel('Phone')).toBeEditable()

  await page.getByLabel('Phone').fill('222')

  await page.getByLabel('Remarks').fill('Calls on Friday. Has a dog. Pays late.')
  await page.evaluate(() => api.job({ phone: '333', notes: 'Calls on Sunday. Has a dog. Pays at once.' }))
  expect(await page.evaluate(() => api.save())).toBe('conflict')
  const remarks = page.getByRole('group', { name: 'Remarks', exact: true })
  await expect(remarks.getByRole('definition')).toHaveText([
    'Calls on Sunday. Has a dog. Pays at once.',
    'Calls on Friday. Has a dog. Pays late.',
  ])

  await page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'))
  async function check(name: string): Promise<void> {
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme })
      // axe takes the browser's own background for white.
      await page.evaluate(() => document.documentElement.style.setProperty('background', 'Canvas'))
      await page.screenshot({ path: info.outputPath(`${name}-${colorScheme}.png`), fullPage: true })
      expect(await page.evaluate(`axe.run('[data-comity-banner]').then(({ violations }) => violations)`)).toEqual([])
    }
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(360)
  }
  await check('questions')

  await page.getByRole('group', { name: 'Phone' }).getByRole('button', { name: 'Keep theirs' }).press('Enter')
  await expect(page.getByRole('group')).toHaveCount(1)
  await page.keyboard.press('Tab')
  await expect(remarks.getByRole('button', { name: 'Keep theirs' })).toBeFocused()
  await remarks.getByRole('button', { name: 'Keep mine' }).tap()
  await expect(page.getByRole('status')).toHaveText('Saved.')
  expect(await page.evaluate(() => api.saved())).toEqual({
    phone: '333',
    notes: 'Calls on Friday. Has a dog. Pays at once.',
  })

  await page.getByLabel('Phone').fill('444')
  await page.getByLabel('Remarks').evaluate((notes) => notes.setAttribute('rows', '60'))
  await page.evaluate(() => scrollTo(0, 165))
  await expect(page.getByRole('heading')).not.toBeInViewport()
  await page.evaluate(() => api.save())
  await expect(page.getByRole('status')).toBeInViewport()
  await page.screenshot({ path: info.outputPath('scrolled.png') })

  await page.evaluate(() => api.showStates())
  await expect(page.getByText('Also here: Ann Sommer, <b>Eve</b>.')).toBeVisible()
  await expect(page.getByRole('button', { name: 'Remove them' })).toBeVisible()
  await check('states')
})

/** The guide's app with several accounts at one browser, and with saves that wait. `src/records` has more instants. */
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import type { Browser, BrowserContext, Page } from '@playwright/test'
import { buildGuideApp, GuideApp, type PageApi } from './guide-app.js'
import { expect, onlyInAll, test } from './kit.js'
import { stoppable } from './stoppable.js'

declare const app: PageApi

let scripts: string
let site: GuideApp
let hers: BrowserContext
let page: Page

const name = (one: Page) => one.getByLabel('Name')
const press = (one: Page, label: string) => one.getByRole('button', { name: label, exact: true }).click()
const says = (one: Page, text: string | RegExp) =>
  expect(one.locator('[data-comity-banner]').getByText(text).first()).toBeVisible()
const bar = (one: Page) => one.locator('[data-comity-bar]')
const barSays = (one: Page, text: string | RegExp) => expect(bar(one).getByText(text).first()).toBeVisible()
const isStored = (text: string, id = '1') => expect.poll(() => site.rows.get(id)?.values['name']).toBe(text)
/** All pages of a browser under test have the focus, so none gets this event by itself. */
const switchTo = (one: Page) => one.evaluate(() => void dispatchEvent(new Event('focus')))
const show = (one: Page, id: string | null) => one.evaluate((id) => app.show(id), id)

async function shoot(one: Page, title: string): Promise<void> {
  const folder = process.env['COMITY_SHOTS']
  if (folder) await one.screenshot({ path: join(folder, `accounts-${title}.png`) })
}

async function arrive(browser: BrowserContext, account: string): Promise<Page> {
  await site.logIn(browser, account)
  const one = await site.open(browser)
  await barSays(one, /^Saved$/)
  return one
}

function failWith(status: number): void {
  site.before = (_, response) => response.writeHead(status).end()
}

/** Her page has the room again if a colleague sees her lock. */
async function goesOn(one: Page, text: string): Promise<void> {
  const context = await (hers.browser() as Browser).newContext()
  const cem = await arrive(context, 'Cem')
  await name(one).fill(text)
  await says(cem, 'Ann is editing')
  await press(one, 'Save')
  await expect(name(cem)).toHaveValue(text)
  await expect(bar(one).getByRole('button', { name: 'Reload' })).toBeHidden()
  expect(new Set(site.writers)).toEqual(new Set(['Ann']))
  await context.close()
}

test.beforeAll(async () => {
  scripts = await buildGuideApp()
})
test.afterAll(() => rmSync(scripts, { recursive: true, force: true }))
test.beforeEach(async ({ browser }) => {
  site = await new GuideApp(scripts).start()
  hers = await browser.newContext()
  page = await arrive(hers, 'Ann')
})
test.afterEach(async () => {
  await hers.close()
  await site.close()
  expect(site.errors, 'uncaught errors').toEqual([])
})

test.describe('one page, one account', () => {
  test('she logs out and in without a load, beside a second tab, and both save', async () => {
    const second = await site.open(hers, '/customers/2')
    await expect(name(second)).toHaveValue('Birch')
    await show(page, null)
    expect(await page.evaluate(() => app.logOut())).toBeUndefined()
    await barSays(second, 'You are not logged in')
    await shoot(second, 'logged-out')
    await site.logIn(hers, 'Ann')
    await show(page, '1')
    await goesOn(page, 'After the login')
    await name(second).fill('In the second tab')
    await press(second, 'Save')
    await isStored('In the second tab', '2')

    // The app still has the promise of the first room.
    await name(page).fill('A draft')
    const leaving = page.evaluate(() => app.logOut())
    await press(page, 'Log out anyway')
    await leaving
    await says(second, 'closed for a logout')
    await expect(name(second)).toBeDisabled()
    expect(JSON.stringify(await hers.storageState({ indexedDB: true }))).not.toMatch(/Ann|A draft|After the login/)
  })

  for (const other of ['Ben', 'Eve'])
    test(`after her session ${other} finds nothing in her tab, and she goes on`, async () => {
      await name(page).fill('Her draft')
      await site.logIn(hers, null)
      await barSays(page, 'You are not logged in')
      await site.logIn(hers, other)
      // Eve's tab has no room, so only the switch tells her page.
      if (other === 'Ben') await site.open(hers, '/')
      else await switchTo(page)
      await expect(name(page)).toHaveValue('')
      await expect(name(page)).toBeDisabled()
      await says(page, 'Reload')
      await shoot(page, 'other-account')
      await site.logIn(hers, 'Ann')
      await switchTo(page)
      await expect(name(page)).toHaveValue('Her draft')
      await goesOn(page, 'Her draft, finished')
    })

  test('a login during a slow save holds it until she is back', async () => {
    await name(page).fill('Hers')
    const slow = new AbortController()
    site.before = () => once(slow.signal, 'abort').then(() => false)
    const checked = page.waitForResponse((one) => Boolean(one.request().postData()?.includes('"login"')))
    await press(page, 'Save')
    await (await checked).finished()
    await site.logIn(hers, 'Ben')
    site.before = () => false
    slow.abort()
    await expect.poll(async () => site.writers.length > 0 || (await name(page).isDisabled())).toBe(true)
    expect(site.writers).toEqual([])
    await site.logIn(hers, 'Ann')
    await switchTo(page)
    await isStored('Hers')
    expect(site.writers).toEqual(['Ann'])
  })

  test('while `identify` fails, a save asks first', async () => {
    await name(page).fill('Hers')
    site.identify = 'throws'
    await site.logIn(hers, 'Ben')
    await press(page, 'Save')
    await says(page, /Saved\.|cannot be checked/)
    expect(site.writers).toEqual([])
    await shoot(page, 'unchecked')
    await site.logIn(hers, 'Ann')
    await press(page, 'Send it')
    await isStored('Hers')
  })

  test('she goes on after one false 401', onlyInAll, async () => {
    site.identify = 'denies'
    await site.comity.recheck('Ann')
    await barSays(page, 'You are not logged in')
    site.identify = 'works'
    await goesOn(page, 'After the restart')
  })

  test('she goes on, with her draft, after the server has lost its key', onlyInAll, async () => {
    await name(page).fill('Her draft')
    await site.start({ losesKey: true })
    await goesOn(page, 'Her draft, finished')
  })

  test('an app that also works with the room is still offered Reload', onlyInAll, async () => {
    await page.evaluate(() => app.useRoom())
    await site.logIn(hers, null)
    await barSays(page, 'You are not logged in')
    await site.logIn(hers, 'Ann')
    await expect(bar(page).getByRole('status').first()).toHaveText('Saved')
    await barSays(page, 'needs a reload')
  })

  test('a logout without a network says that she would stay logged in', async () => {
    await name(page).fill('Her draft')
    await hers.setOffline(true)
    const leaving = page.evaluate(() => app.logOut())
    await barSays(page, /you may stay logged in.*they are lost/)
    await shoot(page, 'offline-logout')
    await press(page, 'Stay logged in')
    expect(await leaving).toBe('UnsentWorkError')
    await expect(name(page)).toHaveValue('Her draft')
  })

  test('an idle page has no socket for the server to check, and goes on at the next input', onlyInAll, async () => {
    await page.clock.install()
    await page.reload()
    await barSays(page, /^Saved$/)
    await page.clock.fastForward('29:00')
    await barSays(page, /^Saved$/)
    await page.clock.fastForward('02:00')
    await barSays(page, 'Paused')
    await shoot(page, 'idle')
    await expect
      .poll(async () => {
        const before = site.identified
        await site.comity.recheck('Ann')
        return site.identified - before
      })
      .toBe(0)
    const asked: string[] = []
    page.on('request', (request) => asked.push(request.url())).on('websocket', (socket) => asked.push(socket.url()))
    await page.clock.runFor('10:00')
    expect(asked).toEqual([])
    await page.mouse.move(5, 5)
    await goesOn(page, 'After lunch')
  })
})

test.describe('a save that waits', () => {
  test('outlasts a browser that is killed at once', async ({ playwright, launchOptions }, info) => {
    test.skip(process.platform === 'win32', 'It needs SIGKILL')
    const launch = () => playwright.chromium.launchPersistentContext(info.outputPath('profile'), launchOptions)
    const laptop = await launch()
    const [one, power] = [await arrive(laptop, 'Cem'), await stoppable(laptop)]
    failWith(503)
    await name(one).fill('Promised')
    await press(one, 'Save')
    await says(one, 'will be sent')
    await power.kill()
    site.before = () => false
    const again = await launch()
    await site.logIn(again, 'Cem')
    await site.open(again, '/')
    await isStored('Promised').finally(() => again.close())
  })

  test("the banner has the backend's reason, and a redirect to the login asks for one", onlyInAll, async () => {
    await name(page).fill('Taken')
    await press(page, 'Save')
    await says(page, 'Not saved: Another customer has this name')
    site.before = ({ headers }, response) => !headers.cookie && response.writeHead(302, { location: '/login' }).end()
    await name(page).fill('Free')
    await hers.clearCookies()
    await press(page, 'Save')
    await says(page, 'when you have logged in again')
    await site.logIn(hers, 'Ann')
    await isStored('Free')
  })

  test('the bar lists a refusal, a question and a deleted record on another page', onlyInAll, async () => {
    for (const [id, text] of Object.entries({ 1: 'Taken', 2: 'Birch & Sons', 3: 'Cedar <b>Ltd</b>' })) {
      await show(page, id)
      await expect(name(page)).toHaveValue(`${site.rows.get(id)?.values['name']}`)
      await page.route(`**/api/customers/${id}`, (route) => route.fulfill({ status: 503 }))
      await name(page).fill(text)
      await press(page, 'Save')
      await says(page, 'will be sent')
    }
    await page.close()
    site.rows.set('2', { values: { name: 'Birch Inc' }, version: 2 }).delete('3')
    page = await site.open(hers, '/')
    const rows = bar(page).getByRole('listitem')
    await expect(rows).toHaveText(
      [/Customer 1: Taken.*Another customer has/, /Customer 2.*question/, /Customer 3.*deleted.*NameCedar <b>Ltd<\/b>/],
      { timeout: 60_000 },
    )
    await shoot(page, 'list')
    await rows.last().getByRole('button', { name: 'Discard' }).click()
    await page.setViewportSize({ width: 360, height: 700 })
    await shoot(page, 'list-phone')
    await press(page, 'Discard them')
    await expect(rows).toHaveCount(2)
    await rows.last().getByRole('link').click()
    await says(page, 'Birch Inc')
    await expect(rows).toHaveText([/Customer 1/])
    await press(page, 'Keep mine')
    await isStored('Birch & Sons', '2')
  })

  test('a new record outlasts a reload, and a lost answer asks', async () => {
    await show(page, 'new')
    await expect(name(page)).toHaveValue('')
    await name(page).fill('Dogwood')
    await page.reload()
    await expect(name(page)).toHaveValue('Dogwood')
    const other = await site.open(hers, '/customers/new')
    await name(other).fill('Elm')
    await page.route('**/api/customers/', (route) => route.fetch().then(() => route.abort()))
    await press(page, 'Save')
    await says(page, 'may exist already')
    await shoot(page, 'maybe-created')
    await press(page, 'Discard mine')
    await press(other, 'Save')
    await isStored('Elm', '5')
    expect([site.rows.get('4')?.values, site.rows.size]).toEqual([{ name: 'Dogwood' }, 5])
  })
})

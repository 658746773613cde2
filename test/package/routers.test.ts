/** A link leads to its room beside React Router and Vue Router, in Chromium with the installed package and `comity serve`. */
import type { BrowserContext, Page } from '@playwright/test'
import { it } from 'vitest'
import { everyNth, isThorough } from '../thorough.js'
import { expect as patient } from '../tools/desk.js'
import { statusOf } from './bar.js'
import { enterAs } from './plain-app.js'
import { type Router, routers, writeRouterApps } from './router-apps.js'
import { serveApp } from './served-app.js'

const expect = patient.configure({ timeout: 60_000 })
const app = serveApp(writeRouterApps)

/** A browser that gets that app. */
async function newBrowser(variant: `${Router} ${'note' | 'boards'}`, hasNavigation = true): Promise<BrowserContext> {
  const context = await app.newBrowser()
  await context.addInitScript(
    `globalThis.variant = '${variant}'; if (${!hasNavigation}) globalThis.navigation = undefined`,
  )
  return context
}

async function visit(context: BrowserContext, address: string): Promise<Page> {
  const page = await context.newPage()
  await page.goto(address, { waitUntil: 'commit' })
  return page
}

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })
const press = (page: Page, name: string) => button(page, name).click()
const follow = (page: Page, name: string) => page.getByRole('link', { name, exact: true }).click()
const isAt = (page: Page, heading: string) => expect(page.getByRole('heading', { level: 1 })).toHaveText(heading)
const isSaved = (page: Page) => expect(statusOf(page)).toHaveText('Saved')
const note = (page: Page) => page.getByLabel('Note')
const items = (page: Page) => page.locator('main li')
const secretIn = (link: string) => /[\da-f]{40}/.exec(link)?.[0] ?? ''

async function write(page: Page, text: string): Promise<void> {
  await note(page).fill(text)
  await note(page).press('Enter')
  await isSaved(page)
}

async function inviteOf(page: Page): Promise<string> {
  await press(page, 'Invite')
  const link = await page.getByLabel('Invite link').inputValue()
  await press(page, 'Invite')
  return link
}

/** Returns a function that tells how often the page has loaded since. */
function countLoads(page: Page): () => number {
  let loads = 0
  page.on('request', (request) => (loads += Number(request.isNavigationRequest())))
  return () => loads
}

const withAndWithout = [
  ...everyNth(routers, 4, 3).map((router) => [router, 'with'] as const),
  ...everyNth(routers, 4, 2).map((router) => [router, 'without'] as const),
]

it.each(withAndWithout)('one room beside %s, %s the Navigation API', async (router, api) => {
  const open = async (address: string) => visit(await newBrowser(`${router} note`, api === 'with'), address)
  const ann = await open(app.url)
  await write(ann, 'Rome')
  const rome = await inviteOf(ann)
  const loads = countLoads(ann)
  await follow(ann, 'About')
  await expect(ann).toHaveURL(new RegExp(`/about[#?]invite=${secretIn(rome)}$`))
  const ben = await open(ann.url())
  await isAt(ben, 'About')
  await expect(note(ben)).toHaveValue('Rome')
  await expect(ann.getByText('2 people are here')).toBeVisible()
  expect(loads()).toBe(0)
  await ben.close()

  const cat = await open(rome.replace('#', '%23'))
  await expect(note(cat)).toHaveValue('Rome')
  await isAt(cat, 'Home')
  await press(cat, 'Menu')
  await press(cat, 'New room')
  await expect(button(cat, 'I have a link')).toBeVisible()
  await write(cat, 'Oslo')
  await cat.reload()
  await expect(note(cat)).toHaveValue('Oslo')
  const oslo = await inviteOf(cat)
  await cat.close()

  // A router's link has a click before it.
  await ann.getByRole('heading').click()
  await ann.evaluate(`void goTo('${oslo.replace(app.url, '/').replace('/#/', '/')}')`)
  await expect(note(ann)).toHaveValue('Oslo')
  await ann.evaluate('history.back()')
  await isAt(ann, 'About')
  // Without that API the page does not see Vue Router strip the entry that it leaves.
  const [text, link] = api === 'without' && router.startsWith('vue') ? ['Oslo', oslo] : ['Rome', rome]
  await expect(note(ann)).toHaveValue(text)
  await expect(ann).toHaveURL(new RegExp(secretIn(link)))
})

it.runIf(isThorough).each(everyNth(['with', 'without'], 2))(
  '`#new` makes one room under Vue Router, %s the Navigation API',
  async (api) => {
    const ann = await visit(await newBrowser('vue history note', api === 'with'), `${app.url}#new`)
    await write(ann, 'Rome')
    const [link, loads] = [await inviteOf(ann), countLoads(ann)]
    await expect(ann).toHaveURL(link)
    await follow(ann, 'About')
    await isAt(ann, 'About')
    await ann.goBack()
    await isAt(ann, 'Home')
    await expect(ann).toHaveURL(link)
    await follow(ann, 'Card')
    await write(ann, 'Rome in May')
    expect(loads()).toBe(0)
    await ann.reload()
    await expect(note(ann)).toHaveValue('Rome in May')
    await ann.evaluate("location.hash = 'new'")
    await expect(button(ann, 'I have a link')).toBeVisible()
    await expect(note(ann)).toHaveValue('')
  },
)

async function addCard(page: Page, text: string): Promise<void> {
  await page.getByLabel('Card').fill(text)
  await press(page, 'Add')
  await expect(items(page).last()).toHaveText(text)
}

it.runIf(isThorough).each(everyNth(routers, 4))('several boards with %s', async (router) => {
  const phone = await newBrowser(`${router} boards`)
  const ann = await visit(phone, app.url)
  await isAt(ann, 'Your boards')
  const loads = countLoads(ann)
  await press(ann, 'New board')
  await expect(ann.getByLabel('Your name')).toBeVisible()
  await expect(button(ann, 'I have a link')).toBeVisible()
  await ann.goBack()
  await expect(ann.locator('[data-comity-bar]')).toHaveCount(0)
  await follow(ann, 'Untitled')
  await enterAs(ann, 'Ann')
  await ann.getByLabel('Title').fill('Rome')
  await addCard(ann, 'Forum')
  await isSaved(ann)
  const rome = await inviteOf(ann)
  expect(rome).toBe(ann.url())

  await press(ann, 'Menu')
  await press(ann, 'New room')
  await expect(ann.getByLabel('Your name')).toHaveValue('Ann')
  await press(ann, 'Join')
  await ann.getByLabel('Title').fill('Oslo')
  await expect(items(ann)).toHaveCount(0)
  await isSaved(ann)
  await ann.goBack()
  await expect(items(ann)).toHaveText(['Forum'])
  await isSaved(ann)

  await phone.setOffline(true)
  await addCard(ann, 'Pantheon')
  await expect(statusOf(ann)).toHaveText(/^Only on this device/)
  await follow(ann, 'All boards')
  await expect(items(ann)).toHaveText(['Rome (not sent yet)', 'Oslo'])
  const showsList = router.endsWith('history')
  if (!showsList) await follow(ann, 'Oslo')
  await phone.setOffline(false)
  if (showsList) await expect(items(ann)).toHaveText(['Rome', 'Oslo'])

  const ben = await visit(await newBrowser(`${router} boards`), rome.replace('#', '%23'))
  await enterAs(ben, 'Ben')
  await expect(items(ben)).toHaveText(['Forum', 'Pantheon'])
  expect(loads()).toBe(0)

  await ben.goto(rome.slice(0, -3))
  await expect(ben.getByRole('alert')).toHaveText('This invite link is incomplete. Ask for it again.')
  await follow(ben, 'All boards')
  await expect(items(ben)).toHaveText(['Rome'])
  await expect(ben.locator('[data-comity-bar]')).toHaveCount(0)
})

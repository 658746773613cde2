/** Pages with `login: true` at an app's own HTTP server, whose sessions are cookies. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { BrowserContext, Page } from '@playwright/test'
import { createSignalingServer, type Login, type SignalingServer } from '../../src/signaling/index.js'
import { test as base, expect } from './kit.js'

const ann = { user: 1, name: 'Ann', space: 'acme' }
const ben = { user: 2, name: 'Ben', space: 'acme' }
const eve = { user: 3, name: 'Eve', space: 'other' }

interface App {
  readonly server: SignalingServer
  /** By the value of the cookie. */
  readonly sessions: Map<string, Login>
  logIn(browser: BrowserContext, session: string, login: Login): Promise<void>
  newBrowser(): Promise<BrowserContext>
  open(browser: BrowserContext): Promise<Page>
}

const test = base.extend<{ app: App }>({
  app: async ({ browser, baseURL }, use, info) => {
    const [sessions, browsers] = [new Map<string, Login>(), [] as BrowserContext[]]
    const http = createServer(async (request, response) => {
      const file = await fetch(`${baseURL}${request.url}`)
      response.writeHead(file.status, { 'content-type': String(file.headers.get('content-type')) })
      response.end(await file.bytes())
    })
    await once(http.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(http.address() as AddressInfo).port}`
    const server = await createSignalingServer({
      server: http,
      settleMs: 0,
      mailbox: { directory: info.outputPath('mailbox') },
      identify: ({ headers }) => sessions.get(String(headers['cookie']).replace('session=', '')),
    })
    await use({
      server,
      sessions,
      logIn(browser, value, login) {
        sessions.set(value, login)
        return browser.addCookies([{ name: 'session', value, url }])
      },
      async newBrowser() {
        const context = await browser.newContext()
        browsers.push(context)
        return context
      },
      async open(browser) {
        const page = await browser.newPage()
        await page.goto(`${url}/test/browser/pages/logins.html`)
        return page
      },
    })
    for (const context of browsers) await context.close()
    await server.close()
    http.close().closeAllConnections()
  },
})

async function visit(app: App, session: string, login: Login): Promise<Page> {
  const browser = await app.newBrowser()
  await app.logIn(browser, session, login)
  return app.open(browser)
}

const statusOf = (page: Page) => page.getByRole('status').first()
const stateOf = (page: Page) => page.evaluate(async () => (await window.crm.place).state.current)
const errorOf = (page: Page) => page.evaluate(async () => (await window.crm.room).error?.name)
const directLinksOf = (page: Page) =>
  page.evaluate(
    async () => (await window.crm.room).members.current.filter(({ link }) => link?.startsWith('webrtc')).length,
  )
const lock = (page: Page, name: string) =>
  page.evaluate(async (name) => void (await (await window.crm.room).locks.acquire(name)), name)
const heldIn = (page: Page) =>
  page.evaluate(async () =>
    (await (await window.crm.room).locks.query()).held.map(({ name, user }) => `${name} ${user}`),
  )

test('[W10] a logout on the phone frees its lock, and leaves the desk alone, whose cookie has changed', async ({
  app,
}) => {
  const desk = await visit(app, 'desk', ann)
  await expect(statusOf(desk)).toHaveText('Saved')
  const [phone, bens] = [await visit(app, 'phone', ann), await visit(app, 'ben', ben)]
  await expect.poll(() => bens.evaluate(() => window.crm.names())).toEqual(['Ann', 'Ben'])
  await expect(bens.getByRole('button', { name: /Invite|Menu/ })).toHaveCount(0)
  await expect.poll(() => directLinksOf(bens)).toBe(2)
  await lock(desk, 'first')
  await lock(phone, 'second')
  await expect(phone.getByText('2 here: Ann (you), Ben')).toHaveCount(1)

  await app.logIn(desk.context(), 'renewed', ann)
  for (const session of ['desk', 'phone']) app.sessions.delete(session)
  await app.server.recheck(1)

  await expect(statusOf(phone)).toHaveText('You are not logged in')
  expect([await errorOf(phone), await stateOf(phone)]).toEqual(['RemovedError', 'ended'])
  await expect(phone.getByText('Only you are here, Ann')).toHaveCount(1)
  await lock(bens, 'second')
  expect((await heldIn(desk)).sort()).toEqual(['first 1', 'second 2'])
  expect([await errorOf(desk), await stateOf(desk)]).toEqual([undefined, 'present'])

  // In a page that has scrolled, the status floats at the top, but not over a record's banner.
  await phone.evaluate(() => {
    document.body.style.paddingBottom = '300vh'
    scrollTo(0, innerHeight)
  })
  await expect(statusOf(phone)).toBeInViewport()
  await phone.evaluate(() => {
    const banner = '<div data-comity-banner style="position: fixed; top: 0; width: 50%; height: 300px">'
    document.body.insertAdjacentHTML('beforeend', banner)
  })
  await expect(statusOf(phone)).not.toBeInViewport()

  await app.logIn(phone.context(), 'again', ann)
  await expect(statusOf(phone)).toHaveText('Your login has changed, so this page needs a reload')
  expect(await stateOf(phone)).toBe('present')
})

test("[W9] a page waits for its login, opens without the server later, and shows no other account's draft", async ({
  app,
}) => {
  const browser = await app.newBrowser()
  const page = await app.open(browser)
  await expect(statusOf(page)).toHaveText('You are not logged in')
  await app.logIn(browser, 'ann', ann)
  await expect(statusOf(page)).toHaveText('Saved')
  await page.evaluate(() => window.crm.writeDraft('call her back'))
  await expect(statusOf(page)).toHaveText('Unsaved changes on this device')

  await page.route(/\/signal\?/, (route) => route.abort())
  await page.reload()
  expect(await page.evaluate(() => window.crm.readDraft())).toBe('call her back')
  await expect.poll(() => page.evaluate(() => window.crm.names())).toEqual(['Ann'])
  // The stored account may be another person's by now.
  expect(await page.evaluate(async () => (await window.crm.place).confirm())).toBe('silent')

  await app.logIn(browser, 'eve', eve)
  const next = await app.open(browser)
  expect(await next.evaluate(() => window.crm.readDraft())).toBeNull()
  await expect(statusOf(next)).toHaveText('Saved')
  expect(await next.evaluate(() => window.crm.names())).toEqual(['Eve'])
  await expect(statusOf(page)).toHaveText('Your login has changed, so this page needs a reload')
  expect(await stateOf(page)).toBe('other')

  // A single-page app logs in without a load.
  await app.logIn(browser, 'ann', ann)
  expect(await next.evaluate(async () => (await window.crm.openAgain()).user)).toBe('1')
  await next.reload()
  expect(await next.evaluate(() => window.crm.readDraft())).toBe('call her back')
})

test('[W9] `forgetRoom` asks only about a draft, and then leaves nothing in any tab', async ({ app }) => {
  const page = await visit(app, 'ann', ann)
  await lock(page, 'first')
  expect(await page.evaluate(() => window.crm.logOut())).toBeUndefined()

  await page.reload()
  const second = await app.open(page.context())
  await expect(statusOf(second)).toHaveText('Saved')
  await second.evaluate(() => window.crm.writeDraft('call her back'))
  await expect(statusOf(page)).toHaveText('Unsaved changes on this device')
  const staying = page.evaluate(() => window.crm.logOut())
  await page.getByRole('button', { name: 'Stay logged in' }).click()
  expect(await staying).toBe('UnsentWorkError')
  expect([await errorOf(page), await page.evaluate(() => window.crm.readDraft())]).toEqual([undefined, 'call her back'])

  const leaving = page.evaluate(() => window.crm.logOut())
  await page.getByRole('button', { name: 'Log out anyway' }).click()
  expect(await leaving).toBeUndefined()
  await expect(statusOf(second)).toHaveText('You are not logged in')
  expect([await stateOf(page), await stateOf(second)]).toEqual(['forgotten', 'forgotten'])
  expect(await page.evaluate(() => JSON.stringify(localStorage))).not.toMatch(/Ann|call her|secret/)
  const databases = await page.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name))
  expect(databases.filter((name) => name?.includes('---'))).toEqual([])
})

test('a page that stays awake keeps its room without input, and another does not', async ({ app }) => {
  const page = await visit(app, 'ann', ann)
  await page.clock.install()
  for (const [query, status] of Object.entries({ '?awake': 'ready', '': 'suspended' })) {
    await page.goto(page.url().replace(/(\?.*)?$/, query))
    await expect(statusOf(page)).toHaveText('Saved')
    await page.clock.fastForward('31:00')
    await expect.poll(() => page.evaluate(async () => (await window.crm.room).status)).toBe(status)
  }
})

/** The stories of `openRoom` and its bar, in Chromium with the installed package and `vite preview`. */
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { type Browser, type BrowserContext, chromium, type Page } from '@playwright/test'
import { afterAll, beforeAll, it, onTestFinished } from 'vitest'
import { chromiumArgs } from '../../scripts/chromium.js'
import { freePort } from '../../scripts/port.js'
import { testChromium } from '../chromium.js'
import { buildRelease, checkOut, isInHistory } from '../released/builds.js'
import { isThorough } from '../thorough.js'
import { expect as patient } from '../tools/desk.js'
import { ours, Project } from '../tools/project.js'
import { copyBarrierGame, enterAs, makePlainApp } from './plain-app.js'

const expect = patient.configure({ timeout: 60_000 })

/** A title in the store, and the seats of a game. `opening` has to define `room` and `name`. */
const notes = (opening: string) => `
import { replicate } from 'comity/reducer'
${opening}
const [input, seat] = [document.createElement('input'), document.createElement('p')]
input.ariaLabel = 'Title'
// The first value would replace what is typed before it.
input.disabled = true
document.body.replaceChildren(input, seat)
input.onchange = async () => {
  await room.store.set('title', input.value)
  name(input.value)
}
room.store.observe('title').subscribe((found) => {
  if (input.disabled || found) input.value = found?.value ?? ''
  input.disabled = false
})
const seats = replicate(room, 'seats', {
  initial: [],
  reduce: (seats, _sit, { user }) => [...new Set([...seats, user])],
})
seats.subscribe((all) => { seat.textContent = \`Seat \${all.indexOf(room.user) + 1} of \${all.length}\` })
seat.onclick = () => seats.dispatch('sit')
`

const withOpenRoom = `
import { nameRoom, openRoom } from 'comity/app'
const room = await openRoom('notes', { askName: true })
const name = (title) => nameRoom(room, title)`

const withOldStarter = `
import { join } from 'comity'
import { observeSaving } from 'comity/mailbox'
import { roomOptions } from './room.ts'
import { nameRoom } from './rooms.ts'
const room = await join('notes', await roomOptions())
const name = (title) => nameRoom(location.hash.slice(1), title)
observeSaving(room).subscribe(({ state }) => { document.title = state })`

const html = (script: string) => `<!doctype html><meta charset="utf-8"><script type="module" src="${script}"></script>`

let app: Project
let browser: Browser
let url: string

beforeAll(async () => {
  app = new Project()
  await makePlainApp(app)
  app.write('src/notes.js', notes(withOpenRoom))
  copyBarrierGame(app, 'src/game.ts')
  app.write('index.html', html('/src/notes.js'))
  app.write('game.html', html('/src/game.ts'))
  const config = "{ plugins: [comity()], build: { rolldownOptions: { input: ['index.html', 'game.html'] } } }"
  app.write('vite.config.ts', `import { comity } from 'comity/vite'\nexport default ${config}`)
  await app.run(ours('vite'), 'build')
  const port = String(await freePort())
  url = await app.start(ours('vite'), ['preview', '--host', '127.0.0.1', '--port', port], `http://127.0.0.1:${port}/`)
  browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
})

afterAll(async () => {
  await browser?.close()
  await app?.remove()
})

/** A browser with a storage of its own. Its pages may have no uncaught error but the expected ones. */
async function newBrowser(expected: string[] = []): Promise<BrowserContext> {
  // Chromium takes a page from `serveFrom` for a public one, which needs a permission to reach loopback.
  const permissions = ['clipboard-read', 'clipboard-write', 'local-network-access']
  const context = await browser.newContext({ permissions })
  const errors: string[] = []
  context.setDefaultTimeout(60_000)
  context.on('weberror', (error) => errors.push(error.error().name))
  onTestFinished(async () => {
    await context.close()
    expect(errors).toEqual(expected)
  })
  return context
}

async function visit(context: BrowserContext, address: string, name?: string): Promise<Page> {
  const page = await context.newPage()
  await page.goto(address)
  if (name) await enterAs(page, name)
  return page
}

/** Stands in for a service worker, or for an earlier deploy: the pages get their files from that folder. */
function serveFrom(context: BrowserContext, folder: string): Promise<unknown> {
  return context.route(
    ({ pathname }) => !pathname.startsWith('/signal'),
    (route) =>
      route.fulfill({ path: join(folder, new URL(route.request().url()).pathname.replace(/\/$/, '/index.html')) }),
  )
}

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()
const shows = (page: Page, text: string | RegExp) => expect(page.locator('body')).toContainText(text)
const says = (page: Page, text: string | RegExp) => expect(page.getByRole('status').first()).toHaveText(text)
const title = (page: Page) => page.getByLabel('Title')

async function write(page: Page, text: string): Promise<void> {
  await title(page).fill(text)
  await title(page).press('Enter')
}

it("a page asks for the code of its worker and its links before it has the room's keys", async () => {
  const page = await (await newBrowser()).newPage()
  await page.addInitScript(() => Object.assign(crypto.subtle, { importKey: () => new Promise(() => {}) }))
  const chunks: string[] = []
  page.on('request', (request) => chunks.push(/\/assets\/(.+)-[\w-]{8}\.js/.exec(request.url())?.[1] ?? ''))
  await page.goto(url, { waitUntil: 'commit' })
  await expect.poll(() => chunks).toEqual(expect.arrayContaining(['start', 'network', 'signal-seal', 'worker-source']))
})

it('`#pricing` opens her latest room, a link that was cut off says so, and offline there is no question', async () => {
  const phone = await newBrowser(['RoomAuthError'])
  const first = await visit(phone, url, 'Ann')
  await write(first, 'Rome')
  await says(first, 'Saved')
  await press(first, 'Invite')
  await press(first, 'Copy')
  await shows(first, 'The link is copied.')
  const link = await first.evaluate(() => navigator.clipboard.readText())
  expect(link).toBe(first.url())
  await first.close()

  const page = await visit(phone, `${url}#pricing`)
  await expect(title(page)).toHaveValue('Rome')
  expect(page.url()).toBe(`${url}#pricing`)
  await page.goto(link.slice(0, -5))
  await expect(page.getByRole('alert')).toHaveText('This invite link is incomplete. Ask for it again.')
  await press(page, 'Menu')
  await page.getByRole('link', { name: 'Rome' }).click()
  await expect(title(page)).toHaveValue('Rome')
  await says(page, 'Saved')
  await page.close()

  await serveFrom(phone, join(app.folder, 'dist'))
  await phone.setOffline(true)
  const offline = await visit(phone, url)
  await expect(title(offline)).toHaveValue('Rome')
  await says(offline, /^Saved · (You are offline|The server does not answer)/)
  await shows(offline, 'Only you are here, Ann')
})

it.runIf(isThorough)('a developer plays both sides in two tabs, and by keyboard gets a third', async () => {
  const laptop = await newBrowser()
  const first = await visit(laptop, `${url}game.html`, 'Ann')
  const second = await visit(laptop, first.url())
  await shows(second, 'Both tabs are one person')
  await press(second, 'Open as another person')
  await enterAs(second, 'Ben')
  await shows(first, 'Players: Ann, Ben')

  await first.getByRole('button', { name: 'Menu' }).focus()
  const opened = laptop.waitForEvent('page')
  for (const key of ['Enter', 'Escape', 'Enter', 'Tab', 'Tab', 'Tab', 'Enter']) await first.keyboard.press(key)
  await enterAs(await opened, 'Cat')
  await shows(first, 'Players: Ann, Ben, Cat')
  await press(first, 'Start')
  for (const page of [first, second]) await page.reload()
  await shows(first, '3 here: Ann (you), Ben, Cat')
  await shows(second, '3 here: Ben (you), Ann, Cat')
  await press(second, 'Rock')
  await shows(first, 'Round 1: 1 moved')
})

/** Builds the notes with Comity 0.13.0 and its starter, whose room has got another name. Resolves with the build's folder. */
async function buildOldApp(): Promise<string> {
  const old = new Project()
  onTestFinished(() => old.remove())
  const release = join(old.folder, 'node_modules/comity')
  mkdirSync(release, { recursive: true })
  await checkOut('0.13.0', release)
  symlinkSync(await buildRelease('0.13.0'), join(release, 'dist'), 'junction')
  for (const file of ['room.ts', 'rooms.ts', 'meeting.ts']) {
    const text = readFileSync(join(release, 'starter/common/src', file), 'utf8')
    old.write(`src/${file}`, text.replace("name = 'stand-up'", "name = 'notes'"))
  }
  old.write('src/notes.js', notes(withOldStarter))
  old.write('index.html', html('/src/notes.js'))
  old.write('.env', 'VITE_SIGNALING=/signal')
  await old.run(ours('vite'), 'build')
  return join(old.folder, 'dist')
}

it.runIf(isThorough && isInHistory('0.13.0'))(
  'an app from the starter of 0.13.0 keeps its links, rooms, seats and unsent work',
  async () => {
    const [phone, bens, oldApp] = [await newBrowser(), await newBrowser(), await buildOldApp()]
    for (const context of [phone, bens]) await serveFrom(context, oldApp)
    const makeRoom = async (text: string) => {
      const page = await visit(phone, `${url}#new`)
      await write(page, text)
      await page.waitForFunction((text) => Object.values(localStorage).join().includes(text), text)
      await page.getByText('Seat').click()
      await shows(page, 'Seat 1 of 1')
      await expect(page).toHaveTitle('saved')
      await page.close()
      return page.url()
    }
    const [rome, oslo] = [await makeRoom('Rome'), await makeRoom('Oslo')]
    expect(rome).toMatch(/#[\da-f]{40}$/)
    const oldBen = await visit(bens, oslo)
    await oldBen.getByText('Seat 0 of 1').click()
    await shows(oldBen, 'Seat 2 of 2')
    await expect(oldBen).toHaveTitle('saved')
    await oldBen.close()
    await phone.setOffline(true)
    for (const [link, text] of [
      [rome, 'Rome'],
      [oslo, 'Oslo'],
    ] as const) {
      const page = await visit(phone, link)
      await expect(title(page)).toHaveValue(text)
      await write(page, `${text} in May`)
      await page.waitForFunction((text) => Object.values(localStorage).join().includes(text), `${text} in May`)
      await expect(page).toHaveTitle('local')
      await page.close()
    }

    for (const context of [phone, bens]) await context.unrouteAll()
    await phone.setOffline(false)
    const ann = await visit(phone, url, 'Ann')
    await expect(title(ann)).toHaveValue('Oslo in May')
    await shows(ann, 'Seat 1 of 2')
    const ben = await visit(bens, oslo, 'Ben')
    await shows(ben, 'Seat 2 of 2')
    await expect(title(ben)).toHaveValue('Oslo in May')
    await expect(title(await visit(bens, rome, 'Ben'))).toHaveValue('Rome in May')
    await press(ann, 'Menu')
    await expect(ann.getByRole('listitem')).toHaveText([/^Oslo in MayOpen nowRemove$/, /^Rome in MayLast opened/])
  },
)

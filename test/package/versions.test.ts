import { type Browser, chromium, type Page } from '@playwright/test'
import { afterAll, beforeAll, it, onTestFinished } from 'vitest'
import type { Text } from 'yjs'
import { chromiumArgs } from '../../scripts/chromium.js'
import { freePort } from '../../scripts/port.js'
import type { Room } from '../../src/index.js'
import type { Versions } from '../../src/versions/index.js'
import { testChromium } from '../chromium.js'
import { isThorough } from '../thorough.js'
import { expect as patient } from '../tools/desk.js'
import { ours, Project } from '../tools/project.js'
import { openVersions, statusOf } from './bar.js'
import { enterAs, makePlainApp } from './plain-app.js'

const expect = patient.configure({ timeout: 60_000 })

declare const room: Room
declare const versions: () => Versions
declare const text: Text
declare const reported: readonly object[]
declare const replace: (word: string) => Promise<void>

/** `replace` deletes all keys, variables and text, and writes the word into each. An address with a query has no options. */
const page = `
import { ComityError } from 'comity'
import { openRoom } from 'comity/app'
import { MailboxError } from 'comity/mailbox'
import { keepVersions } from 'comity/versions'
import { ComityProvider } from 'comity/yjs'
import { Doc } from 'yjs'
document.body.style.font = '16px system-ui'
const reported = []
const onError = (error) => reported.push({ isComityError: error instanceof ComityError, isMailboxError: error instanceof MailboxError })
const room = await openRoom('notes', { askName: true, versions: location.search ? true : { every: 1_000, onError } })
const text = new ComityProvider(room, 'note', new Doc()).doc.getText()
const [keys, variables] = [room.store.observeAll(''), room.variables('')]
const main = document.body.appendChild(document.createElement('main'))
const draw = () => { main.textContent = \`keys \${[...keys.current.keys()]}; variables \${[...variables.current.keys()]}; text \${text}\` }
text.observe(draw)
keys.subscribe(draw)
variables.subscribe(draw)
async function replace(word) {
  text.delete(0, text.length)
  text.insert(0, word)
  const deletions = [...keys.current.keys()].map((key) => room.store.delete(key))
  deletions.push(...[...variables.current.keys()].map((name) => variables.get(name).delete()))
  await Promise.all([...deletions, room.store.set(word, 1), variables.get(word).set(1)])
}
Object.assign(window, { room, text, replace, reported, versions: () => keepVersions(room, { every: 1_000 }) })
`
const [good, junk] = ['Pack the tent', 'asdf']

let app: Project
let browser: Browser
let url: string

/** Builds the app, and resolves with its address. */
async function serve(app: Project): Promise<string> {
  await app.run(ours('vite'), 'build')
  const port = String(await freePort())
  return app.start(ours('vite'), ['preview', '--host', '127.0.0.1', '--port', port], `http://127.0.0.1:${port}/`)
}

beforeAll(async () => {
  app = new Project()
  await makePlainApp(app)
  app.write('src/main.tsx', page)
  url = await serve(app)
  browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
})

afterAll(async () => {
  await browser?.close()
  await app?.remove()
})

/** In a browser with a storage of its own. `clockAhead` is in ms. */
async function visit(address: string, name: string, clockAhead = 0): Promise<Page> {
  const context = await browser.newContext()
  context.setDefaultTimeout(60_000)
  const errors: Error[] = []
  context.on('weberror', (error) => errors.push(error.error()))
  onTestFinished(() => context.close().then(() => expect(errors).toEqual([])))
  if (clockAhead) await context.addInitScript(`{ const { now } = Date; Date.now = () => now() + ${clockAhead} }`)
  const page = await context.newPage()
  await page.goto(address)
  await enterAs(page, name)
  await page.locator('main').waitFor()
  return page
}

const list = (page: Page) => page.evaluate(() => versions().list())

/** Whether a version has the word. */
async function isFiled(word: string): Promise<boolean> {
  const exports = await Promise.all((await versions().list()).map(({ id }) => versions().export(id)))
  return exports.some((bytes) => new TextDecoder().decode(bytes).includes(word))
}

/** Ann's page files the good state by itself, and then the mistake. */
async function makeMistake(): Promise<Page> {
  const ann = await visit(url, '<i>Ann</i>')
  await ann.evaluate((word) => replace(word), good)
  await expect.poll(() => ann.evaluate(isFiled, good)).toBe(true)
  await ann.evaluate((word) => replace(word), junk)
  await expect.poll(() => ann.evaluate(isFiled, junk)).toBe(true)
  await expect(statusOf(ann)).toHaveText('Saved')
  return ann
}

it('`onError` gets errors of the classes that the app imports', async () => {
  const ann = await visit(url, 'Ann')
  await ann.evaluate((word) => replace(word), good)
  await expect.poll(() => ann.evaluate(isFiled, good)).toBe(true)
  // The code of versions itself makes this error: its request for the server's time is the only one with a text.
  await ann.addInitScript(() => {
    const send = fetch
    window.fetch = (url, init) => (typeof init?.body === 'string' ? Promise.reject(new Error('cut')) : send(url, init))
  })
  await ann.reload()
  await ann.locator('main').waitFor()
  await ann.waitForFunction(() => reported.length > 0)
  expect(await ann.evaluate(() => reported[0])).toEqual({ isComityError: true, isMailboxError: true })
})

it('she empties the text and reloads at once, and then closes offline: a version has her last work', async () => {
  let ann = await visit(`${url}?defaults`, 'Ann')
  const [link, context] = [ann.url(), ann.context()]
  const [online, offline] = ['The last words before the reload.', 'The last words, written on a train.']
  async function writeAndEmpty(words: string): Promise<void> {
    await ann.evaluate((words) => text.insert(0, words), words)
    await ann.evaluate(() => text.delete(0, text.length))
  }
  await ann.evaluate(() => versions().ready)
  await writeAndEmpty(online)
  await ann.reload()
  await expect(statusOf(ann)).toHaveText('Saved')
  expect(await ann.evaluate(isFiled, online)).toBe(true)

  await context.setOffline(true)
  await writeAndEmpty(offline)
  await expect(statusOf(ann)).toContainText('this device')
  await ann.close()
  await context.setOffline(false)
  ann = await context.newPage()
  await ann.goto(link)
  await ann.locator('main').waitFor()
  await expect(statusOf(ann)).toHaveText('Saved')
  expect(await ann.evaluate(isFiled, offline)).toBe(true)
})

it.runIf(isThorough)("a phone whose clock is a year ahead dates its version by the server's clock", async () => {
  const ann = await makeMistake()
  const [link, since] = [ann.url(), Date.now()]
  await ann.close()
  const phone = await visit(link, 'Ben', 365 * 86_400_000)
  await phone.evaluate(() => versions().save('<b>Mine</b>'))
  const all = await list(phone)
  // The header `Date` has whole seconds.
  expect(all.filter(({ at }) => at > Date.now() + 2_000)).toEqual([])
  expect(all.find(({ label }) => label)?.at).toBeGreaterThan(since - 2_000)
  await openVersions(phone)
  await expect(phone.getByRole('listitem').filter({ hasText: '<b>Mine</b>' })).toHaveCount(1)
})

it.runIf(isThorough)('he writes offline in a paragraph that her restore removes, and a version has it', async () => {
  let ann = await visit(`${url}?defaults`, 'Ann')
  const link = ann.url()
  async function reopen(page: Page): Promise<Page> {
    await page.context().setOffline(false)
    const next = await page.context().newPage()
    await next.goto(link)
    await next.locator('main').waitFor()
    await expect(statusOf(next)).toHaveText('Saved')
    return next
  }
  await ann.evaluate((word) => replace(word), good)
  const id = await ann.evaluate(() => versions().save())
  await ann.evaluate(() => text.doc?.getArray('body').push([text.clone()]))
  await expect(statusOf(ann)).toHaveText('Saved')
  await ann.close()

  let ben = await visit(link, 'Ben')
  await ben.waitForFunction(() => text.doc?.getArray('body').length === 1)
  await ben.evaluate(() => versions().ready)
  await ben.context().setOffline(true)
  await ben.evaluate(() => text.doc?.getArray<Text>('body').get(0).insert(0, 'His words. '))
  await expect(statusOf(ben)).toContainText('this device')
  await ben.close()

  ann = await reopen(ann)
  await ann.evaluate((id) => versions().restore(id), id)
  ben = await reopen(ben)
  await expect.poll(() => ben.evaluate(isFiled, 'His words.')).toBe(true)
  await openVersions(ben)
  await expect(ben.getByRole('listitem').filter({ hasText: 'With offline work' })).toHaveCount(1)
})

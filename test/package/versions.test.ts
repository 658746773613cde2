/** "Earlier versions" in the bar, in Chromium with the installed package and `vite preview`. */
import { join } from 'node:path'
import process from 'node:process'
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
import { pack } from '../tools/pack.js'
import { ours, Project } from '../tools/project.js'
import { askToRestore, openVersions, statusOf } from './bar.js'
import { copyReactStarter, createOffline } from './offline-starter.js'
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

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()
const has = (page: Page, word: string) =>
  expect(page.locator('main')).toHaveText(`keys ${word}; variables ${word}; text ${word}`)
const list = (page: Page) => page.evaluate(() => versions().list())

/** With `COMITY_SHOTS=FOLDER`, keeps pictures of the bar on a phone and on a laptop. */
async function picture(page: Page, name: string): Promise<void> {
  const folder = process.env['COMITY_SHOTS']
  for (const width of folder ? [390, 1280] : []) {
    await page.setViewportSize({ width, height: 720 })
    await page.screenshot({ path: join(folder ?? '', `${name}-${width}.png`) })
  }
}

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
  await expect.poll(() => list(ann)).toHaveLength(2)
  await expect(statusOf(ann)).toHaveText('Saved')
  return ann
}

it('a new device restores what no person has saved by hand, and undoes that', async () => {
  const ann = await makeMistake()
  const link = ann.url()
  await ann.close()
  const ben = await visit(link, 'Ben')
  await has(ben, junk)
  await openVersions(ben)
  await expect(ben.getByRole('listitem').last()).toContainText('Before a large deletionSaved by <i>Ann</i>')
  await picture(ben, 'list')
  await askToRestore(ben)
  await press(ben, 'Cancel')
  await has(ben, junk)
  await askToRestore(ben)
  await picture(ben, 'question')
  await press(ben, 'Restore for everyone')
  await expect(ben.getByRole('alert')).toContainText('The room is back at the version of')
  await has(ben, good)
  await expect(ben.getByRole('listitem').filter({ hasText: 'Before a restore' })).toHaveCount(1)
  await picture(ben, 'restored')

  await press(ben, 'Menu')
  await openVersions(ben)
  await press(ben, 'Undo')
  await expect(ben.getByRole('alert')).toHaveText('The restore is undone.')
  await has(ben, junk)
})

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

it('two people restore at once, and a restore that is cut off is repeated: the text is there once', async () => {
  const ann = await makeMistake()
  const ben = await visit(ann.url(), 'Ben')
  for (const page of [ann, ben]) await openVersions(page).then(() => askToRestore(page))
  await Promise.all([ann, ben].map((page) => press(page, 'Restore for everyone')))
  for (const page of [ann, ben]) await page.getByText('The room is back at the version of').waitFor()
  for (const page of [ann, ben]) await has(page, good)

  await ann.evaluate((word) => replace(word), junk)
  await has(ben, junk)
  await askToRestore(ann)
  await press(ann, 'Restore for everyone')
  // The keys come first, so the page ends in mid-restore.
  await ann.waitForFunction((key) => room.store.observeAll('').current.has(key), good)
  await ann.reload()
  await askToRestore(ben)
  await press(ben, 'Restore for everyone')
  await expect(ben.getByText('Restoring…')).toBeHidden()
  for (const page of [ann, ben]) {
    await expect(statusOf(page)).toHaveText('Saved')
    await has(page, good)
  }

  await ann.getByText('Ben has taken the room back to an earlier version.').waitFor()
  await picture(ann, 'news')
  await press(ann, 'OK')
  await ann.evaluate(() => text.insert(0, 'Her line. '))
  await expect(ben.locator('main')).toContainText('Her line.')
  await ben.locator('.panel').getByRole('button', { name: 'Undo', exact: true }).click()
  await ben.getByRole('button', { name: 'Undo for everyone' }).waitFor()
  await picture(ben, 'undo')
})

it("a phone whose clock is a year ahead dates its version by the server's clock", async () => {
  const ann = await makeMistake()
  const [link, since] = [ann.url(), Date.now()]
  await ann.close()
  const phone = await visit(link, 'Ben', 365 * 86_400_000)
  await phone.evaluate(() => versions().save('<b>Mine</b>'))
  const all = await list(phone)
  // The header `Date` has whole seconds.
  expect([all.length, (all[0]?.at ?? 0) > since - 2_000, (all[0]?.at ?? 0) < Date.now() + 2_000]).toEqual([
    3,
    true,
    true,
  ])
  await openVersions(phone)
  await expect(phone.getByRole('listitem').first()).toContainText('<b>Mine</b>')
})

async function createPlainStarter(app: Project): Promise<void> {
  const maker = new Project()
  onTestFinished(() => maker.remove())
  await maker.install((await pack(maker.folder)).tarball)
  await createOffline(maker, app)
}

const starters = [
  { name: 'React', create: copyReactStarter },
  { name: 'plain', create: createPlainStarter },
]

// Each starter needs a build of its own, so only `test:all` has them. The simulator has the same story.
it.each(isThorough ? starters : [])(
  'in the $name starter she writes, waits, and empties the note: all lines return',
  async ({ create }) => {
    const starter = new Project()
    onTestFinished(() => starter.remove())
    await create(starter)
    const ann = await visit(await serve(starter), 'Ann')
    const note = ann.getByLabel('Note', { exact: true })
    const lines = Array.from({ length: 12 }, (_, i) => `This is line ${i} of the note.`)
    await note.click()
    await note.pressSequentially(lines.join('\n'))
    // The pause is a part of the story: a page captures the room every 5 s, in a pause of at most 2 s.
    await ann.waitForTimeout(8_000)
    await note.press('ControlOrMeta+a')
    await note.press('Delete')
    await expect(note).not.toContainText('line 0')
    await openVersions(ann)
    await ann.getByRole('listitem').first().getByRole('button', { name: 'Restore', exact: true }).click()
    await press(ann, 'Restore for everyone')
    await expect(ann.getByRole('alert')).toContainText('The room is back at the version of')
    await expect(note.locator('.cm-line')).toHaveText(lines)
    await picture(ann, 'starter')
  },
)

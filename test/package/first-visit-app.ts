/** Small apps for a first visit, and an invited person whose later downloads the test holds back. */
import type { BrowserContext, Page } from '@playwright/test'
import { blockOf } from '../recipes/blocks.js'
import { expect as patient } from '../tools/desk.js'
import type { Project } from '../tools/project.js'
import { statusOf } from './bar.js'

export const expect = patient.configure({ timeout: 60_000 })

/** A field that sets its key at each letter, and a bound one. `?name=` is the room's name, which is then no literal. */
const store = `
import { deleteRoom, observeSummary, openRoom, replaceLink } from 'comity/app'
import { bind } from 'comity/forms'

const room = await openRoom(new URLSearchParams(location.search).get('name') ?? 'notes')
const [note, text] = ['input', 'textarea'].map((tag) => document.body.appendChild(document.createElement(tag)))
Object.assign(note, { ariaLabel: 'Note', disabled: true, oninput: () => room.store.set('note', note.value) })
room.store.observe('note', { optimistic: true }).subscribe((found) => {
  Object.assign(note, { value: found?.value ?? '', disabled: false })
})
text.ariaLabel = 'Text'
bind(text, room, 'text')
observeSummary(room).subscribe(({ state }) => { document.title = state })
Object.assign(window, { room, replaceLink, deleteRoom })
`

const react = `
import { openRoom } from 'comity/app'
import { RoomProvider, useStore } from 'comity/react'
import { createElement } from 'react'
import { createRoot } from 'react-dom/client'

const Note = () => createElement('p', null, useStore('note', { initial: '' })[0])
const root = createRoot(document.body.appendChild(document.createElement('main')))
root.render(createElement(RoomProvider, { room: await openRoom('notes') }, createElement(Note)))
`

/** `observeSaving` needs the room's mailbox within its call. */
const saving = `
import { openRoom } from 'comity/app'
import { observeSaving, observeMailbox } from 'comity/mailbox'

const room = await openRoom('notes')
const line = document.body.appendChild(document.createElement('p'))
room.store.observe('note').subscribe((found) => { line.textContent = found?.value })
observeSaving(room).subscribe(({ state }) => { document.title = state + ' ' + observeMailbox(room).current.state })
`

/** Writes the pages `index.html`, `form.html` with the README's sample, `react.html` and `saving.html`. */
export function writeApps(app: Project): void {
  const form = `${blockOf('README.md', 'askName').text}\nObject.assign(window, { room })`
  for (const [page, source] of Object.entries({ index: store, form, react, saving })) {
    app.write(`src/${page}.js`, source)
    const script = `<script type="module" src="/src/${page}.js"></script>`
    app.write(`${page}.html`, `<!doctype html><html><head><meta charset="utf-8">${script}</head><body></body></html>`)
  }
  const input = JSON.stringify(['index.html', 'form.html', 'react.html', 'saving.html'])
  const config = `{ plugins: [comity()], build: { rolldownOptions: { input: ${input} } } }`
  app.write('vite.config.ts', `import { comity } from 'comity/vite'\nexport default ${config}`)
}

/** The later part of `comity/app`, and the worker. */
export const laterFiles = /\/assets\/(rest|join|(late-)?worker-source)-/

/** Holds back that browser's requests for these files, until the result is called. */
export async function holdBack(context: BrowserContext, files: RegExp = laterFiles): Promise<() => void> {
  let release = (): void => {}
  const promise = new Promise<void>((resolve) => {
    release = resolve
  })
  await context.route(files, (route) => promise.then(() => route.continue()).catch(() => {}))
  return release
}

export async function visit(context: BrowserContext, url: string): Promise<Page> {
  const page = await context.newPage()
  await page.goto(url, { waitUntil: 'commit' })
  return page
}

export function saved(page: Page): Promise<void> {
  return expect(statusOf(page)).toHaveText('Saved')
}

/** Resolves when the box has that text. */
export async function write(page: Page, key: string, text: string): Promise<void> {
  await page.evaluate(`room.store.set(${JSON.stringify(key)}, ${JSON.stringify(text)})`)
  await expect.poll(() => page.evaluate('room.unsaved.current')).toBe(0)
}

/** The keys of the room's mailbox database in that browser, and the texts of the waiting writes in it. */
function readDisk(page: Page): Promise<{ keys: string[]; writes: string }> {
  return page.evaluate(async () => {
    const { name } = (await indexedDB.databases()).find((one) => one.name?.startsWith('comity-mailbox:')) ?? {}
    if (!name) return { keys: [], writes: '' }
    const done = <T>(request: IDBRequest<T>): Promise<T> =>
      new Promise((resolve) => request.addEventListener('success', () => resolve(request.result)))
    const database = await done(indexedDB.open(name))
    const store = database.transaction('copies').objectStore('copies')
    const [keys, records] = await Promise.all([done(store.getAllKeys()), done(store.getAll())])
    database.close()
    const writes = records.flatMap((record) => record.waiting?.writes ?? [])
    return { keys: keys.map(String), writes: writes.map(({ value }) => new TextDecoder().decode(value)).join() }
  })
}

/** Resolves when the browser has a waiting write of that text on its disk. */
export function stored(page: Page, text: string): Promise<void> {
  return expect.poll(async () => (await readDisk(page)).writes).toContain(text)
}

/** Resolves when the browser's disk has a copy of the box, and says that no work is unsent. */
export function atRest(page: Page): Promise<void> {
  const kinds = async (): Promise<string[]> => [
    ...new Set((await readDisk(page)).keys.map((key) => key.replace(/\W.*/, ''))),
  ]
  return expect.poll(kinds).toEqual(['last', 'tracked'])
}

/** An app with all that a room can hold, and people who use it. Each test has a server with passes of its own. */
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BrowserContext, Page } from '@playwright/test'
import { onTestFinished } from 'vitest'
import { freePort } from '../../scripts/port.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { blockOf } from '../recipes/blocks.js'
import { expect as patient } from '../tools/desk.js'
import { statusOf } from './bar.js'
import { enterAs } from './plain-app.js'
import { serveApp } from './served-app.js'

export const expect = patient.configure({ timeout: 30_000 })

const bodyOf = (page: string, text: string): string => blockOf(page, text).text.replace(/^import .*/gm, '')

/** With `?boards` it opens its room by `roomsOf`, and with `?ready` it waits for the other members. */
const main = () => `
import { editKey, roomAddress } from 'comity'
import { serveGuests, visit } from 'comity/guests'
import * as app from 'comity/app'
import { replicate } from 'comity/reducer'
import { keepVersions } from 'comity/versions'

const query = new URLSearchParams(location.search)
const options = { server: query.get('server'), askName: true, versions: true }
if (query.has('ready')) options.until = 'ready'
const rooms = query.has('boards') && app.roomsOf('notes', { ...options, link: (invite) => location.search + '#' + invite })
if (rooms) addEventListener('hashchange', () => location.reload())
if (rooms && !location.hash) history.replaceState(null, '', (await rooms.create()).link)
const room = await (rooms ? rooms.open(location.hash) : app.openRoom('notes', options)).catch((error) => {
  document.title = error.name + ' ' + error.reason
  return new Promise(() => {})
})
const [title, text, seat] = ['input', 'textarea', 'p'].map((tag) => document.body.appendChild(document.createElement(tag)))
for (const [field, key] of [[title, 'Title'], [text, 'Text']]) {
  Object.assign(field, { ariaLabel: key, disabled: true })
  room.store.observe(key, { optimistic: true }).subscribe((found) => {
    field.value = found?.value ?? ''
    field.disabled = false
  })
}
title.oninput = () => room.store.set('Title', title.value).catch(() => {})
let edit
text.oninput = () => {
  const { value } = text
  edit ??= editKey(room.store, 'Text')
  edit.update(() => value)
}
const seats = replicate(room, 'seats', { initial: [], reduce: (seats, _sit, { user }) => [...new Set([...seats, user])] })
seats.subscribe((all) => { seat.textContent = 'Seat ' + (all.indexOf(room.user) + 1) + ' of ' + all.length })
seat.onclick = () => seats.dispatch('sit')
/** Appends to a Yjs document that is open only meanwhile, and resolves with its text. */
async function append(name, more) {
  const [{ ComityProvider }, { Doc }] = await Promise.all([import('comity/yjs'), import('yjs')])
  const provider = new ComityProvider(room, name, new Doc())
  await new Promise((resolve) => provider.once('synced', resolve))
  const text = provider.doc.getText()
  text.insert(text.length, more)
  await provider.flush()
  provider.destroy()
  return text.toString()
}
Object.assign(window, { roomAddress, serveGuests, visit, room, rooms, app, append, versions: keepVersions(room), finish: () => edit.finish() })
const { forgetRoom, replaceLink, deleteRoom } = app
window.replaceAndDelete = async () => {${bodyOf('docs/guide/private-rooms.md', 'deleteRoom')}
return link }
`

export function serveDoorApp() {
  const served = serveApp((app) => app.write('src/main.tsx', main()))

  /** Starts a server, and lets Ann make a room with a title and her seat. */
  return async function begin({ query = '', ...options }: { query?: string; revocable?: boolean } = {}) {
    const [directory, port] = [mkdtempSync(join(tmpdir(), 'comity-door-')), await freePort()]
    const start = () => createSignalingServer({ host: '127.0.0.1', port, mailbox: { directory }, ...options })
    let server = await start()
    onTestFinished(async () => {
      await server.close()
      rmSync(directory, { recursive: true, force: true })
    })
    const home = `${served.url}?server=ws://127.0.0.1:${port}/${query}`

    async function open(url: string, context?: BrowserContext): Promise<Page> {
      const page = await (context ?? (await served.newBrowser({ viewport: { width: 390, height: 700 } }))).newPage()
      await page.goto(url)
      return page
    }

    async function enter(name: string, url: string, context?: BrowserContext): Promise<Page> {
      const page = await open(url, context)
      await enterAs(page, name)
      await page.getByText(/^Seat 0 of/).click()
      await expect(page.getByText(/^Seat [1-9] of/)).toBeVisible()
      await saved(page)
      return page
    }

    const ann = await enter('Ann', home)
    await ann.getByLabel('Title').fill('Plans')
    await saved(ann)
    return {
      ann,
      home,
      first: ann.url(),
      open,
      enter,
      newBrowser: served.newBrowser,
      startBrowser: served.startBrowser,
      /** The size of each file on the server's disk, but for its lock and its notes on use and attendance. */
      sizes: () =>
        readdirSync(directory, { recursive: true, encoding: 'utf8' })
          .filter((path) => !path.endsWith('.json') && !path.startsWith('server.lock'))
          .map((path) => statSync(join(directory, path)))
          .flatMap((entry) => (entry.isFile() ? entry.size : [])),
      async restart(changed: { revocable: boolean }): Promise<void> {
        await server.close()
        Object.assign(options, changed)
        server = await start()
      },
      async loseDisk(): Promise<void> {
        await server.close()
        rmSync(directory, { recursive: true })
        server = await start()
      },
    }
  }
}

export function press(page: Page, name: string): Promise<void> {
  return page.getByRole('button', { name, exact: true }).first().click()
}

export async function saved(page: Page): Promise<void> {
  await expect(statusOf(page)).toHaveText('Saved')
}

export async function askToReplace(page: Page): Promise<void> {
  await press(page, 'Menu')
  await press(page, 'Replace the link')
}

/** Resolves with the link that the bar then shows. */
export async function newLinkOf(page: Page): Promise<string> {
  await expect(page.getByText('This is the new link.')).toBeVisible()
  const link = await page.getByLabel('Invite link').inputValue()
  await page.keyboard.press('Escape')
  return link
}

export async function replaceLink(page: Page): Promise<string> {
  await askToReplace(page)
  await press(page, 'Replace it')
  return newLinkOf(page)
}

export async function paste(page: Page, link: string): Promise<void> {
  await page.getByRole('dialog').getByLabel('Paste a link').fill(link)
  await press(page, 'Open')
}

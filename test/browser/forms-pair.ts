/** Two browsers in one room of `openRoom`, for the tests of `bind`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Browser, Page } from '@playwright/test'
import { createSignalingServer } from '../../src/signaling/index.js'

export interface Pair {
  /** Ann's and Ben's. */
  readonly pages: [Page, Page]
  /** The address at which this person enters the room, on the pair's page or on another one. */
  addressFor(name: string, page?: string): string
  close(): Promise<void>
}

/** `problems` collects the pages' errors, and what `bind` says in their consoles. */
export async function openPair(browser: Browser, address: string, problems: string[]): Promise<Pair> {
  const directory = mkdtempSync(join(tmpdir(), 'comity-forms-'))
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, mailbox: { directory } })
  let hash = ''
  const addressFor = (name: string, page = ''): string =>
    `${new URL(page, address)}?name=${name}&server=${server.url}${hash}`
  async function open(name: string): Promise<Page> {
    const page = await (await browser.newContext({ permissions: ['clipboard-read', 'clipboard-write'] })).newPage()
    page.on('pageerror', (error) => problems.push(String(error)))
    page.on('console', (message) => /^comity: .*the control/.test(message.text()) && problems.push(message.text()))
    await page.goto(addressFor(name))
    await page.waitForFunction(() => window.forms?.room.ready.then(() => true), null, { timeout: 60_000 })
    hash = new URL(page.url()).hash
    return page
  }
  const pages: [Page, Page] = [await open('Ann'), await open('Ben')]
  async function close(): Promise<void> {
    for (const page of pages) await page.context().close()
    await server.close()
    rmSync(directory, { recursive: true, force: true })
  }
  return { pages, addressFor, close }
}

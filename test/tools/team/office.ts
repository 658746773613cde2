/** A team's app as it runs: its server with a new data folder, and a Chromium with a profile on disk for each person. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { type BrowserContext, chromium, type Page } from '@playwright/test'
import { chromiumArgs } from '../../../scripts/chromium.js'
import { freePort } from '../../../scripts/port.js'
import { npmCommand } from '../../../scripts/processes.js'
import { testChromium } from '../../chromium.js'
import { expect } from '../desk.js'
import { plainEnvironment } from '../project.js'
import { listConnections } from './links.js'
import { answerDialog, setupCodeIn, setupCodes } from './people.js'

export interface Office {
  readonly app: string
  readonly data: string
  readonly url: string
  /** Runs a script of the app, and resolves when it listens. */
  start(script?: 'start' | 'dev', env?: NodeJS.ProcessEnv): Promise<void>
  stop(signal: 'SIGKILL' | 'SIGTERM'): Promise<void>
  /** What the server has printed since its last start. */
  log(): string
  /** Starts this person's browser, with what it has stored before. It confirms each dialog but those of `answer`. */
  open(person: string, url: string, options?: { offline: boolean }): Promise<Page>
  /** Stops all processes of these pages' browsers at once and for good, as closed lids do. */
  freeze(...pages: Page[]): Promise<void>
}

/** Runs `work` for the app in that folder. Rejects if a page had an uncaught error. A failure shows the pages and the log. */
export async function inOffice(app: string, work: (office: Office) => Promise<void>): Promise<void> {
  mkdirSync(join(app, 'data'), { recursive: true })
  const folder = mkdtempSync(join(app, 'data/office-'))
  const [data, port] = [join(folder, 'server'), await freePort()]
  const url = `http://localhost:${port}`
  const browsers = new Map<string, BrowserContext>()
  const frozen = new Map<BrowserContext, number>()
  const errors: Error[] = []
  const warnings: string[] = []
  let server: ChildProcess | null = null
  let log = ''

  const start: Office['start'] = async (script = 'start', more = {}) => {
    const env = { ...plainEnvironment(), PORT: String(port), DATA: data, HOST: '', ORIGIN: '', STUN: '', ...more }
    // The stories start the server a dozen times.
    const cache = { NODE_COMPILE_CACHE: join(app, 'node_modules/.cache/node') }
    const options = { cwd: app, env: { ...cache, ...env }, detached: true }
    log = ''
    server = spawn(...npmCommand(['run', script]), options).on('close', () => (server = null))
    for (const stream of [server.stdout, server.stderr]) stream?.on('data', (chunk) => (log += chunk))
    await expect.poll(() => server === null || log.includes(`Open ${url}`), { intervals: [50] }).toBe(true)
    if (server === null) throw new Error(`the server has ended:\n${log}`)
    setupCodes.set(url, setupCodeIn(log))
  }
  const stop: Office['stop'] = async (signal) => {
    if (!server?.pid) return
    process.kill(-server.pid, signal)
    await once(server, 'close')
  }
  const open: Office['open'] = async (person, address, options) => {
    const launch = { executablePath: testChromium(), args: [...chromiumArgs], baseURL: url, ...options }
    const browser = await chromium.launchPersistentContext(join(folder, person), launch)
    browsers.set(person, browser)
    browser.setDefaultTimeout(120_000)
    await browser.addInitScript(listConnections)
    const page = browser.pages()[0] ?? (await browser.newPage())
    page.on('pageerror', (error) => errors.push(error)).on('dialog', answerDialog)
    page.on('console', (message) => message.type() === 'warning' && warnings.push(`${person} warns: ${message.text()}`))
    await page.goto(address)
    return page
  }
  const freeze: Office['freeze'] = async (...pages) => {
    for (const page of pages) frozen.set(page.context(), await processOf(page))
    for (const id of frozen.values()) process.kill(-id, 'SIGSTOP')
  }

  try {
    await work({ app, data, url, start, stop, open, freeze, log: () => log })
    expect(errors).toEqual([])
  } catch (error) {
    const lines = [(error as Error).stack, ...errors, ...warnings, `The server: ${log}`]
    for (const [person, browser] of browsers) {
      for (const page of frozen.has(browser) ? [] : browser.pages())
        lines.push(`${person}: ${JSON.stringify(await page.innerText('body').catch(String))}`)
    }
    throw new Error(lines.join('\n'))
  } finally {
    // `close()` can reject for a browser that is dying, so a killed one is only waited for.
    for (const [browser, id] of frozen) await Promise.all([browser.waitForEvent('close'), process.kill(-id, 'SIGKILL')])
    for (const browser of browsers.values()) if (!frozen.has(browser)) await browser.close()
    await stop('SIGKILL')
    rmSync(folder, { recursive: true, force: true })
  }
}

/** The id of the first process of a page's browser, which leads the group of the others. */
async function processOf(page: Page): Promise<number> {
  const session = await page.context().browser()?.newBrowserCDPSession()
  const id = (await session?.send('SystemInfo.getProcessInfo'))?.processInfo.find(({ type }) => type === 'browser')?.id
  if (!id) throw new Error('Chromium has not named its process')
  return id
}

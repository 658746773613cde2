/** The demo's server and its pages, as a person gets them. */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import {
  type BrowserContext,
  type BrowserContextOptions,
  test as base,
  expect,
  type Locator,
  type Page,
} from '@playwright/test'
import { freePort } from '../../scripts/port.js'
import { resolveFlag } from '../../scripts/tree.js'

export { expect } from '@playwright/test'

interface Fixtures {
  /** Which page of the demo the test is about. */
  place: 'document' | 'game' | 'board'
  /** That page's address without a fragment. A new browser makes a new room there. */
  demo: string
  /** Opens a page with storage of its own, as in another browser. */
  device: (options?: BrowserContextOptions) => Promise<Page>
  /** Starts a browser with the profile of that name, which stays on disk until the test ends. */
  launch: (profile: string) => Promise<BrowserContext>
}

interface WorkerFixtures {
  /** The address that `npm start` prints. */
  server: string
}

export const test = base.extend<Fixtures, WorkerFixtures>({
  place: ['document', { option: true }],
  demo: async ({ server, place }, use) => {
    // A test before this one may have stopped the signaling server.
    await fetch(new URL('/signaling/start', server), { method: 'POST' })
    await use(server + place)
  },
  device: async ({ browser }, use) => {
    const contexts: BrowserContext[] = []
    await use(async (options) => {
      const context = await browser.newContext({ reducedMotion: 'reduce', ...options })
      contexts.push(context)
      return context.newPage()
    })
    for (const context of contexts) await context.close()
  },
  launch: async ({ playwright, launchOptions }, use) => {
    const folder = await mkdtemp(join(tmpdir(), 'comity-profiles-'))
    const started: BrowserContext[] = []
    await use(async (profile) => {
      const context = await playwright.chromium.launchPersistentContext(join(folder, profile), launchOptions)
      started.push(context)
      return context
    })
    for (const context of started) await context.close()
    await rm(folder, { recursive: true, maxRetries: 3 })
  },
  server: [shareServer, { scope: 'worker' }],
})

// biome-ignore lint/correctness/noEmptyPattern: Playwright reads the fixtures that are needed from the pattern.
async function shareServer({}, use: (url: string) => Promise<void>): Promise<void> {
  const { url, stop } = await startServer()
  await use(url)
  await stop()
}

/** Runs `npm start` on a free port. `stop` resolves when the process has ended, and may be called again. */
export async function startServer(): Promise<{ url: string; stop(): Promise<void> }> {
  const cwd = fileURLToPath(new URL('../..', import.meta.url))
  const port = String(await freePort())
  const env: NodeJS.ProcessEnv = { ...process.env, PORT: port }
  // The demo is served as a person gets it, not as the pages of the other tests are.
  delete env['COMITY_TEST_PORT']
  const server = spawn('node', [resolveFlag, 'demo/server.ts'], {
    cwd,
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const exited = once(server, 'exit')
  const stop = async () => {
    server.kill('SIGTERM')
    await exited
    await rm(join(cwd, 'node_modules/.cache/comity-demo', port), { recursive: true, force: true })
  }
  return { url: await printedUrl(server), stop }
}

async function printedUrl(server: ChildProcess): Promise<string> {
  let text = ''
  for await (const chunk of server.stdout ?? []) {
    text += String(chunk)
    const url = /http:\/\/\S+/.exec(text)?.[0]
    if (url !== undefined) return url
  }
  throw new Error(`the demo's server printed no address: ${text}`)
}

export async function enter(page: Page, demo: string): Promise<Page> {
  await page.goto(demo)
  await expect(page.getByTestId('status')).toHaveText('ready', { timeout: 60_000 })
  return page
}

export const phone = { viewport: { width: 390, height: 664 }, hasTouch: true } as const

/** The name that the page has drawn for its person. */
export const nameOf = (page: Page): Promise<string> => page.getByTestId('me').innerText()

/** The status line of the bar. */
export const summaryOf = (page: Page): Locator => page.locator('[data-comity-bar] [part=status]')

/** An init script. As between two strict NATs, no WebRTC connection of the page comes up. */
export function wallIn(): void {
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor() {
      super({ iceTransportPolicy: 'relay' })
    }
  }
}

/** Presses "Stop" or "Start" in the panel. */
export async function setServer(page: Page, state: 'stopped' | 'running'): Promise<void> {
  await page.getByTestId(state === 'stopped' ? 'stop-signaling' : 'start-signaling').click()
  await expect(page.getByTestId('signaling-state')).toHaveText(state)
}

/** The page does not scroll sideways on a phone, and a finger can hit each control. */
export async function expectFitsPhone(page: Page): Promise<void> {
  expect(await smallTargets(page)).toEqual([])
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(phone.viewport.width)
}

/** Each page picks a field in each of these turns of the game. */
export async function play(pages: readonly Page[], turns: readonly number[]): Promise<void> {
  // The network lab calls this too, without the time-out of playwright.config.ts.
  const soon = expect.configure({ timeout: 30_000 })
  for (const page of pages) await soon(page.getByTestId('player')).toHaveCount(pages.length)
  for (const turn of turns) {
    for (const [i, page] of pages.entries()) await page.getByTestId(`field-${24 * i}`).click()
    for (const page of pages) await soon(page.getByTestId('turn')).toHaveText(`Turn ${turn + 1} of 12`)
  }
}

/** What a finger has to hit and is less than 44 px high or wide. */
function smallTargets(page: Page): Promise<string[]> {
  return page
    .locator('main :is(button, .button, summary, label, input:not([type=checkbox]), textarea), nav a')
    .evaluateAll((elements) =>
      elements
        .filter((element) => element.checkVisibility({ visibilityProperty: true }))
        .filter((element) => Math.min(element.clientWidth, element.clientHeight) + 2 < 44)
        .map((element) => element.outerHTML),
    )
}

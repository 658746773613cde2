/** A home: a Chromium behind a router. */
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Browser, chromium, type Page } from '@playwright/test'
import type { Page as FirefoxPage } from 'puppeteer-core'
import { chromiumArgs, ensureChromium } from '../../../scripts/chromium.js'
import { openFirefox } from './firefox.js'
import type { Entered, EnterOptions, Seen } from './page.js'
import { createRouter, type Line, type RouterOptions } from './router.js'
import type { Namespace, Sandbox } from './sandbox.js'
import { origin, serverAddress } from './server.js'

export interface HomePage extends Page {
  readonly label: string
  /** Joins a room in the lab's own page, and waits at most `limitMs` (default 30 s). */
  enter(room: string, options?: EnterOptions, limitMs?: number): Promise<Entered>
  /** What the page has noted and printed. */
  seen(): Promise<Seen[]>
}

export interface Home {
  readonly namespace: Namespace
  /** Changes the given settings of the line. */
  line(changes: Line): void
  /** Changes the given settings of the router. */
  firewall(changes: RouterOptions): void
  unplug(): void
  plug(): void
  /** Gives the router another public address, which the browser cannot see. */
  renumber(): void
  /** Changes networks, as from Wi-Fi to mobile. `changes`: how the second line differs. Returns `Date.now()` of the moment when the first was gone. */
  move(gapMs?: number, changes?: Line): Promise<number>
  /** Opens a page with storage of its own, so a browser of its own to a room. Default: the lab's page. */
  page(path?: string): Promise<HomePage>
  /** Starts a Firefox beside the Chromium, with the lab's page. */
  firefox(): Promise<FirefoxPage>
}

export interface Surroundings {
  readonly sandbox: Sandbox
  readonly internet: Namespace
  readonly keyHash: string
}

export async function createHome(around: Surroundings, name: string, options: RouterOptions = {}): Promise<Home> {
  const namespace = around.sandbox.namespace(name)
  const newRouter = () => createRouter(around.sandbox, around.internet, namespace)
  const line: Line = {}
  const firewall = { ...options }
  let router = await newRouter()
  router.firewall(firewall)
  router.plug()
  const browser = await launch(around, namespace)
  return {
    namespace,
    line: (changes) => router.line(Object.assign(line, changes)),
    firewall: (changes) => router.firewall(Object.assign(firewall, changes)),
    unplug: () => router.unplug(),
    plug: () => router.plug(),
    renumber: () => router.renumber(),
    async move(gapMs = 0, changes = {}) {
      const next = await newRouter()
      next.firewall(firewall)
      next.line(Object.assign(line, changes))
      router.unplug()
      const at = Date.now()
      router = next
      await sleep(gapMs)
      router.plug()
      return at
    },
    page: (path = '/lab/') => open(browser, name, path),
    firefox: () => openFirefox(around.sandbox, namespace),
  }
}

function launch({ sandbox, keyHash }: Surroundings, { name }: Namespace): Promise<Browser> {
  const script = `#!/bin/sh\nexec ip netns exec ${name} "$CHROMIUM_PATH" "$@"\n`
  return chromium.launch({
    executablePath: sandbox.write(`${name}.sh`, script, 0o700),
    env: { ...process.env, TMPDIR: sandbox.folder, CHROMIUM_PATH: ensureChromium().path },
    args: [
      ...chromiumArgs,
      '--no-proxy-server',
      '--use-fake-device-for-media-stream',
      `--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE ${serverAddress}, EXCLUDE *.local`,
      `--ignore-certificate-errors-spki-list=${keyHash}`,
    ],
  })
}

async function open(browser: Browser, label: string, path: string): Promise<HomePage> {
  const page = await browser.newPage()
  const printed: Seen[] = []
  page.on('console', (message) => printed.push({ at: Date.now(), kind: 'console', text: message.text() }))
  page.on('pageerror', (error) => printed.push({ at: Date.now(), kind: 'uncaught', text: String(error) }))
  await page.goto(origin + path, { timeout: 0 })
  return Object.assign(page, {
    label,
    enter: (room: string, options: EnterOptions = {}, limitMs = 30_000) =>
      page.evaluate<Entered>(`lab.enter(...${JSON.stringify([room, options, limitMs])})`),
    seen: async () => [...(await page.evaluate(() => globalThis.lab?.seen ?? [])), ...printed],
  })
}

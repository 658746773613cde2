/** The devices that play examples/cards: each is a Chromium of its own, with its profile on disk. */
import { mkdtempSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { type BrowserContext, chromium, expect as eager, type Locator, type Page } from '@playwright/test'
import { onTestFailed, onTestFinished } from 'vitest'
import { chromiumArgs } from '../../scripts/chromium.js'
import { type Stoppable, stoppable } from '../browser/stoppable.js'
import { testChromium } from '../chromium.js'

/** Bound for one step, ms: several times the longest wait on a busy machine. */
const timeout = 60_000
export const expect = eager.configure({ timeout })

const screens = {
  laptop: { viewport: { width: 1280, height: 720 } },
  phone: { viewport: { width: 390, height: 664 }, isMobile: true, hasTouch: true },
}

/** Logs each change of the page's banner, headline and last move. */
const logSights = `{
  let last = ''
  const text = (selector) => document.querySelector(selector)?.textContent ?? ''
  new MutationObserver(() => {
    const sight = [text('[role=status]'), text('h1'), text('.felt header p')].join(' | ')
    if (last !== (last = sight)) console.debug('shows: ' + sight)
  }).observe(document, { subtree: true, childList: true, characterData: true })
}`

/** Logs each request for a wake lock, with the browser's answer. */
const logWakeLocks = `if (navigator.wakeLock) {
  const request = navigator.wakeLock.request.bind(navigator.wakeLock)
  navigator.wakeLock.request = (type) => {
    const answer = request(type)
    answer.then(() => 'granted', String).then((text) => console.debug('wake lock: ' + text))
    return answer
  }
}`

/** The page takes the time itself, since Playwright looks only now and then. React renders a click in a microtask. */
const timedMove = (mayPlay: boolean): string => `(async () => {
  const place = document.querySelector('.place')
  const changeOf = (attribute) => new Promise((resolve, reject) => {
    new MutationObserver(resolve).observe(place, { attributeFilter: [attribute] })
    setTimeout(reject, ${timeout}, new Error('the place stays ' + attribute))
  })
  let begunAt
  async function tap(first, second = first) {
    if (place.disabled) await changeOf('disabled')
    begunAt = performance.now()
    await (place.querySelector(first) ?? place.querySelector(second)).click()
  }
  await tap('${mayPlay ? '.hand' : '.moves'} :enabled', '.moves :enabled')
  if (place.querySelector('.suits')) await tap('.suits button')
  if (place.ariaBusy !== 'true') throw new Error('the tap has made no move')
  await changeOf('aria-busy')
  const refusal = place.querySelector('output').textContent
  if (refusal) throw new Error(refusal)
  return performance.now() - begunAt
})()`

export class Device {
  readonly name: string
  page!: Page
  processes!: Stoppable
  /** The lines of its console. */
  readonly logged: string[] = []
  /** Set once a member has gone on without another, whose history then ends. */
  mayReset = false
  #context!: BrowserContext
  readonly #errors: Error[] = []
  readonly #profile = mkdtempSync(join(tmpdir(), 'comity-cards-'))
  readonly #screen: keyof typeof screens

  /** The device ends with its test, which fails if a page has thrown or a room was reset. */
  constructor(name: string, screen: keyof typeof screens) {
    this.name = name
    this.#screen = screen
    onTestFailed(() => console.log(`${name}:\n${this.logged.slice(-20).join('\n')}`))
    onTestFinished(async () => {
      await this.processes?.kill()
      rmSync(this.#profile, { recursive: true, force: true, maxRetries: 5 })
      expect([
        ...this.#errors,
        ...this.logged.filter((line) => !this.mayReset && line.includes('room: reset')),
      ]).toEqual([])
    })
  }

  /** Starts the browser. Its first tab stays empty, so that the browser outlives the game's tab. */
  async start(): Promise<this> {
    const options = { executablePath: testChromium(), args: [...chromiumArgs], ignoreHTTPSErrors: true }
    const context = await chromium.launchPersistentContext(this.#profile, { ...options, ...screens[this.#screen] })
    this.#context = context
    this.processes = await stoppable(context)
    context.setDefaultTimeout(timeout)
    context.on('weberror', (thrown) => this.#errors.push(thrown.error()))
    context.on('console', (line) => this.logged.push(`${new Date(line.timestamp()).toISOString()} ${line.text()}`))
    context.on('dialog', (dialog) => dialog.accept())
    await context.addInitScript(logSights)
    await context.addInitScript(logWakeLocks)
    return this
  }

  /** Opens the link in a new tab, which replaces the last one. */
  async open(link: string): Promise<void> {
    await this.closeTab()
    this.page = await this.#context.newPage()
    await this.page.goto(link)
  }

  /** Closes the tab as a person does. A plain `close()` fires no `pagehide`, which is a crash. */
  async closeTab(): Promise<void> {
    if (!this.page || this.page.isClosed()) return
    await Promise.all([this.page.waitForEvent('close'), this.page.close({ runBeforeUnload: true })])
  }

  get banner(): Locator {
    return this.page.locator('#app > [role=status]')
  }

  get headline(): Locator {
    return this.page.locator('h1')
  }

  press(name: string): Promise<void> {
    return this.page.getByRole('button', { name, exact: true }).click()
  }

  link(label: 'Scan to play' | 'Scan to watch'): Promise<string> {
    return this.page.getByLabel(label).inputValue()
  }

  /** The link for a second member, from the bar. */
  async tableLink(): Promise<string> {
    await this.press('Second table')
    const link = await this.page.getByLabel('Link of the table').inputValue()
    await this.shoot('second-table')
    await this.page.keyboard.press('Escape')
    return link
  }

  async sit(name: string = this.name): Promise<void> {
    await this.page.getByLabel('Your name').fill(name)
    await this.press('Take a seat')
  }

  async hand(): Promise<(string | null)[]> {
    await this.page.locator('.hand').waitFor()
    return this.page.locator('.hand .card').evaluateAll((cards) => cards.map((card) => card.ariaLabel))
  }

  /** Draws or passes, or with `play` plays a card if one fits. Resolves with the ms until the page shows the result. */
  async move(how?: 'play'): Promise<number> {
    await expect(this.headline).toHaveText('Your turn')
    return this.page.evaluate<number>(timedMove(how === 'play'))
  }

  /** Saves a screenshot if COMITY_SHOTS names a folder. */
  async shoot(name: string): Promise<void> {
    const folder = process.env['COMITY_SHOTS']
    if (!folder) return
    const path = join(folder, `cards-${this.#screen}-${name}.png`)
    await this.page.screenshot({ path, fullPage: true, animations: 'disabled' })
  }
}

/** Resolves with the first of these players whose page says that it has the turn or has won. */
export async function inTurn(players: readonly Device[]): Promise<Device> {
  let found: Device | undefined
  const look = async (): Promise<string | undefined> => {
    const headlines = await Promise.all(players.map(({ headline }) => headline.textContent()))
    found = players[headlines.findIndex((text) => text?.startsWith('You'))]
    return found?.name
  }
  await expect.poll(look, { intervals: [20] }).toBeDefined()
  return found as Device
}

/** Resolves with the winner. */
export async function playToEnd(players: readonly Device[]): Promise<Device> {
  for (;;) {
    const player = await inTurn(players)
    if ((await player.headline.textContent()) === 'You win!') return player
    await player.move('play')
  }
}

/** Prints a wait that was measured in ms. */
export function printWait(event: string, ms: number): void {
  process.stdout.write(`wait: ${event}: ${(ms / 1_000).toFixed(2)} s (load ${loadavg()[0]?.toFixed(1)})\n`)
}

/** Prints how long these steps take. */
export async function timed(event: string, steps: () => Promise<unknown>): Promise<void> {
  const begunAt = performance.now()
  await steps()
  printWait(event, performance.now() - begunAt)
}

/** The devices of a party that plays examples/quiz: each is a Chromium of its own, with its profile on disk. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { chromium, expect as eager, type Locator, type Page } from '@playwright/test'
import { onTestFailed, onTestFinished } from 'vitest'
import { questions } from '../../examples/quiz/src/questions.js'
import { chromiumArgs } from '../../scripts/chromium.js'
import { type Stoppable, stoppable } from '../browser/stoppable.js'
import { testChromium } from '../chromium.js'

/** Bound for one step, ms: several times the longest wait on a busy machine. */
const timeout = 60_000
export const expect = eager.configure({ timeout })

/** With COMITY_TRACE set, each test prints what its pages have shown, with their debug logs. */
export const isTracing = Boolean(process.env['COMITY_TRACE'])

const laptop = { viewport: { width: 1280, height: 720 } }
const phone = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true }

/** What a page has shown from a moment on, which is in ms of `Date.now()`. */
interface Sight {
  readonly at: number
  readonly step: string
  readonly verdict: string
  readonly banner: string
  readonly isSolved: boolean
}

/** Reports each change of what the page shows. The page notes the time, since Playwright looks only now and then. */
const reportSights = `{
  let last = ''
  const text = (selector) => document.querySelector(selector)?.textContent ?? ''
  new MutationObserver(() => {
    const sight = {
      step: text('.step span'),
      verdict: text('output'),
      banner: text('.banner'),
      isSolved: document.querySelector('.right') !== null,
    }
    if (last !== (last = JSON.stringify(sight))) saw({ at: Date.now(), ...sight })
  }).observe(document, { subtree: true, childList: true, characterData: true, attributeFilter: ['class'] })
}`

const stepOf = (question: number): string => `Question ${question + 1} of ${questions.length}`

export class Device {
  readonly name: string
  readonly sights: Sight[] = []
  /** The lines of its console. */
  readonly logged: { readonly at: number; readonly text: string }[] = []
  readonly errors: Error[] = []
  page!: Page
  #processes: Stoppable | undefined
  readonly #profile = mkdtempSync(join(tmpdir(), 'comity-quiz-'))
  readonly #kind: object

  constructor(name: string, kind: 'laptop' | 'phone') {
    this.name = name
    this.#kind = { laptop, phone }[kind]
  }

  /** Starts the browser with an empty page. */
  async start(): Promise<void> {
    const options = { executablePath: testChromium(), args: [...chromiumArgs], ignoreHTTPSErrors: true }
    const context = await chromium.launchPersistentContext(this.#profile, { ...options, ...this.#kind })
    this.#processes = await stoppable(context)
    context.setDefaultTimeout(timeout)
    context.on('weberror', (thrown) => this.errors.push(thrown.error()))
    context.on('console', (line) => this.logged.push({ at: Math.round(line.timestamp()), text: line.text() }))
    await context.exposeFunction('saw', (sight: Sight) => this.sights.push(sight))
    await context.addInitScript(reportSights)
    this.page = context.pages()[0] ?? (await context.newPage())
  }

  button(name: string): Locator {
    return this.page.getByRole('button', { name, exact: true })
  }

  /** A real click waits for frames, which five browsers on two cores draw late. */
  async press(name: string): Promise<void> {
    await expect.poll(() => this.button(name).isEnabled(), { intervals: [50] }).toBe(true)
    await this.button(name).dispatchEvent('click')
  }

  async giveName(name: string = this.name): Promise<void> {
    await this.page.getByLabel('Your name').fill(name)
    await this.button('Join').click()
  }

  async enter(): Promise<void> {
    await this.button('Play on this device').click()
    await expect(this.page.locator('.scores [aria-current=true]')).toContainText(this.name)
  }

  /** Chooses the right answer. Resolves with the time at which the page shows it as confirmed. */
  async answer(question: number): Promise<number> {
    const { choices, right } = questions[question] as (typeof questions)[number]
    await this.shows(question)
    await this.press(choices[right] as string)
    const { at } = await this.sees(({ step, verdict }) => step === stepOf(question) && /\d+ points/.test(verdict))
    return at
  }

  /** Resolves with the first time from `since` on at which the page has shown that question, or its solution. */
  async shows(question: number, what: 'question' | 'solution' = 'question', since = 0): Promise<number> {
    const fits = ({ at, step, isSolved }: Sight) =>
      at >= since && step === stepOf(question) && (isSolved || what === 'question')
    return (await this.sees(fits)).at
  }

  async sees(fits: (sight: Sight) => boolean): Promise<Sight> {
    const message = `${this.name} sees ${fits}`
    await expect.poll(() => this.sights.some(fits), { message, intervals: [50] }).toBe(true)
    return this.sights.find(fits) as Sight
  }

  async kill(): Promise<void> {
    await this.#processes?.kill()
  }

  /** Saves a screenshot if COMITY_SHOTS names a folder. */
  async shoot(name: string): Promise<void> {
    const folder = process.env['COMITY_SHOTS']
    const kind = this.#kind === laptop ? 'laptop' : 'phone'
    if (folder) await this.page.screenshot({ path: join(folder, `quiz-${kind}-${name}.png`) })
  }

  async remove(): Promise<void> {
    await this.kill()
    rmSync(this.#profile, { recursive: true, force: true, maxRetries: 5 })
  }
}

/** The devices of one test. They end with it, and it fails if a page has thrown or was told `unreachable`. */
export class Party {
  readonly devices: Device[] = []
  /** The index of the present question. */
  question = -1

  constructor() {
    const begunAt = Date.now()
    const printStory = (): void => {
      const all = this.devices.flatMap(({ name, sights, logged }) =>
        [...sights, ...logged].map((sight) => ({ name, ...sight })),
      )
      const lines = all
        .sort((a, b) => a.at - b.at)
        .map(({ at, ...rest }) => [at - begunAt, ...Object.values(rest)].join(' | '))
      console.log(`What the pages have shown:\n${lines.join('\n')}`)
    }
    if (isTracing) onTestFinished(printStory)
    else onTestFailed(printStory)
    onTestFinished(async () => {
      await Promise.all(this.devices.map((device) => device.remove()))
      expect(this.devices.flatMap(({ errors }) => errors)).toEqual([])
      // Each link between these browsers can come up.
      expect(this.devices.flatMap(({ logged }) => logged.map(({ text }) => text))).not.toContain('waits: unreachable')
    })
  }

  /** Starts a browser. The first one is the laptop. */
  async add(name: string): Promise<Device> {
    const device = new Device(name, this.devices.length === 0 ? 'laptop' : 'phone')
    this.devices.push(device)
    await device.start()
    return device
  }

  /** The first of these devices asks the next question. Resolves when all of them show it, and take a tap. */
  async ask(devices: readonly Device[]): Promise<void> {
    await devices[0]?.press(this.question < 0 ? 'Start the quiz' : 'Next question')
    this.question += 1
    await Promise.all(devices.map((device) => device.shows(this.question)))
    await Promise.all(devices.map(({ page }) => page.locator('fieldset.page:enabled').waitFor()))
  }

  /** These devices answer at once. Resolves with the times at which the last one sees its confirmation, and the solution. */
  async answer(devices: readonly Device[]): Promise<{ confirmed: number; solution: number }> {
    const confirmed = Math.max(...(await Promise.all(devices.map((device) => device.answer(this.question)))))
    return { confirmed, solution: await this.allShow(devices, 'solution') }
  }

  /** Resolves with the time at which the last of these devices shows the present question, or its solution. */
  async allShow(devices: readonly Device[], what: 'question' | 'solution', since = 0): Promise<number> {
    return Math.max(...(await Promise.all(devices.map((device) => device.shows(this.question, what, since)))))
  }
}

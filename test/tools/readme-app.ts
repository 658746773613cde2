/** README's lines for an existing app, and three people who use that app at each of its servers. Not on Windows. */
import { stripVTControlCharacters } from 'node:util'
import { type Browser, type ElementHandle, launch, type Page } from 'puppeteer-core'
import { chromiumArgs } from '../../scripts/chromium.js'
import { findFirefox } from '../../scripts/firefox.js'
import { freePort } from '../../scripts/port.js'
import type { Room } from '../../src/index.js'
import { launchFirefox } from '../browser/firefox.js'
import { testChromium } from '../chromium.js'
import { blockOf } from '../recipes/blocks.js'
import { expect } from './desk.js'
import type { Project } from './project.js'

export type Engine = 'Chromium' | 'Firefox'

/** The text of `vite.config.ts`. */
export const readmeConfig = (): string => blockOf('README.md', "from 'comity/vite'").text

/** The first lines of `main.ts`. A last line hands their room to the test. */
export const readmeLines = (): string =>
  `${blockOf('README.md', "openRoom('reports', { askName: true })").text}Object.assign(window, { readmeRoom: room })\n`

/** Writes the files of an app that has no packages yet. `more` follows README's lines in `main`. */
export function writeApp(app: Project, main = 'src/main.ts', more = ''): void {
  app.write('package.json', JSON.stringify({ type: 'module', scripts: { build: 'vite build' } }))
  app.write('index.html', `<!doctype html><body><div id="app"></div><script type="module" src="/${main}"></script>`)
  app.write('vite.config.ts', readmeConfig())
  app.write(main, readmeLines() + more)
}

/** Chromium, and Firefox if the machine has it. */
export const engines: readonly Engine[] = findFirefox() ? ['Chromium', 'Firefox'] : ['Chromium']

/** Shares a room in `vite dev`, in `vite preview`, and at the command that `npm run build` prints. */
export async function shareAtEachServer(app: Project, engine: Engine): Promise<void> {
  const browser = await (engine === 'Firefox'
    ? launchFirefox(findFirefox()?.path ?? '')
    : launch({ executablePath: testChromium(), args: [...chromiumArgs] }))
  try {
    // With `--force`, Vite prepares its dependencies as at a first start.
    await shareRoom(browser, await startVite(app, 'dev', '--force'))
    const { status, text } = await app.try('npm', 'run', 'build')
    expect(status, text).toBe(0)
    await shareRoom(browser, await startVite(app, 'preview'))
    const command = stripVTControlCharacters(text).match(/^ +(npx .*)$/m)?.[1]
    expect(command, text).toBeDefined()
    const port = await freePort()
    const line = `HOST=127.0.0.1 PORT=${port} ${command}`
    await shareRoom(browser, await app.start('sh', ['-c', line], `http://127.0.0.1:${port}/`))
  } finally {
    await browser.close()
    // Vite refuses a second development server for one project.
    await app.stopServers()
  }
}

async function startVite(app: Project, ...args: readonly string[]): Promise<string> {
  const port = await freePort()
  const where = ['--host', '127.0.0.1', '--port', String(port), '--strictPort']
  return app.start(app.own('vite'), [...args, ...where], `http://127.0.0.1:${port}/`)
}

/** Ann invites Ben, and each sees the other's write. After both have left, Cy gets the work from the mailbox. */
async function shareRoom(browser: Browser, url: string): Promise<void> {
  const ann = await Person.open(browser, url, 'Ann')
  await ann.write('Trip')
  const link = await ann.invite()
  const ben = await Person.open(browser, link, 'Ben')
  await ben.reads('Trip')
  await ben.write('Trip to Porto')
  await ann.reads('Trip to Porto')
  await ann.leave()
  await ben.leave()
  const cy = await Person.open(browser, link, 'Cy')
  await cy.reads('Trip to Porto')
  await cy.leave()
}

/** The page's window, once README's lines have run. */
type Opened = Window & { readmeRoom?: Room }

/** A person with a browser of her own: its storage and its locks are apart from those of the others. */
class Person {
  readonly #page: Page
  readonly #errors: unknown[] = []

  private constructor(page: Page) {
    this.#page = page
    page.on('pageerror', (error) => this.#errors.push(error))
    page.setDefaultTimeout(60_000)
  }

  static async open(browser: Browser, url: string, name: string): Promise<Person> {
    const page = await (await browser.createBrowserContext()).newPage()
    const person = new Person(page)
    await page.goto(url)
    await (await person.#find('input[autocomplete=nickname]'))?.type(`${name}\n`)
    await page.waitForFunction(() => 'readmeRoom' in window)
    return person
  }

  /** With `visible`, Puppeteer looks at each frame. Otherwise it waits for a change outside the bar's shadow root. */
  #find(selector: string): Promise<ElementHandle | null> {
    return this.#page.waitForSelector(`[data-comity-bar] >>> ${selector}`, { visible: true })
  }

  async invite(): Promise<string> {
    await (await this.#find('button::-p-text(Invite)'))?.click()
    const field = await this.#find('input[readonly]')
    return (await field?.evaluate((input) => (input as HTMLInputElement).value)) ?? ''
  }

  async write(title: string): Promise<void> {
    await this.#page.evaluate(
      async (title) => void (await (window as Opened).readmeRoom?.variable('title').set(title)),
      title,
    )
  }

  async reads(title: string): Promise<void> {
    await expect
      .poll(() => this.#page.evaluate(() => (window as Opened).readmeRoom?.variable('title').current))
      .toBe(title)
  }

  /** Closes the browser once the bar says "Saved". The page must not have reloaded, nor fetched a built script twice. */
  async leave(): Promise<void> {
    const status = () => this.#page.$eval('[data-comity-bar] >>> [role=status]', ({ textContent }) => textContent)
    await expect.poll(status).toBe('Saved')
    const fetched = await this.#page.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => name))
    const scripts = fetched.filter((name) => /\/assets\/.*\.js$/.test(name))
    expect(scripts).toEqual([...new Set(scripts)])
    const load = await this.#page.evaluate(() => performance.getEntriesByType('navigation')[0]?.toJSON().type)
    expect({ load, errors: this.#errors }).toEqual({ load: 'navigate', errors: [] })
    await this.#page.browserContext().close()
  }
}

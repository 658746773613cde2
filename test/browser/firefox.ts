/** A Firefox beside Playwright's Chromium: Playwright drives only a Firefox of its own making, WebDriver BiDi drives Debian's. */
import { type Browser, launch, type Page } from 'puppeteer-core'
import { firefoxPreferences } from '../../scripts/firefox.js'
import { Diary } from './diaries.js'
import { KitTab } from './kit-tab.js'

export class FirefoxTab extends KitTab {
  readonly #page: Page

  private constructor(page: Page) {
    super()
    this.#page = page
    const diary = new Diary()
    page.on('console', (message) => diary.hear(message.text()))
    page.on('close', () => diary.end('closed'))
  }

  static async open(browser: Browser, url: string): Promise<FirefoxTab> {
    const page = await browser.newPage()
    await page.goto(url)
    await page.waitForFunction(() => 'kit' in window)
    return new FirefoxTab(page)
  }

  override evaluate<A extends unknown[], T>(run: (...args: A) => T, ...args: A): Promise<Awaited<T>> {
    return this.#page.evaluate(run as (...args: unknown[]) => unknown, ...args) as Promise<Awaited<T>>
  }

  override async close(): Promise<void> {
    if (!this.#page.isClosed()) await this.#page.close({ runBeforeUnload: true })
  }
}

export function launchFirefox(executablePath: string, preferences: Record<string, unknown> = {}): Promise<Browser> {
  return launch({
    browser: 'firefox',
    executablePath,
    headless: true,
    extraPrefsFirefox: { ...firefoxPreferences, ...preferences },
  })
}

/** People with a Chromium each, for the stories and the bench. */
import { type Browser, chromium, type Page } from '@playwright/test'
import { chromiumArgs } from '../../scripts/chromium.js'
import type { Room } from '../../src/index.js'
import { testChromium } from '../chromium.js'
import { enterAs } from '../package/bar.js'
import { expect } from '../tools/desk.js'

/** The page's own, which the test's copy of the app makes global. */
declare const room: Room

export type LinkKind = 'webrtc' | 'server-relay'

export class People {
  readonly #browsers: Browser[] = []
  readonly #errors: Error[] = []

  /** Opens the address in a new browser. With `server-relay`, its WebRTC finds no path. */
  async open(url: string, link: LinkKind = 'webrtc'): Promise<Page> {
    const browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
    this.#browsers.push(browser)
    const page = (await browser.newPage()).on('pageerror', (error) => this.#errors.push(error))
    page.setDefaultTimeout(120_000)
    if (link === 'server-relay') {
      await page.addInitScript(`window.RTCPeerConnection = class extends RTCPeerConnection {
        constructor() { super({ iceTransportPolicy: 'relay' }) }
      }`)
    }
    await page.goto(url)
    return page
  }

  /** The first person makes a room in the starter, and invites the second. */
  async meet(url: string, link: LinkKind = 'webrtc'): Promise<[Page, Page]> {
    const ada = await this.open(url, link)
    await enterAs(ada, 'Ada')
    const ben = await this.open(ada.url(), link)
    await enterAs(ben, 'Ben')
    await sees(ben, '2 here')
    await expect.poll(() => ben.evaluate(() => room.members.current.flatMap(({ link }) => link ?? []))).toEqual([link])
    return [ada, ben]
  }

  /** Closes all browsers. Rejects if a page had an uncaught error. */
  async quit(): Promise<void> {
    for (const browser of this.#browsers.splice(0)) await browser.close()
    expect(this.#errors.splice(0)).toEqual([])
  }
}

export function sees(page: Page, text: string | RegExp): Promise<void> {
  return expect(page.locator('body')).toContainText(text)
}

export function press(page: Page, name: string): Promise<void> {
  return page.getByRole('button', { name }).click()
}

/** Closes the tab once the mailbox has its work. */
export async function leave(page: Page): Promise<void> {
  await page.waitForFunction(() => room.unsaved.current === 0)
  await Promise.all([page.waitForEvent('close'), page.close({ runBeforeUnload: true })])
}

/** Two pages of the starter share the note, and take turns at the microphone. */
export async function work(ada: Page, ben: Page): Promise<void> {
  await ada.getByLabel('Note').fill('Ship it')
  await sees(ben, 'Ship it')
  await press(ada, 'Speak')
  await sees(ben, 'Ada speaks')
  await press(ben, 'Speak')
  await sees(ada, 'You speak, 1 waiting')
  await press(ada, 'Done')
  await sees(ben, 'You speak')
}

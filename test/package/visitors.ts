/** People who use a starter's app, each with a Chromium and a profile of their own. Not on Windows. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { type BrowserContext, chromium, type Page } from '@playwright/test'
import { onTestFinished } from 'vitest'
import { chromiumArgs } from '../../scripts/chromium.js'
import { stoppable } from '../browser/stoppable.js'
import { testChromium } from '../chromium.js'
import { expect } from '../tools/desk.js'

export class Visitor {
  /** The page of the present visit. */
  page!: Page
  readonly #profile: string
  readonly #program: string
  #browser: BrowserContext | null = null
  readonly #errors: Error[] = []

  /** The profile is a new folder in `parent`. The test fails at its end if a page had an uncaught error. */
  constructor(parent: string, program: string = testChromium()) {
    this.#program = program
    this.#profile = mkdtempSync(join(parent, 'profile-'))
    onTestFinished(async () => {
      await this.quit()
      expect(this.#errors).toEqual([])
    })
  }

  async open(url: string): Promise<void> {
    const options = { executablePath: this.#program, args: [...chromiumArgs] }
    this.#browser ??= await chromium.launchPersistentContext(this.#profile, options)
    this.page = (await this.#browser.newPage()).on('pageerror', (error) => this.#errors.push(error))
    this.page.setDefaultTimeout(120_000)
    await this.page.goto(url)
  }

  /** Closes the tab once all is saved. */
  async close(): Promise<void> {
    await expect(this.page.getByText('Saving…')).toBeHidden()
    await Promise.all([this.page.waitForEvent('close'), this.page.close({ runBeforeUnload: true })])
  }

  async quit(): Promise<void> {
    await this.#browser?.close()
    this.#browser = null
  }

  /** SIGKILL for the whole browser. Its profile can be opened again. */
  async kill(): Promise<void> {
    await (await stoppable(this.page.context())).kill()
    this.#browser = null
  }

  /** From now until the browser ends, its requests to a mailbox fail. Signaling goes on. */
  async cutMailbox(): Promise<void> {
    await this.page.context().route(/comity-mailbox/, (route) => route.abort())
  }

  press(name: string): Promise<void> {
    return this.page.getByRole('button', { name }).click()
  }

  sees(text: string): Promise<void> {
    return expect(this.page.locator('body')).toContainText(text)
  }
}

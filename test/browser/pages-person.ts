/** A person at one tab of an app whose forms post. */
import process from 'node:process'
import { type BrowserContext, type Locator, type Page, expect as quickly } from '@playwright/test'
import type { App, Contact, Customer, Field } from './pages-app.js'
import type { TunnelLine } from './tunnel.js'

/**
 * A step may wait this long, ms: for a lease, and for the new start of a room that has lost a page, on a busy machine.
 * With a lower `COMITY_STEP_MS`, a story fails sooner.
 */
export const timeout = Number(process.env['COMITY_STEP_MS']) || 90_000
export const expect = quickly.configure({ timeout })

export class Person {
  readonly account: string
  readonly page: Page
  readonly line: TunnelLine
  readonly #app: App

  private constructor(app: App, account: string, page: Page, line: TunnelLine) {
    this.#app = app
    this.account = account
    this.page = page
    this.line = line
  }

  static async inNewTab(app: App, account: string, browser: BrowserContext, line: TunnelLine): Promise<Person> {
    const page = await browser.newPage()
    page.on('dialog', (dialog) => dialog.accept())
    await line.attach(page)
    return new Person(app, account, page, line)
  }

  /** The same person in another tab of her browser. */
  newTab(): Promise<Person> {
    return Person.inNewTab(this.#app, this.account, this.browser, this.line)
  }

  get browser(): BrowserContext {
    return this.page.context()
  }

  get banner(): Locator {
    return this.page.locator('[data-comity-banner]')
  }

  get bar(): Locator {
    return this.page.locator('[data-comity-bar]')
  }

  get question(): Locator {
    return this.banner.locator('[part=question]')
  }

  get success(): Locator {
    return this.page.locator(this.#app.success)
  }

  get nameError(): Locator {
    return this.#app.nameError(this.page)
  }

  get loginForm(): Locator {
    return this.page.locator('form:has([name=username])')
  }

  get rows(): Locator {
    return this.page.locator(this.#app.rows).filter({ visible: true })
  }

  field(field: Field): Locator {
    return this.page.locator(`[name="${this.#app.nameOf(field)}"]:not([type=hidden])`)
  }

  /** The editor's mark in the list. */
  mark(id: number): Locator {
    return this.page.locator(`[data-comity-who="${this.#app.formPath(id)}"]`)
  }

  /** "Save and continue" also finds Django's longer label. */
  button(name: string): Locator {
    return this.page.getByRole('button', { name, exact: name !== 'Save and continue' })
  }

  press(name: string): Promise<void> {
    return this.button(name).click()
  }

  /** Waits until the banner has that text. */
  reads(text: string | RegExp): Promise<void> {
    return expect(this.banner.getByText(text).first()).toBeVisible()
  }

  /** Loads a page, and logs in on the way if the app asks for that. */
  async visit(path: string): Promise<void> {
    await this.page.goto(this.line.url + path)
    if (await this.loginForm.isVisible()) await this.logIn()
  }

  async logIn(): Promise<void> {
    for (const label of ['Username', 'Password']) await this.loginForm.getByLabel(label).first().fill(this.account)
    await this.press('Log in')
    await this.page.waitForURL(({ pathname }) => !pathname.includes('/login'))
  }

  async open(id: number): Promise<void> {
    await this.visit(this.#app.formPath(id))
    await this.hasBanner()
  }

  openList(): Promise<void> {
    return this.visit(this.#app.listPath)
  }

  /** Waits until Comity has taken up the form. */
  async hasBanner(): Promise<void> {
    await expect(this.banner).toHaveCount(1)
    await expect(this.banner.getByText('Loading…')).toBeHidden()
  }

  /** Presses the button, and waits for the next page with the app's own message. */
  async save(button = 'Save'): Promise<void> {
    await Promise.all([this.page.waitForEvent('load'), this.press(button)])
    await expect(this.success).toBeVisible()
  }

  /** The texts of the drafts in her browser. */
  drafts(): Promise<string[]> {
    return this.page.evaluate(() =>
      Object.entries(localStorage).flatMap(([key, text]) => (key.startsWith('comity:draft/') ? [text] : [])),
    )
  }

  hasDraft(text: string): Promise<void> {
    return expect.poll(async () => `${await this.drafts()}`, 'her drafts').toContain(text)
  }

  hasNoDraft(): Promise<void> {
    return expect.poll(() => this.drafts(), 'her drafts').toEqual([])
  }

  /** Sets each given field through its own control. */
  async enter(changes: Partial<Omit<Customer, 'contacts' | 'contract'>>): Promise<void> {
    const { country, status, key_account, tags, ...typed } = changes
    for (const [field, value] of Object.entries(typed)) await this.field(field as Field).fill(`${value}`)
    if (country) await this.field('country').selectOption({ label: country })
    if (status)
      await this.field('status')
        .and(this.page.locator(`[value=${status}]`))
        .check()
    if (key_account !== undefined) await this.field('key_account').setChecked(key_account)
    if (tags) await this.#app.chooseTags(this.page, tags)
  }

  async addContact({ name, phone }: Contact): Promise<void> {
    const before = await this.rows.count()
    await this.page.getByText('Add another Contact').click()
    const boxes = this.rows.nth(before).getByRole('textbox')
    await boxes.first().fill(name)
    await boxes.last().fill(phone)
  }

  async changeContact({ name, phone }: Contact): Promise<void> {
    await (await this.#rowOf(name)).getByRole('textbox').last().fill(phone)
  }

  /** A stored row has a checkbox, and a new one leaves the page at once. */
  async removeContact(name: string): Promise<void> {
    await (await this.#rowOf(name)).locator('[type=checkbox], .remove, .inline-deletelink').click()
  }

  /** What her form shows. The contacts are without empty rows, and without those that are ticked for deletion. */
  async shown(): Promise<Customer> {
    const value = (field: Field): Promise<string> => this.field(field).inputValue()
    const rows = await this.#rowsShown()
    return {
      name: await value('name'),
      phone: await value('phone'),
      country: `${await this.field('country').locator(':checked').textContent()}`,
      status: await this.field('status').and(this.page.locator(':checked')).inputValue(),
      key_account: await this.field('key_account').isChecked(),
      credit_limit: Number(await value('credit_limit')),
      renewal: await value('renewal'),
      notes: await value('notes'),
      tags: await this.#app.chosenTags(this.page),
      contacts: rows.flatMap(({ name, phone, isTicked }) => (isTicked || !(name || phone) ? [] : [{ name, phone }])),
      contract: await value('contract'),
    }
  }

  #rowsShown(): Promise<(Contact & { isTicked: boolean })[]> {
    return this.rows.evaluateAll((rows) =>
      rows.map((row) => {
        const [name = '', phone = ''] = [...row.querySelectorAll<HTMLInputElement>('[type=text]')].map(
          (one) => one.value,
        )
        return { name, phone, isTicked: row.querySelector(':checked') !== null }
      }),
    )
  }

  async #rowOf(name: string): Promise<Locator> {
    const at = (await this.#rowsShown()).findIndex((row) => row.name === name)
    if (at < 0) throw new Error(`no row of the form has the name ${name}`)
    return this.rows.nth(at)
  }
}

/** What one story of a form that posts works with: a fresh customer, and people who each have a new browser. */
import type { Browser, TestDetails } from '@playwright/test'
import { test } from './kit.js'
import { type App, type Customer, fresh } from './pages-app.js'
import { expect, Person, timeout } from './pages-person.js'
import { Site } from './pages-site.js'
import { TunnelLine } from './tunnel.js'

/** The password that a story types into a customer's form. */
export const secret = 'correct-horse'

export class Scene<A extends App = App> {
  readonly site: Site<A>
  readonly app: A
  readonly id: number
  readonly #browser: Browser
  readonly #people: Person[] = []
  readonly #errors: string[] = []
  /** Each text that a page has put into `localStorage` or `sessionStorage`. */
  readonly #written: string[] = []

  constructor(site: Site<A>, browser: Browser) {
    this.site = site
    this.app = site.app
    this.id = site.app.add()
    this.#browser = browser
  }

  get path(): string {
    return this.app.formPath(this.id)
  }

  /** A new browser with a blank tab. Its first visit logs in. */
  async enter(account: 'ann' | 'ben'): Promise<Person> {
    const browser = await this.#browser.newContext()
    browser.setDefaultTimeout(timeout)
    browser.on('weberror', (error) => this.#errors.push(`${error.error().stack}`))
    await browser.exposeFunction('noteWritten', (text: string) => this.#written.push(text))
    await browser.addInitScript(`{
      const { setItem } = Storage.prototype
      Storage.prototype.setItem = function (key, text) {
        noteWritten(String(text))
        setItem.call(this, key, text)
      }
    }`)
    const person = await Person.inNewTab(this.app, account, browser, await TunnelLine.to(this.site.port))
    this.#people.push(person)
    return person
  }

  /** That person has the customer's form open. */
  async opens(account: 'ann' | 'ben'): Promise<Person> {
    const person = await this.enter(account)
    await person.open(this.id)
    return person
  }

  /** Ann has changed the phone number, and her browser has stored that. */
  async annTypes(): Promise<Person> {
    const ann = await this.opens('ann')
    await ann.enter({ phone: '555 111' })
    await ann.hasDraft('555 111')
    return ann
  }

  /** As `annTypes`, and Ben's form is locked. */
  async annEdits(): Promise<[ann: Person, ben: Person]> {
    const [ann, ben] = await Promise.all([this.annTypes(), this.opens('ben')])
    await ben.reads(/Ann is editing, since \d/)
    await expect(ben.field('phone')).not.toBeEditable()
    return [ann, ben]
  }

  job(changes: Partial<Customer>): void {
    this.app.write(this.id, changes)
  }

  /** The database has these changes and no others, and the app has got so many POSTs. */
  async isStored(changes: Partial<Customer>, posts: number): Promise<void> {
    await expect.poll(() => this.app.stored(this.id), 'the stored record').toEqual({ ...fresh, ...changes })
    expect(this.site.posts, 'the POSTs').toHaveLength(posts)
  }

  /** Her page has the app's own message, her draft has ended, and the database has these changes. */
  async isSaved(person: Person, changes: Partial<Customer>, posts = 1): Promise<void> {
    await expect(person.success).toBeVisible()
    await person.hasNoDraft()
    await this.isStored(changes, posts)
  }

  /** Her form shows these changes and no others. */
  shows(person: Person, changes: Partial<Customer>): Promise<void> {
    return expect.poll(() => person.shown(), `the form of ${person.account}`).toEqual({ ...fresh, ...changes })
  }

  /** `act` runs once, after her Save has loaded the record and before its POST arrives. */
  async beforePost(person: Person, act: () => unknown): Promise<void> {
    let hasActed = false
    await person.page.route(/\/customers?\/\d+/, async (route) => {
      if (route.request().method() === 'POST' && !hasActed) {
        hasActed = true
        await act()
      }
      await route.continue()
    })
  }

  async close(): Promise<void> {
    for (const { browser, line } of this.#people) {
      await browser.close()
      line.close()
    }
    expect(this.#errors, 'uncaught errors').toEqual([])
    const leaks = this.#written.filter((text) => text.includes(secret) || this.app.token.test(text))
    expect(leaks, 'stored texts with a password or a CSRF token').toEqual([])
  }
}

/** Gives the tests of this file or group one site. Returns a `test` that has the fixture `scene`. */
export function storiesOn<A extends App>(start: () => A | Promise<A>) {
  let site: Site<A>
  test.beforeAll(async () => {
    site = await Site.open(await start())
  })
  test.afterAll(() => site?.close())
  return test.extend<{ scene: Scene<A> }>({
    scene: async ({ browser }, use) => {
      await site.beginTest()
      const scene = new Scene(site, browser)
      await use(scene)
      await scene.close()
    },
  })
}

type Tell = (fixtures: { scene: Scene }) => Promise<void>

export interface Story {
  (title: string, tell: Tell): void
  (title: string, details: TestDetails, tell: Tell): void
}

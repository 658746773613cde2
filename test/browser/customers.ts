/** The server of examples/customers in a process of its own, and the people who use its built pages. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { DatabaseSync } from 'node:sqlite'
import {
  type Browser,
  type BrowserContext,
  type BrowserContextOptions,
  type Locator,
  type Page,
  expect as quickly,
} from '@playwright/test'
import type { Plugin } from 'vite'
import { buildCustomers, customersFolder } from '../../scripts/customers-pages.js'
import { freePort } from '../../scripts/port.js'
import { resolveFlag, root } from '../../scripts/tree.js'
import { TunnelLine } from './tunnel.js'

/** A step may wait this long, ms: for a lease, and for the new start of a room that has lost a page, on a busy machine. */
const timeout = 90_000
export const expect = quickly.configure({ timeout })

/** The example's own page, and two others on its server. */
export const kinds = ['react', 'plain', 'vue'] as const
export type Kind = (typeof kinds)[number]

type Values = Record<string, unknown>

/** Files of `pages/` without their extension, which are built in place of the example's page. */
interface OtherPages {
  readonly pages: readonly string[]
  readonly plugins: Plugin[]
}

/** `development` gives React's build in which StrictMode runs each effect twice. */
async function buildPages(folder: string, mode: 'production' | 'development', given?: OtherPages): Promise<void> {
  const others = given?.pages ?? ['plain', 'vue']
  const fileOf = (kind: string) => join(root, `test/browser/pages/${given ? '' : 'customers-'}${kind}.ts`)
  const input = Object.fromEntries(others.map((kind) => [kind, fileOf(kind)]))
  await buildCustomers(folder, {
    plugins: given?.plugins ?? [],
    define: { 'process.env.NODE_ENV': JSON.stringify(mode) },
    // This build of Vue compiles templates.
    resolve: { alias: [{ find: /^vue$/, replacement: 'vue/dist/vue.esm-bundler.js' }] },
    build: {
      rolldownOptions: {
        input: given ? input : { index: join(customersFolder, 'index.html'), ...input },
        output: { entryFileNames: '[name].js' },
      },
    },
  })
  const head =
    '<!doctype html><html lang="en"><meta charset="utf-8"><title>Customer</title><link rel="icon" href="data:,">'
  for (const kind of others)
    writeFileSync(
      join(folder, `${kind}.html`),
      `${head}<main><h1>Customer</h1></main><script type="module" src="/${kind}.js"></script>`,
    )
}

export class Office {
  /** The uncaught errors of all pages. */
  readonly errors: string[] = []
  readonly #browser: Browser
  readonly #folder = mkdtempSync(join(tmpdir(), 'comity-customers-'))
  readonly #port: number
  readonly #people: Person[] = []
  #server: ChildProcess | null = null
  #lastId = 0

  private constructor(browser: Browser, port: number) {
    this.#browser = browser
    this.#port = port
  }

  static async open(
    browser: Browser,
    mode: 'production' | 'development' = 'production',
    pages?: OtherPages,
  ): Promise<Office> {
    const office = new Office(browser, await freePort())
    await buildPages(join(office.#folder, 'pages'), mode, pages)
    await office.startServer()
    return office
  }

  async startServer(): Promise<void> {
    const env = { ...process.env, PORT: `${this.#port}`, DATA: this.#folder, PAGES: join(this.#folder, 'pages') }
    const args = [resolveFlag, join(customersFolder, 'server/main.ts')]
    const server = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'inherit'] })
    this.#server = server
    await new Promise((resolve, reject) => {
      server.stdout.once('data', resolve)
      server.once('exit', (code) => reject(new Error(`the server has ended with ${code}`)))
    })
  }

  async killServer(): Promise<void> {
    if (this.#server?.kill('SIGKILL')) await once(this.#server, 'exit')
  }

  get databasePath(): string {
    return join(this.#folder, 'customers.db')
  }

  /** A customer of Acme that no test has used. */
  nextId(): number {
    return ++this.#lastId
  }

  /** What the database has of a customer. */
  stored(id: number): Values {
    const row = this.#query('SELECT fields, version FROM customers WHERE id = ?', id)
    return row ? { ...JSON.parse(String(row['fields'])), version: row['version'] } : {}
  }

  /** A job of the backend changes a customer, and tells no room. */
  runJob(id: number, changes: Values): void {
    const update = 'UPDATE customers SET fields = json_patch(fields, ?), version = version + 1 WHERE id = ?'
    this.#query(update, JSON.stringify(changes), id)
  }

  /** Adds an account of Acme. Its id is the name in lower case. */
  hire(name: string): void {
    this.#query("INSERT INTO accounts VALUES (?, ?, 'Acme')", name.toLowerCase(), name)
  }

  /** A new browser in which that account is logged in. It has a blank tab. */
  async enter(account: string, options: BrowserContextOptions = {}): Promise<Person> {
    return this.enterIn(await this.#browser.newContext(options), account)
  }

  async enterIn(context: BrowserContext, account: string): Promise<Person> {
    context.setDefaultTimeout(timeout)
    context.on('weberror', (error) => this.errors.push(error.error().message))
    const line = await TunnelLine.to(this.#port)
    await context.request.post(`${line.url}/api/session`, { data: { id: account }, failOnStatusCode: true })
    const person = await Person.inNewTab(context, line)
    this.#people.push(person)
    return person
  }

  async close(): Promise<void> {
    for (const person of this.#people) await person.quit()
    await this.killServer()
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 })
  }

  #query(text: string, ...values: (string | number)[]): Values | undefined {
    const database = new DatabaseSync(this.databasePath, { timeout: 5_000 })
    try {
      return database.prepare(text).get(...values)
    } finally {
      database.close()
    }
  }
}

/** A person at one tab. */
export class Person {
  readonly page: Page
  readonly line: TunnelLine

  private constructor(page: Page, line: TunnelLine) {
    this.page = page
    this.line = line
  }

  static async inNewTab(context: BrowserContext, line: TunnelLine): Promise<Person> {
    const page = await context.newPage()
    page.on('dialog', (dialog) => dialog.accept())
    await line.attach(page)
    return new Person(page, line)
  }

  /** The same person in another tab of her browser. */
  newTab(): Promise<Person> {
    return Person.inNewTab(this.page.context(), this.line)
  }

  get banner(): Locator {
    return this.page.locator('[data-comity-banner]')
  }

  get bar(): Locator {
    return this.page.locator('[data-comity-bar]')
  }

  field(label: string): Locator {
    return this.page.locator('form').getByRole('textbox', { name: label, exact: true })
  }

  /** A customer's row in the list. */
  row(id: number): Locator {
    return this.page.locator(`tr:has(a[href="/customers/${id}"])`)
  }

  press(name: string): Promise<void> {
    return this.page.getByRole('button', { name, exact: true }).click()
  }

  /** Opens a customer, and waits for its values. */
  async open(id: number, kind: Kind = 'react'): Promise<void> {
    await this.#visit(kind === 'react' ? `/customers/${id}` : `/${kind}.html?id=${id}`)
    await expect(this.field('Name')).not.toHaveValue('')
  }

  async openList(): Promise<void> {
    await this.#visit('/')
    await expect(this.page.locator('h1')).toHaveText('Customers')
  }

  /** Asserts that axe finds nothing. Saves a screenshot if COMITY_SHOTS names a folder. */
  async inspect(name: string): Promise<void> {
    const folder = process.env['COMITY_SHOTS']
    if (folder) await this.page.screenshot({ path: join(folder, `customers-${name}.png`), animations: 'disabled' })
    await this.page.evaluate(readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8'))
    // A colour in transition can lack contrast.
    const run = `for (const one of document.getAnimations()) if (one instanceof CSSTransition) one.finish()
      axe.run().then(({ violations }) => violations.flatMap(({ id, nodes }) => nodes.map(({ html }) => id + ': ' + html)))`
    expect(await this.page.evaluate(run), name).toEqual([])
  }

  /** Closes her browser. */
  async quit(): Promise<void> {
    await this.page.context().close()
    this.line.close()
  }

  /** Within the app, the router shows the path, as after Back. So the page stays in its room. */
  async #visit(path: string): Promise<void> {
    const isInApp =
      this.page.url().startsWith(this.line.url) && ![path, this.page.url()].some((one) => /\.html/.test(one))
    if (!isInApp) return void (await this.page.goto(this.line.url + path))
    await this.page.evaluate((path) => {
      history.pushState(null, '', path)
      dispatchEvent(new PopStateEvent('popstate'))
    }, path)
    await expect(this.page.locator('h1')).toHaveText(path === '/' ? 'Customers' : `Customer ${path.split('/')[2]}`)
  }
}

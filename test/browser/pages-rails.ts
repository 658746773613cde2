/** A small app in Node whose forms post as those of Rails do. Its database is in memory. */
import { readFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import type { BrowserContext, Locator, Page } from '@playwright/test'
import { root } from '../../scripts/tree.js'
import type { Identify } from '../../src/signaling/index.js'
import { type App, type Customer, type Field, fresh } from './pages-app.js'
import { assigned } from './pages-rails-params.js'
import {
  flashView,
  formView,
  layout,
  listView,
  loginView,
  type Model,
  rowsScript,
  showView,
  type Variant,
} from './pages-rails-views.js'

interface Session {
  readonly name: string
  token: string
  flash: string
}

interface Answer {
  readonly status: number
  readonly main?: string
  readonly headers?: Record<string, string>
}

const accounts = new Map([
  ['ann', 'Ann'],
  ['ben', 'Ben'],
])
const assets = new Map([
  ['/assets/rows.js', () => rowsScript],
  ['/assets/turbo.js', () => installed('@hotwired/turbo/dist/turbo.es2017-esm.js')],
  ['/assets/htmx.js', () => installed('htmx.org/dist/htmx.js')],
])
const notFound: Answer = { status: 404, main: '<h1>Not found</h1>' }

const installed = (file: string): string => readFileSync(join(root, 'node_modules', file), 'utf8')
const newToken = (): string => `forgery-${crypto.randomUUID()}`
const redirect = (location: string, headers = {}): Answer => ({ status: 303, headers: { location, ...headers } })
const cookieOf = async (browser: BrowserContext): Promise<string> => `session=${(await browser.cookies())[0]?.value}`

export class RailsApp implements App {
  readonly token = /forgery-/
  readonly listPath = '/customers'
  readonly success = '.notice:text-is("Customer was successfully updated.")'
  readonly rows = '.contact'
  readonly #variant: Variant
  readonly #customers = new Map<number, Model>()
  /** By their cookies. */
  readonly #sessions = new Map<string, Session>()
  #lastRowId = 100

  constructor(variant: Variant = 'classic') {
    this.#variant = variant
  }

  readonly identify: Identify = ({ headers }) => {
    const session = this.#sessions.get(`${headers['cookie']}`)
    return session ? { user: session.name, name: session.name, space: null } : null
  }

  answer(request: IncomingMessage, response: ServerResponse): void {
    const asset = assets.get(`${request.url}`)
    if (asset) {
      response.writeHead(200, { 'content-type': 'text/javascript' }).end(asset())
      return
    }
    const session = this.#sessions.get(`${request.headers.cookie}`)
    this.#route(request, session).then(
      ({ status, main = '', headers }) =>
        response
          .writeHead(status, {
            'content-type': 'text/html; charset=utf-8',
            // With these, Back shows the page from the cache.
            'cache-control': 'max-age=0, private, must-revalidate',
            vary: 'HX-Request',
            ...headers,
          })
          .end(request.headers['hx-request'] ? main : layout(this.#variant, Boolean(session), main)),
      (error) => response.writeHead(400, { 'content-type': 'text/plain' }).end(`${error}`),
    )
  }

  async close(): Promise<void> {}

  add(): number {
    const id = this.#customers.size + 1
    this.#save({ ...structuredClone(fresh), id, lock_version: -1, password: '' })
    return id
  }

  stored(id: number): Customer {
    const { id: _id, lock_version, password, contacts, ...fields } = this.#find(id)
    return { ...fields, contacts: contacts.map(({ name, phone }) => ({ name, phone })) }
  }

  passwordOf(id: number): string {
    return this.#find(id).password
  }

  write(id: number, changes: Partial<Customer>): void {
    const old = this.#find(id)
    const contacts = changes.contacts?.map((row) => ({ ...old.contacts.find(({ name }) => name === row.name), ...row }))
    this.#save({ ...old, ...changes, contacts: contacts ?? old.contacts })
  }

  async endLogin(browser: BrowserContext): Promise<void> {
    this.#sessions.delete(await cookieOf(browser))
  }

  async changeToken(browser: BrowserContext): Promise<void> {
    const session = this.#sessions.get(await cookieOf(browser))
    if (!session) throw new Error('this browser has no login')
    session.token = newToken()
  }

  formPath(id: number): string {
    return `/customers/${id}/edit`
  }

  nameOf(field: Field): string {
    return `customer[${field === 'country' ? 'country_id' : field}]`
  }

  nameError(page: Page): Locator {
    return page.locator('.field_with_errors:has(#customer_name)').getByText("can't be blank")
  }

  chosenTags(page: Page): Promise<string[]> {
    return page.locator('#customer_tag_ids option:checked').allTextContents()
  }

  async chooseTags(page: Page, names: readonly string[]): Promise<void> {
    await page.locator('#customer_tag_ids').selectOption(names.map((label) => ({ label })))
  }

  #find(id: number): Model {
    const customer = this.#customers.get(id)
    if (!customer) throw new Error(`no customer has the id ${id}`)
    return customer
  }

  #save(customer: Model): void {
    const contacts = customer.contacts
      .filter(({ isDestroyed }) => !isDestroyed)
      .map(({ id = ++this.#lastRowId, name, phone }) => ({ id, name, phone }))
    this.#customers.set(customer.id, { ...customer, contacts, lock_version: customer.lock_version + 1 })
  }

  async #route(request: IncomingMessage, session: Session | undefined): Promise<Answer> {
    const { pathname, searchParams } = new URL(`${request.url}`, 'http://127.0.0.1')
    const headers = { 'content-type': `${request.headers['content-type']}` }
    const form = request.method === 'POST' && (await new Response(await buffer(request), { headers }).formData())
    if (pathname === '/login')
      return form ? this.#logIn(form) : { status: 200, main: loginView(searchParams.get('next') ?? this.listPath) }
    if (!session) return redirect(`/login?${new URLSearchParams({ next: form ? this.listPath : pathname })}`)

    const [, id, edit] = /^\/customers\/(\d+)(\/edit)?$/.exec(pathname) ?? []
    const customer = this.#customers.get(Number(id))
    if (form) return customer && !edit ? this.#update(customer, form, session) : notFound
    if (!customer && pathname !== this.listPath) return notFound
    const flash = flashView(session.flash)
    session.flash = ''
    if (!customer) return { status: 200, main: flash + listView(this.#variant, [...this.#customers.values()]) }
    return { status: 200, main: flash + (edit ? formView(this.#variant, customer, session.token) : showView(customer)) }
  }

  #logIn(form: FormData): Answer {
    const [name, next] = [accounts.get(`${form.get('username')}`), `${form.get('next')}`]
    if (!name || form.get('password') !== form.get('username')) return { status: 422, main: loginView(next) }
    const cookie = `session=${crypto.randomUUID()}`
    this.#sessions.set(cookie, { name, token: newToken(), flash: '' })
    return redirect(next.startsWith(this.listPath) ? next : this.listPath, {
      'set-cookie': `${cookie}; Path=/; HttpOnly; SameSite=Lax`,
    })
  }

  async #update(customer: Model, form: FormData, session: Session): Promise<Answer> {
    if (form.get('_method') !== 'patch') return notFound
    if (form.get('authenticity_token') !== session.token)
      return { status: 422, main: '<h1>The change you wanted was rejected.</h1>' }
    const posted = await assigned(customer, form)
    if (!posted) return notFound
    const again = (nameError?: string): string => formView(this.#variant, posted, session.token, nameError)
    if (!posted.name.trim()) return { status: 422, main: again("can't be blank") }
    if (posted.lock_version !== this.#find(customer.id).lock_version)
      return { status: 409, main: `<p class="alert">This record has changed meanwhile.</p>${again()}` }
    this.#save(posted)
    session.flash = 'Customer was successfully updated.'
    return redirect(form.get('commit') === 'Save and continue' ? this.formPath(posted.id) : `/customers/${posted.id}`)
  }
}

/** An app that is made of the samples of docs/guide/own-backend.md, with a backend whose faults a test chooses. */
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import type { BrowserContext, Page } from '@playwright/test'
import { type Plugin, transformWithOxc } from 'vite'
import { buildCustomers } from '../../scripts/customers-pages.js'
import { root } from '../../scripts/tree.js'
import { createSignalingServer, type SignalingServer } from '../../src/signaling/index.js'
import { blockOf } from '../recipes/blocks.js'

/** What the page gives a test. `show` is its router, and null stands for a page without a form. */
export interface PageApi {
  show(id: string | null): void
  logOut(): Promise<unknown>
  /** Uses the room as an app with further features does. */
  useRoom(): Promise<unknown>
}

const entry = join(root, 'test/browser/pages/app-of-the-guide.js')

function source(): string {
  const [records, form, logOut] = ['recordsOf(', 'function Customer(', 'forgetRoom('].map(
    (part) => blockOf('docs/guide/own-backend.md', part).text,
  )
  return `import { createRoot } from 'react-dom/client'
    ${records}\n${form}\n${logOut?.replace(/^await.*/ms, 'async function logOut() {\n$&\n}')}
    const page = createRoot(document.querySelector('main'))
    function show(id) {
      history.replaceState(null, '', id ? '/customers/' + id : '/')
      page.render(<><h1>{id ? 'Customer ' + id : 'Home'}</h1>{id && <Customer id={id} />}</>)
    }
    show(location.pathname.split('/')[2])
    const useRoom = async () => (await room).store.get('motto')
    window.app = { show, useRoom, logOut: () => logOut().catch((error) => error.name) }`
}

/** Resolves with the script's folder. */
export async function buildGuideApp(): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'comity-guide-app-'))
  const guide: Plugin = {
    name: 'guide',
    enforce: 'pre',
    resolveId: (id) => (id === entry ? id : null),
    load: async (id) => (id === entry ? (await transformWithOxc(source(), 'app.tsx')).code : null),
  }
  const rolldownOptions = { input: { app: entry }, output: { entryFileNames: '[name].js' } }
  await buildCustomers(folder, { plugins: [guide], build: { rolldownOptions } })
  return folder
}

const html = `<!doctype html><html lang="en"><meta charset="utf-8"><title>Customers</title><link rel="icon" href="data:,">
<meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark">
<body style="font-family: system-ui; margin: 0"><main style="padding: 16px"></main><script type="module" src="/app.js"></script>`

type Values = Record<string, unknown>

/** Eve works for another company. */
export class GuideApp {
  readonly rows = new Map<string, { values: Values; version: number }>(
    ['Acme', 'Birch', 'Cedar'].map((name, at) => [`${at + 1}`, { values: { name }, version: 1 }]),
  )
  /** The account of each write. */
  readonly writers: string[] = []
  /** The uncaught errors of all pages. */
  readonly errors: string[] = []
  /** How often the hook has run. */
  identified = 0
  identify: 'works' | 'throws' | 'denies' = 'works'
  /** Runs before each request for a record. It returns true if it has answered. */
  before: (request: IncomingMessage, response: ServerResponse) => unknown = () => false
  comity!: SignalingServer
  readonly #scripts: string
  /** The account of each session. */
  readonly #sessions = new Map<string, string>()
  readonly #data = mkdtempSync(join(tmpdir(), 'comity-guide-data-'))
  readonly #http = createServer((request, response) => void this.#answer(request, response))

  constructor(scripts: string) {
    this.#scripts = scripts
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#http.address() as AddressInfo).port}`
  }

  /** Starts Comity's server, or starts it again. */
  async start({ losesKey = false } = {}): Promise<this> {
    if (!this.#http.listening) await once(this.#http.listen(0, '127.0.0.1'), 'listening')
    await this.comity?.close()
    if (losesKey) rmSync(join(this.#data, 'login.key'))
    this.comity = await createSignalingServer({
      server: this.#http,
      settleMs: 0,
      mailbox: { directory: this.#data },
      identify: ({ headers }) => {
        const user = this.#accountOf(headers['cookie'])
        this.identified += 1
        if (this.identify === 'throws') throw new Error('the sessions are away')
        return user && this.identify === 'works'
          ? { user, name: user, space: user === 'Eve' ? 'globex' : 'acme' }
          : null
      },
    })
    return this
  }

  /** Null ends the session, of which the server hears at once. */
  async logIn(browser: BrowserContext, account: string | null): Promise<void> {
    if (!account) return this.#logOut(`session=${(await browser.cookies())[0]?.value}`)
    const value = crypto.randomUUID()
    this.#sessions.set(`session=${value}`, account)
    await browser.addCookies([{ name: 'session', value, url: this.url }])
  }

  async open(browser: BrowserContext, path = '/customers/1'): Promise<Page> {
    const page = await browser.newPage()
    page.on('pageerror', (error) => this.errors.push(`${error}`))
    await page.goto(this.url + path)
    return page
  }

  async close(): Promise<void> {
    await this.comity.close()
    this.#http.close().closeAllConnections()
    rmSync(this.#data, { recursive: true, force: true })
  }

  #accountOf(cookie: unknown): string | undefined {
    return this.#sessions.get(`${cookie}`)
  }

  async #logOut(cookie: string): Promise<void> {
    const account = this.#accountOf(cookie)
    this.#sessions.delete(cookie)
    if (account) await this.comity.recheck(account)
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { url = '', method, headers } = request
    const send = (status: number, body: unknown) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))
    if (/\.js$/.test(url))
      return response.writeHead(200, { 'content-type': 'text/javascript' }).end(readFileSync(join(this.#scripts, url)))
    if (url === '/api/session') return this.#logOut(`${headers.cookie}`).then(() => send(200, null))
    if (!url.startsWith('/api/')) return response.writeHead(200, { 'content-type': 'text/html' }).end(html)
    const [user, id] = [this.#accountOf(headers.cookie), url.split('/')[3] || `${this.rows.size + 1}`]
    const body = method === 'GET' ? undefined : ((await json(request)) as { values: Values; version?: number })
    if (await this.before(request, response)) return
    const row = this.rows.get(id)
    if (!user) return send(401, {})
    if (method !== 'POST' && (!row || user === 'Eve')) return send(404, {})
    if (!body) return send(200, row)
    if (body.version !== row?.version) return send(409, {})
    if (body.values['name'] === 'Taken') return send(422, { message: 'Another customer has this name' })
    this.rows.set(id, { values: body.values, version: (row?.version ?? 0) + 1 })
    this.writers.push(user)
    return send(200, { id, ...this.rows.get(id) })
  }
}

/** An app and Comity's server under one origin on loopback. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buildPackage } from '../../scripts/built-library.js'
import { createSignalingServer, type SignalingServer } from '../../src/signaling/index.js'
import type { App } from './pages-app.js'

export class Site<A extends App = App> {
  readonly app: A
  /** The address of each POST that has reached the app in this test, except for logins. */
  readonly posts: string[] = []
  readonly #http: Server
  readonly #data = mkdtempSync(join(tmpdir(), 'comity-pages-'))
  #comity: SignalingServer | null = null
  #space = ''

  private constructor(app: A) {
    this.app = app
    this.#http = createServer((request, response) => {
      const { method, url = '' } = request
      // A proxy answers so while Comity's server is stopped.
      if (url.startsWith('/signal')) return void response.writeHead(502).end()
      if (method === 'POST' && !/^[^?]*\/login/.test(url)) this.posts.push(url)
      app.answer(request, response)
    })
  }

  static async open<A extends App>(app: A): Promise<Site<A>> {
    const site = new Site(app)
    await Promise.all([once(site.#http.listen(0, '127.0.0.1'), 'listening'), buildPackage()])
    return site
  }

  get port(): number {
    return (this.#http.address() as AddressInfo).port
  }

  /** Each test has a space of its own, so that its room waits for no browser of an earlier test. */
  async beginTest(): Promise<void> {
    this.posts.length = 0
    this.#space = crypto.randomUUID()
    await this.startComity()
  }

  async startComity(): Promise<void> {
    this.#comity ??= await createSignalingServer({
      server: this.#http,
      settleMs: 0,
      mailbox: { directory: this.#data },
      identify: async (request) => {
        const login = await this.app.identify(request)
        return login ? { ...login, space: this.#space } : null
      },
    })
  }

  async stopComity(): Promise<void> {
    await this.#comity?.close()
    this.#comity = null
  }

  async close(): Promise<void> {
    await this.stopComity()
    this.#http.close().closeAllConnections()
    await this.app.close()
    rmSync(this.#data, { recursive: true, force: true, maxRetries: 3 })
  }
}

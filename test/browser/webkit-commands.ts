/** Drives `pages/background.ts` over HTTP, since WebDriver ends its session with the browser's network process. */
import { EventEmitter, once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { Background } from './pages/background.js'

export class Commands {
  readonly #events = new EventEmitter()
  /** The page's open request. */
  #waiting: ServerResponse | null = null
  readonly #server = createServer(async (request, response) => {
    const result: unknown = JSON.parse(await text(request))
    this.#waiting = response.setHeader('access-control-allow-origin', '*')
    this.#events.emit('request', result)
  })

  /** Resolves with the address for the page's query. */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening')
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`
  }

  /** Resolves at the page's next request: after a reload, or when it has a network again. */
  async nextRequest(): Promise<unknown> {
    return (await once(this.#events, 'request'))[0]
  }

  /** `reload` resolves when the next page has opened its room. */
  async run<K extends keyof Background>(name: K, argument = ''): Promise<Awaited<ReturnType<Background[K]>>> {
    if (!this.#waiting) await this.nextRequest()
    this.#waiting?.end(JSON.stringify([name, argument]))
    this.#waiting = null
    const result = (await this.nextRequest()) as { value: Awaited<ReturnType<Background[K]>>; error?: string } | null
    if (result?.error) throw new Error(result.error)
    return result?.value as Awaited<ReturnType<Background[K]>>
  }

  close(): void {
    this.#server.close().closeAllConnections()
  }
}

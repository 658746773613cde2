/** One end of the line between the page's and the worker's side of a life. All lives share the worker's port. */
import type { Endpoint } from 'comlink'
import type { Envelope } from '../contract/protocol.js'

type Listener = (event: MessageEvent) => void

/** The page's `Worker`, or the global scope of the worker. */
interface Port {
  postMessage(envelope: Envelope, transfer: Transferable[]): void
}

export class LifeEndpoint implements Endpoint {
  readonly #life: number
  readonly #listeners: Set<Listener> = new Set()
  /** Null once the life has ended. */
  #port: Port | null

  constructor(life: number, port: Port) {
    this.#life = life
    this.#port = port
  }

  postMessage(message: unknown, transfer: Transferable[] = []): void {
    this.#port?.postMessage({ life: this.#life, message }, transfer)
  }

  addEventListener(_type: string, listener: unknown): void {
    this.#listeners.add(listener as Listener)
  }

  removeEventListener(_type: string, listener: unknown): void {
    this.#listeners.delete(listener as Listener)
  }

  /** Passes a message of the other end to the listeners, within this call. */
  deliver(data: unknown): void {
    for (const listener of this.#listeners) listener({ data } as MessageEvent)
  }

  /** Nothing is sent or delivered from now on. */
  close(): void {
    this.#port = null
    this.#listeners.clear()
  }
}

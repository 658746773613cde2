/** A server's mailboxes in memory. A request takes virtual time in both directions, and arrives also if its page dies. */
import type { MailboxGround } from '../../client/page/mailbox.js'
import type { SimBrowser } from './browser.js'
import type { Thread } from './thread.js'
import type { World } from './world.js'

export interface MailboxRequest {
  readonly call: 'list' | 'get' | 'put'
  readonly browser: SimBrowser
  readonly thread: Thread
}

export class SimMailbox {
  /** By the name of a box, its copies by their ids. */
  readonly boxes: Map<string, Map<string, Uint8Array>> = new Map()
  /** Asked when a request arrives and when its answer leaves. With false the page gets an error in place of either. */
  passes: (request: MailboxRequest, step: 'request' | 'answer') => boolean = () => true
  /** Called for each stored copy, with those that it has removed. */
  onput: ((bytes: Uint8Array, removed: readonly Uint8Array[]) => void) | undefined
  /** The time from a page to the server, ms. */
  delay: () => number
  readonly #world: World

  constructor(world: World, delay: () => number) {
    this.#world = world
    this.delay = delay
  }

  groundOf(browser: SimBrowser, thread: Thread): MailboxGround {
    const ask = <T>(call: MailboxRequest['call'], run: () => T): Promise<T> => this.#ask({ call, browser, thread }, run)
    return {
      storage: {
        list: (box) => ask('list', () => [...(this.boxes.get(box)?.keys() ?? [])]),
        get: (box, id) => ask('get', () => this.boxes.get(box)?.get(id)),
        put: (box, id, bytes, replaces) => ask('put', () => this.#put(box, id, bytes, replaces)),
      },
      cache: {
        read: async () => browser.mailboxCopy,
        write: async (bytes) => {
          browser.mailboxCopy = bytes
        },
      },
      outside: (work) => {
        this.#world.waitFor(work)
        return new Promise((resolve) => thread.post(0, 'has sealed or opened', () => resolve(work)))
      },
    }
  }

  #put(name: string, id: string, bytes: Uint8Array, replaces: readonly string[]): void {
    const box = this.boxes.get(name) ?? new Map<string, Uint8Array>()
    const removed = replaces.flatMap((one) => box.get(one) ?? [])
    for (const one of replaces) box.delete(one)
    this.boxes.set(name, box.set(id, bytes))
    this.onput?.(bytes, removed)
  }

  #ask<T>(request: MailboxRequest, run: () => T): Promise<T> {
    const { thread, call } = request
    return new Promise((resolve, reject) => {
      this.#world.after(this.delay(), `${thread.name} asks mailbox: ${call}`, () => {
        const answer = this.passes(request, 'request') && { value: run() }
        const arrives = answer && this.passes(request, 'answer')
        thread.post(this.delay(), `mailbox answers ${call}`, () =>
          arrives ? resolve(answer.value) : reject(new Error('the mailbox is cut off')),
        )
      })
    })
  }
}

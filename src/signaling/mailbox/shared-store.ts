/** An app's own storage as a `BoxStore`. Other processes may write to it too, and it tells no sizes. */
import type { MailboxStorage } from '../../shared/mailbox.js'
import type { BoxStore } from './store.js'

/** The boxes whose size is remembered: ten times the rooms that a server has at once by default. */
const boxesMax = 10_000

export class SharedStore implements BoxStore {
  /** The storage's own quota bounds its bytes. */
  readonly bytes = 0
  readonly #storage: MailboxStorage
  readonly #answerMs: number
  /** The bytes of the last copy that this process has seen of each box, the oldest first. */
  readonly #lastSizes = new Map<string, number>()

  /** A call fails after `answerMs`, so that one that hangs does not hold its box and its memory for ever. */
  constructor(storage: MailboxStorage, answerMs: number) {
    this.#storage = storage
    this.#answerMs = answerMs
  }

  /** A listing beside the `put` of another process can miss both copies, so an empty one is repeated. */
  async list(box: string): Promise<string[]> {
    const ids = await this.#list(box)
    return ids.length > 0 ? ids : this.#list(box)
  }

  /** An estimate: the copies of one room are of about one size. */
  async sizes(box: string): Promise<ReadonlyMap<string, number>> {
    return new Map((await this.#list(box)).map((id) => [id, this.#lastSizes.get(box) ?? 0]))
  }

  async get(box: string, id: string): Promise<Uint8Array | undefined> {
    const copy = (await this.#inTime('get', this.#storage.get(box, id))) ?? undefined
    if (copy === undefined) return undefined
    if (!(copy instanceof Uint8Array)) throw new TypeError('mailbox.storage.get: expected a Uint8Array or undefined')
    this.#note(box, copy)
    return copy
  }

  async put(box: string, id: string, bytes: Uint8Array, replaces: string[]): Promise<void> {
    await this.#inTime('put', this.#storage.put(box, id, bytes, replaces))
    this.#note(box, bytes)
  }

  async #list(box: string): Promise<string[]> {
    const ids = await this.#inTime('list', this.#storage.list(box))
    if (Array.isArray(ids) && ids.every((id) => /^[0-9a-f]{64}$/.test(id))) return ids
    throw new TypeError('mailbox.storage.list: expected an array of the ids that put was given')
  }

  #note(box: string, { length }: Uint8Array): void {
    this.#lastSizes.delete(box)
    const [oldest = box] = this.#lastSizes.set(box, length).keys()
    if (this.#lastSizes.size > boxesMax) this.#lastSizes.delete(oldest)
  }

  #inTime<T>(name: keyof MailboxStorage, call: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const fail = (): void => reject(new Error(`mailbox.storage.${name}: no answer within ${this.#answerMs} ms`))
      const timer = setTimeout(fail, this.#answerMs).unref()
      void Promise.resolve(call)
        .then(resolve, reject)
        .finally(() => clearTimeout(timer))
    })
  }
}

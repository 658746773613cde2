/** What `record-mailbox.ts` and `stored-mailbox.test.ts` share: a room's box, and the people who visit it in turn. */
import type { Room } from '../../src/client/room.js'
import type { MailboxStorage } from '../../src/mailbox/index.js'
import type { TestNetwork } from '../../src/testing/index.js'
import type { PageCode } from './mailbox-code.js'

/** Sealed copies in base64, by `BOX/ID`. */
export type Copies = Record<string, string>

export interface RecordedMailbox {
  readonly secret: string
  /** Rooms with a store, a counter, variables, a game and a document. */
  readonly private: Copies
  readonly open: Copies
  /** The highest token that each of them has granted. */
  readonly tokens: Readonly<Record<'private' | 'open', number>>
  /** The copies of two histories of an open room, each with a key, a move, and another value of one shared key. */
  readonly parted: Copies
  /** The copy of a visitor that has carried those, with its receipts, and has opened no game. */
  readonly carried: Copies
}

export const rules = { initial: [] as string[], reduce: (moves: string[], move: string) => [...moves, move] }

/** How long a step may take, virtual ms: several leases and elections. */
const stepWithin = 60_000

export class Trip {
  readonly network: TestNetwork
  readonly #copies: Map<string, string>
  readonly #code: PageCode
  readonly #secret: string | undefined

  /** Without a secret the room is open. Trips with the same copies and the same `seed` give their peers the same ids. */
  constructor(
    code: PageCode,
    copies: Copies,
    { secret, seed = '' }: { secret?: string | undefined; seed?: string } = {},
  ) {
    this.#code = code
    this.#copies = new Map(Object.entries(copies))
    this.#secret = secret
    this.network = code.createNetwork({ latency: 10, seed: `${seed} ${Object.keys(copies)}` })
  }

  get copies(): Copies {
    return Object.fromEntries(this.#copies)
  }

  /** Lets virtual time pass until the promise has settled. */
  async done<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    void Promise.allSettled([promise]).then(() => {
      isSettled = true
    })
    await this.#until(() => isSettled)
    return promise
  }

  /** Resolves when the room is ready. `end` waits until the box has the page's work, and then kills the page. */
  async enter(user: string): Promise<{ room: Room; end(): Promise<void> }> {
    const page = this.network.page(user)
    const options = {
      defaults: '2027-01',
      signaling: '/signal',
      user,
      ...(this.#secret && { secret: this.#secret }),
    } as const
    const room = await this.done(page.join('trip', { ...options, mailbox: this.#code.mailbox(this.#storage) }))
    await this.#until(() => room.status === 'ready')
    const end = async (): Promise<void> => {
      await this.network.settle()
      await this.#until(() => room.unsaved.current === 0 && this.#code.observeMailbox(room).current.state === 'current')
      page.crash()
      await this.network.advance(3_000)
    }
    return { room, end }
  }

  async #until(holds: () => boolean): Promise<void> {
    for (let waited = 0; !holds(); waited += 20) {
      if (waited > stepWithin) throw new Error(`not within ${stepWithin} ms: ${holds}`)
      await this.network.advance(20)
    }
  }

  readonly #storage: MailboxStorage = {
    list: async (box) =>
      [...this.#copies.keys()].flatMap((key) => (key.startsWith(`${box}/`) ? key.slice(box.length + 1) : [])),
    get: async (box, id) => {
      const text = this.#copies.get(`${box}/${id}`)
      return text === undefined ? undefined : new Uint8Array(Buffer.from(text, 'base64'))
    },
    put: async (box, id, bytes, replaces) => {
      for (const old of replaces) this.#copies.delete(`${box}/${old}`)
      this.#copies.set(`${box}/${id}`, Buffer.from(bytes).toString('base64'))
    },
  }
}

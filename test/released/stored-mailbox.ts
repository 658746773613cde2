/** What the recorders of sealed copies and their tests share: a room's box, and the people who visit it in turn. */
import { createHash } from 'node:crypto'
import type { Room } from '../../src/client/room.js'
import type { MailboxStorage } from '../../src/mailbox/index.js'
import type { TestNetwork, TestPage } from '../../src/testing/index.js'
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

export interface RecordedChanges {
  readonly secret: string
  /** A private room with `photo`, `city`, and the document `notes`: a base, and changes that rest on it. */
  readonly layers: Copies
  /** The same room, with a base that is split into parts. */
  readonly parts: Copies
  /** `layers`, and the note of a browser whose work was too large. */
  readonly outgrown: Copies
  /** A newcomer's note that the base of `layers` is torn. */
  readonly tornNote: Copies
}

export interface RecordedLasting {
  readonly secret: string
  /** That of the first phase of the barrier `match`, which has passed with Ann's rock and Ben's paper. */
  readonly seed: number
  /** A private room with `title`, Ann's `seat`, and her scissors in the second phase. */
  readonly voted: Copies
  /** Another history of that room, with Ben's rock in place of her scissors. */
  readonly apart: Copies
  /** A history of 0.12.0 from before the first vote, with Cat's `seat` and `more`. It has the highest generation. */
  readonly ofOlder: Copies
}

/** The options of the recorded barrier with lasting votes. */
export const match = { parties: 2, count: 'users', timeout: Infinity, lasting: true } as const

/** Large enough for changes. It repeats 3,000 bytes, so its copy is small and can still be a base. */
export const photo = new Uint8Array(
  Buffer.alloc(40_000, createHash('shake256', { outputLength: 3_000 }).update('photo').digest()),
)

/** The controls of the recorded form. */
export const formHtml = `
  <input name="note"><input name="nights" type="number"><input name="paid" type="checkbox">
  <input name="gear" type="checkbox" value="tent"><input name="gear" type="checkbox" value="stove">
  <input name="class" type="radio" value="first"><input name="class" type="radio" value="second">
  <select name="city"><option>Rome<option>Porto</select>
  <select name="days" multiple><option value="sat"><option value="sun"></select>
  <fieldset name="guest"><input name="who"><input name="diet" type="checkbox" value="vegan"></fieldset>`

/** The key of the largest copy. */
export function baseIn(copies: Copies): string {
  return Object.entries(copies).sort(([, one], [, other]) => other.length - one.length)[0]?.[0] ?? ''
}

export const rules = { initial: [] as string[], reduce: (moves: string[], move: string) => [...moves, move] }

/** A game of two moves. */
export const shortRules = {
  initial: [] as string[],
  reduce(moves: string[], move: string): string[] {
    if (moves.length === 2) throw new Error('the game is over')
    return [...moves, move]
  },
}

/** How long a step may take, virtual ms: several leases and elections. */
const stepWithin = 60_000

interface TripOptions {
  /** Without it the room is open. */
  readonly secret?: string | undefined
  /** Trips with the same copies and the same seed give their peers the same ids. */
  readonly seed?: string
  /** The date '2027-01' is only for the code of a release up to 0.15.0. Default: '2027-02'. */
  readonly defaults?: '2027-01' | '2027-02'
}

/** An app's own storage. `copies` has the form of `Copies`, and `checkPut` refuses a `put` by throwing. */
export function storageOf(copies: Map<string, string>, checkPut = (_bytes: Uint8Array): void => {}): MailboxStorage {
  return {
    list: async (box) =>
      [...copies.keys()].flatMap((key) => (key.startsWith(`${box}/`) ? key.slice(box.length + 1) : [])),
    get: async (box, id) => {
      const text = copies.get(`${box}/${id}`)
      return text === undefined ? undefined : new Uint8Array(Buffer.from(text, 'base64'))
    },
    put: async (box, id, bytes, replaces) => {
      checkPut(bytes)
      for (const old of replaces) copies.delete(`${box}/${old}`)
      copies.set(`${box}/${id}`, Buffer.from(bytes).toString('base64'))
    },
  }
}

export class Trip {
  /** Runs before each `put`, and refuses it by throwing. */
  checkPut = (_bytes: Uint8Array): void => {}
  readonly network: TestNetwork
  readonly storage: MailboxStorage
  readonly #copies: Map<string, string>
  readonly #code: PageCode
  readonly #secret: string | undefined
  readonly #defaults: TripOptions['defaults']

  constructor(code: PageCode, copies: Copies, { secret, seed = '', defaults = '2027-02' }: TripOptions = {}) {
    this.#defaults = defaults
    this.#code = code
    this.#copies = new Map(Object.entries(copies))
    this.storage = storageOf(this.#copies, (bytes) => this.checkPut(bytes))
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
    await this.until(() => isSettled)
    return promise
  }

  /** Resolves when `join` does. */
  async open(user: string): Promise<{ room: Room; page: TestPage }> {
    const page = this.network.page(user)
    const options = {
      defaults: this.#defaults as '2027-02',
      signaling: '/signal',
      user,
      ...(this.#secret && { secret: this.#secret }),
    } as const
    const room = await this.done(page.join('trip', { ...options, mailbox: this.#code.mailbox(this.storage) }))
    return { room, page }
  }

  /** Resolves when the room is ready. `end` waits until the box has the page's work, and then kills the page. */
  async enter(user: string): Promise<{ room: Room; end(): Promise<void> }> {
    const { room, page } = await this.open(user)
    await this.until(() => room.status === 'ready')
    const end = async (): Promise<void> => {
      await this.network.settle()
      await this.until(() => room.unsaved.current === 0 && this.#code.observeMailbox(room).current.state === 'current')
      page.crash()
      await this.network.advance(3_000)
    }
    return { room, end }
  }

  /** Lets virtual time pass until that holds. */
  async until(holds: () => boolean): Promise<void> {
    for (let waited = 0; !holds(); waited += 20) {
      if (waited > stepWithin) throw new Error(`not within ${stepWithin} ms: ${holds}`)
      await this.network.advance(20)
    }
  }
}

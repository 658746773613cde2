/** One room of `comity/testing` whose pages reach their mailbox over lines of a given speed, in virtual time. */
import { Doc } from 'yjs'
import { peerOf } from '../src/client/entry-peer.js'
import { createSecret, type Room } from '../src/index.js'
import { MailboxError, type MailboxStorage, mailbox, observeMailbox } from '../src/mailbox/index.js'
import { keepaliveMax } from '../src/mailbox/storage/http.js'
import type { Clock } from '../src/shared/instant.js'
import { defaultMailboxLimits } from '../src/signaling/mailbox/limits.js'
import { tooLargeMessage } from '../src/signaling/mailbox-protocol.js'
import { createNetwork, type TestNetwork } from '../src/testing/index.js'
import { ComityProvider } from '../src/yjs/index.js'
import type { LineOptions } from './slow-line.js'
import type { Workplace } from './workloads.js'

/** The upload of a phone or of a weak home line. */
export const homeLine: LineOptions = { bitsPerSecond: 2_000_000, roundTrip: 150 }
/** For the steps that are not timed. */
const fastLine: LineOptions = { bitsPerSecond: 1e9, roundTrip: 20 }
/** The bytes of a copy's id in JSON, with its quotes and its comma. */
const idBytes = 67
/** The virtual time between two looks at a condition, ms. It bounds the error of a measured time. */
const lookEvery = 20

/** What has crossed all lines. Bytes are those of copies and their ids, without the headers of HTTP. */
export interface Traffic {
  up: number
  down: number
  puts: number
  refusals: number
  mostCopies: number
}

export interface Person extends Workplace {
  readonly room: Room
  /** The page's way to the mailbox. It is fast until it is replaced. */
  line: LineOptions
  isSaved(): boolean
  /** Closes the tab. An upload goes on only if a browser would keep it alive. */
  close(): void
}

const noTraffic = (): Traffic => ({ up: 0, down: 0, puts: 0, refusals: 0, mostCopies: 0 })

export class VirtualMailbox {
  readonly network: TestNetwork
  readonly #clock: Clock
  readonly #secret: string
  readonly #changes: boolean
  /** By the name of a box, its copies. The first box is the room's own. */
  readonly #boxes = new Map<string, Map<string, Uint8Array>>()
  readonly #documents: Map<string, Doc>[] = []
  #traffic = noTraffic()

  private constructor(network: TestNetwork, clock: Clock, secret: string, changes: boolean) {
    this.network = network
    this.#clock = clock
    this.#secret = secret
    this.#changes = changes
  }

  /** `changes` is the option of `mailbox`. */
  static async open(changes: boolean): Promise<VirtualMailbox> {
    const network = createNetwork({ latency: 10 })
    // The lines need a clock that outlives the measured pages.
    const { clock } = peerOf(await network.page('server').join('clock')).connection
    return new VirtualMailbox(network, clock, await createSecret('work'), changes)
  }

  /** Also ends the documents, since the timer of their awareness would keep the process alive. */
  async close(): Promise<void> {
    await this.network.close()
    for (const documents of this.#documents) for (const doc of documents.values()) doc.destroy()
  }

  /** Virtual ms. */
  get now(): number {
    return this.#clock.now().monotonic
  }

  /** The traffic since the last call. */
  takeTraffic(): Traffic {
    const traffic = this.#traffic
    this.#traffic = { ...noTraffic(), mostCopies: [...this.#boxes.values()][0]?.size ?? 0 }
    return traffic
  }

  /** Resolves with false if the condition has not come true within that many virtual ms. */
  async reaches(holds: () => boolean, within = 300_000): Promise<boolean> {
    for (const end = this.now + within; !holds(); await this.network.advance(lookEvery))
      if (this.now > end) return false
    return true
  }

  /** Lets time pass until the promise settles. Rejects if it never does. */
  async done<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false
    void Promise.allSettled([promise]).then(() => {
      isSettled = true
    })
    if (!(await this.reaches(() => isSettled))) throw new Error('a call has not settled in five virtual minutes')
    return promise
  }

  /** Opens a tab in the browser of that name, and resolves when its room is ready. */
  async enter(name: string): Promise<Person> {
    const page = this.network.page(name)
    const tab = { line: fastLine, isClosed: false }
    const box = mailbox(this.#storageOf(tab), { changes: this.#changes })
    const options = { secret: this.#secret, signaling: '/signal', mailbox: box } as const
    const room = await this.done(page.join('work', options))
    await this.done(room.ready)
    const documents = new Map<string, Doc>()
    this.#documents.push(documents)
    return Object.assign(tab, {
      room,
      document(title: string) {
        const doc = documents.get(title) ?? new ComityProvider(room, title, new Doc()).doc
        documents.set(title, doc)
        return doc
      },
      async write(entries) {
        await room.store.transact({ then: entries.map(([key, value]) => ({ set: key, value })) })
      },
      read: async (key) => (await room.store.get(key))?.value,
      isSaved: () => room.unsaved.current === 0 && observeMailbox(room).current.state === 'current',
      close() {
        tab.isClosed = true
        page.close()
      },
    } satisfies Omit<Person, 'line'>)
  }

  /** A storage with the default limits of a server. */
  #storageOf(tab: { readonly line: LineOptions; readonly isClosed: boolean }): MailboxStorage {
    const freeAt = { up: 0, down: 0 }
    const carry = (direction: 'up' | 'down', bytes: number): Promise<void> => {
      this.#traffic[direction] += bytes
      freeAt[direction] = Math.max(freeAt[direction], this.now) + (bytes * 8_000) / tab.line.bitsPerSecond
      const ms = Math.ceil(freeAt[direction] - this.now + tab.line.roundTrip / 2)
      return new Promise((resolve) => this.#clock.after(ms, resolve))
    }
    /** A closed page gets no answer. */
    const answer = async <T>(value: T, bytes: number): Promise<T> => {
      await carry('down', bytes)
      return tab.isClosed ? new Promise(() => {}) : value
    }
    return {
      list: (box) =>
        carry('up', idBytes).then(() => answer([...this.#copiesOf(box).keys()], this.#copiesOf(box).size * idBytes)),
      get: async (box: string, id: string) => {
        await carry('up', 2 * idBytes)
        const copy = this.#copiesOf(box).get(id)
        return answer(copy, copy?.length ?? 0)
      },
      put: async (box: string, id: string, copy: Uint8Array, replaces: string[]) => {
        const { copyBytes, copies } = defaultMailboxLimits
        if (copy.length > copyBytes) throw this.#refuse('too-large', tooLargeMessage(copy.length, copyBytes))
        this.#traffic.puts += 1
        await carry('up', copy.length + (2 + replaces.length) * idBytes)
        if (tab.isClosed && copy.length > keepaliveMax) return answer(undefined, 0)
        const kept = [...this.#copiesOf(box).keys()].filter((one) => one !== id && !replaces.includes(one))
        if (kept.length >= copies) throw this.#refuse('limit', `the box has ${copies} copies`)
        for (const one of replaces) this.#copiesOf(box).delete(one)
        this.#copiesOf(box).set(id, copy)
        this.#traffic.mostCopies = Math.max(this.#traffic.mostCopies, this.#copiesOf(box).size)
        return answer(undefined, 0)
      },
    }
  }

  #copiesOf(box: string): Map<string, Uint8Array> {
    const copies = this.#boxes.get(box) ?? new Map<string, Uint8Array>()
    this.#boxes.set(box, copies)
    return copies
  }

  #refuse(reason: 'too-large' | 'limit', message: string): MailboxError {
    this.#traffic.refusals += 1
    return new MailboxError(reason, message)
  }
}

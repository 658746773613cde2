/**
 * Which page has the lock of each record, and for whom a record is kept after her page has gone with a draft.
 * The README's "Names in the room" explains the marks.
 */
import type { AnyRoom } from '../app/any-room.js'
import type { LockOptions } from '../client/locks/options.js'
import type { LockEvent } from '../client/locks/watch.js'
import type { Clock } from '../shared/instant.js'
import { holdUntil } from './holds.js'

/** A record stays hers for this long after her page has gone with a draft, ms. */
const keepFor = 10_000

/** Says that this page has a draft under its lock. */
export interface Mark {
  readonly key: string
  readonly peerId: string
  readonly user: string
  readonly since: number
}

export class Editors {
  /** False until the watch has told what was held at its begin, which is later than a view of a lock is live. */
  isLoaded = false
  /** The page that has the lock of each record. */
  readonly holders = new Map<string, string>()
  /** Begins the names of both the locks and the marks, so that one watch has their events in order. */
  readonly #stem: string
  readonly #clock: Clock
  readonly #changed: () => void
  /** Each hold of a mark, by any page. */
  readonly #marks: { readonly name: string; readonly clientId: string; readonly mark: Mark }[] = []
  /** The mark of each holder, and of each page that has just gone. Undefined: this page knows that there is none. */
  readonly #known = new Map<string, Mark | undefined>()
  /** Ends the wait for her next page. */
  readonly #waits = new Map<string, () => void>()
  #room: AnyRoom | undefined

  constructor(prefix: string, clock: Clock, changed: () => void) {
    this.#stem = prefix.slice(0, -1)
    this.#clock = clock
    this.#changed = changed
  }

  /** Ends with the room. */
  async watch(room: AnyRoom, signal: AbortSignal): Promise<void> {
    const events = room.locks.watch(this.#stem)[Symbol.asyncIterator]()
    const forget = (): void => {
      for (const key of this.#waits.keys()) this.#settle(key)
      this.holders.clear()
      this.#known.clear()
      this.#marks.length = 0
    }
    forget()
    this.#room = room
    this.isLoaded = false
    // A watch that begins without locks has no first event. The answer to a later read stands in for it.
    const loaded = (): unknown =>
      this.#clock.after(0, () => {
        this.isLoaded ||= this.#room === room
        this.#changed()
      })
    room.locks.query().then(loaded, loaded)
    signal.addEventListener('abort', () => void events.return?.())
    try {
      for await (const event of { [Symbol.asyncIterator]: () => events }) {
        this.#follow(event)
        this.#changed()
      }
    } finally {
      if (this.#room === room) forget()
      this.#changed()
    }
  }

  /** The records that may have an editor. */
  keys(): string[] {
    return [...this.holders.keys(), ...this.#waits.keys(), ...this.#marks.map(({ mark }) => mark.key)]
  }

  /** A page that has come after hers had gone believes the pages that have seen it go. */
  markOf(key: string): Mark | undefined {
    return this.#known.has(key) ? this.#known.get(key) : this.#marks.find(({ mark }) => mark.key === key)?.mark
  }

  /** True while some page waits for the next page of that user. */
  awaits(key: string, user: string | undefined): boolean {
    return !this.holders.has(key) && this.#marks.some(({ mark }) => mark.key === key && mark.user === user)
  }

  /** Holds that mark until `signal` aborts. */
  mark(mark: Mark, signal: AbortSignal, options?: LockOptions): void {
    holdUntil(this.#room, this.#stem + JSON.stringify(mark), signal, { ...options, mode: 'shared' })
  }

  /** A page of that user has news of the record, so she is done with it. */
  free(key: string, user: string | undefined): void {
    if (!user || this.holders.has(key) || this.markOf(key)?.user !== user) return
    this.#settle(key)
    this.#changed()
  }

  #follow({ name, clientId, type, reason }: LockEvent): void {
    const rest = name.slice(this.#stem.length)
    if (rest[0] === '{') {
      const at = this.#marks.findIndex((one) => one.name === name && one.clientId === clientId)
      if (type !== 'granted') return void (at < 0 || this.#marks.splice(at, 1))
      const mark: Mark = JSON.parse(rest)
      this.#marks.push({ name, clientId, mark })
      if (this.holders.get(mark.key) === clientId) this.#grant(mark.key, clientId)
    } else if (rest[0] === '/') {
      const key = rest.slice(1)
      if (type === 'granted') this.#grant(key, clientId)
      else if (this.holders.delete(key)) this.#keep(key, reason === 'left' ? this.#known.get(key) : undefined)
    }
  }

  #grant(key: string, peerId: string): void {
    const before = this.#known.get(key)
    const { mark } =
      this.#marks.find(({ clientId, mark }) => mark.key === key && clientId === peerId && mark.peerId === peerId) ?? {}
    this.holders.set(key, peerId)
    // Her next page can be too early to learn since when she edits.
    this.#settle(key, mark && before?.user === mark.user ? { ...mark, since: before.since } : mark)
  }

  /** The lock has ended. With a mark, this page waits for her next one, and shows that to pages that come meanwhile. */
  #keep(key: string, mark: Mark | undefined): void {
    this.#settle(key, mark)
    if (!mark) return
    const end = new AbortController()
    const timer = this.#clock.after(keepFor, () => this.free(key, mark.user))
    this.#waits.set(key, () => {
      timer.cancel()
      end.abort()
    })
    this.mark(mark, end.signal, { maxHold: keepFor })
  }

  #settle(key: string, mark?: Mark): void {
    this.#waits.get(key)?.()
    this.#waits.delete(key)
    this.#known.set(key, mark)
  }
}

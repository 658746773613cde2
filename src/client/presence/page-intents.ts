/**
 * The intents of all pages of the room, as this page knows them. No two clocks agree, so times are
 * sent as ms from now. Each page therefore sees the intents of others later than they are, by the
 * time that the message took. If two intents overlap for longer than that, both pages see the
 * conflict. If they overlap for less, a page that sees the conflict tells the other page.
 */
import { decodeValue, encodeValue, type Value } from '../../shared/value.js'
import { LimitExceededError } from '../errors.js'
import type { RoomConnection } from '../page/connection/connection.js'
import type { Declared } from './declarations.js'

/** What a page does or is about to do. */
export interface IntentInfo {
  readonly peerId: string
  readonly resource: string
  readonly action: string
  /** When it begins, on this page's clock (`Date.now()`). */
  readonly from: number
  /** When it ends at the latest. Null: when it is withdrawn. */
  readonly until: number | null
}

/**
 * The arguments of a new intent. Times are in ms, `in` from now. If `duration` is null, the intent
 * lasts until it is withdrawn.
 */
export interface Plan {
  readonly resource: string
  readonly action: string
  readonly in: number
  readonly duration: number | null
}

/** An intent with its begin and end on this page's monotonic clock, ms. */
export interface Planned {
  /** The number of the intent, unique within its page. */
  readonly id: number
  readonly info: IntentInfo
  readonly begin: number
  readonly end: number
}

interface Heard extends Planned {
  /** The intents of other pages that its page sees as conflicts with it. */
  readonly against: readonly Reference[]
}

type Reference = readonly [peerId: string, id: number]

/**
 * Most intents of one page. A page sends all of them to every page whenever one changes, and 64 are
 * about 4 KiB.
 */
export const intentsMax = 64
/**
 * Overlaps shorter than this are told to the other page, ms. It is longer than a message takes on
 * any link that still counts as alive.
 */
const doubtful = 5_000
/** The longest delay that browser timers accept, ms. */
const timerMax = 2 ** 31 - 1
/** Most conflicts that a page tells other pages about. */
const againstMax = 256

export class PageIntents {
  readonly #connection: RoomConnection
  readonly #identity: { readonly peerId: string }
  #lastId = 0
  #own: Planned[] = []
  #others: Heard[] = []
  /** The doubtful conflicts that the other pages were told last, as JSON. */
  #told = '[]'
  readonly #listeners = new Set<() => void>()
  #timer: { cancel(): void } | null = null

  constructor(connection: RoomConnection, identity: { readonly peerId: string }) {
    this.#connection = connection
    this.#identity = identity
    connection.declarations.listen('intents', () => this.#hear())
    this.#hear()
  }

  /** The present peer id of this page. */
  get self(): string {
    return this.#identity.peerId
  }

  listen(changed: () => void): () => void {
    this.#listeners.add(changed)
    return () => this.#listeners.delete(changed)
  }

  /** The intents of all pages, this one included, in the order of their begin. */
  get all(): readonly IntentInfo[] {
    const all = [...this.#own, ...this.#others].sort((a, b) => a.begin - b.begin)
    // The peer id of this page changes when the room merges with another one.
    return all.map((one) =>
      this.isOpen(one) && one.info.peerId !== this.self ? { ...one.info, peerId: this.self } : one.info,
    )
  }

  /** Adds an intent of this page. Throws `LimitExceededError` if there are too many. */
  add({ resource, action, ...plan }: Plan): Planned {
    if (this.#own.length >= intentsMax)
      throw new LimitExceededError(`a page can have at most ${intentsMax} intents`, 'intents', intentsMax)
    this.#lastId += 1
    const planned = this.#plan(this.#lastId, [this.self, resource, action], plan.in, plan.duration)
    this.#own = [...this.#own, planned]
    this.#declare()
    return planned
  }

  /** Resolves with the linked peers that have all intents of this page, after 1 s at the latest. */
  acknowledged(): Promise<readonly string[]> {
    return this.#connection.declarations.acknowledged()
  }

  withdraw(planned: Planned): void {
    if (!this.isOpen(planned)) return
    this.#own = this.#own.filter((one) => one !== planned)
    this.#declare()
  }

  /** True until the intent is withdrawn or over. */
  isOpen(planned: Planned): boolean {
    return this.#own.includes(planned)
  }

  /** The intents of other pages for the same resource at the same time. */
  conflictsOf(own: Planned): readonly IntentInfo[] {
    const isNamed = ({ against }: Heard) => against.some(([peerId, id]) => peerId === this.self && id === own.id)
    return this.#others.filter((other) => overlap(own, other) > 0 || isNamed(other)).map(({ info }) => info)
  }

  get #now(): number {
    return this.#connection.clock.now().monotonic
  }

  #plan(id: number, [peerId, resource, action]: [string, string, string], wait: number, duration: number | null) {
    const { monotonic, wall } = this.#connection.clock.now()
    const until = duration === null ? null : wall + wait + duration
    const info: IntentInfo = { peerId, resource, action, from: wall + wait, until }
    const begin = monotonic + wait
    return { id, info, begin, end: duration === null ? Number.POSITIVE_INFINITY : begin + duration }
  }

  #declare(): void {
    const now = this.#now
    const against = this.#doubtful()
    this.#told = JSON.stringify(against)
    const records = this.#own.map(({ id, info, begin, end }, i): Value => {
      const duration = end === Number.POSITIVE_INFINITY ? null : end - begin
      return [id, info.resource, info.action, begin - now, duration, against[i] ?? []]
    })
    this.#connection.declarations.declare('intents', records.length > 0 ? encodeValue(records) : null, this)
  }

  /** For each intent of this page, the conflicts that the other page may not see. */
  #doubtful(): Reference[][] {
    let left = againstMax
    return this.#own.map((own) => {
      const narrow = this.#others.filter((other) => overlap(own, other) > 0 && overlap(own, other) < doubtful)
      const references = narrow.slice(0, left).map(({ id, info }): Reference => [info.peerId, id])
      left -= references.length
      return references
    })
  }

  #hear(): void {
    const others = this.#connection.declarations.others('intents')
    this.#others = [...others].flatMap(([peerId, declared]) => this.#read(peerId, declared))
    this.#review()
  }

  /** An intent that is sent again keeps the times that it had. */
  #read(peerId: string, { body, madeAt }: Declared): Heard[] {
    const passed = this.#now - madeAt
    return recordsOf(body).map(([id, resource, action, wait, duration, against]) => {
      const known = this.#others.find((one) => one.id === id && one.info.peerId === peerId)
      return { ...(known ?? this.#plan(id, [peerId, resource, action], wait - passed, duration)), against }
    })
  }

  /** Removes intents that are over, and calls the listeners. */
  #review(): void {
    const now = this.#now
    const isOpen = ({ end }: Planned) => end > now
    const before = this.#own.length
    this.#own = this.#own.filter(isOpen)
    this.#others = this.#others.filter(isOpen)
    if (this.#own.length < before || JSON.stringify(this.#doubtful()) !== this.#told) {
      // `#declare` calls the listener of this object, which calls this method again.
      this.#declare()
      return
    }
    this.#timer?.cancel()
    const next = Math.min(...[...this.#own, ...this.#others].map(({ end }) => end))
    const wait = Math.min(next - now, timerMax)
    this.#timer = next < Number.POSITIVE_INFINITY ? this.#connection.clock.after(wait, () => this.#review()) : null
    for (const changed of [...this.#listeners]) changed()
  }
}

/** How long two intents last together, ms. Negative if they do not overlap. */
function overlap(a: Planned, b: Planned): number {
  if (a.info.resource !== b.info.resource) return -1
  return Math.min(a.end, b.end) - Math.max(a.begin, b.begin)
}

type Record = [number, string, string, number, number | null, Reference[]]

/** Empty if the bytes are not what this version sends. */
function recordsOf(body: Uint8Array): readonly Record[] {
  try {
    const records = decodeValue(body)
    return Array.isArray(records) && records.every(isRecord) ? records : []
  } catch {
    return []
  }
}

function isRecord(value: unknown): value is Record {
  if (!Array.isArray(value)) return false
  const [id, resource, action, wait, duration, against] = value
  const isText = typeof resource === 'string' && typeof action === 'string'
  const isTime = Number.isFinite(wait) && (duration === null || Number.isFinite(duration))
  return Number.isSafeInteger(id) && isText && isTime && Array.isArray(against) && against.every(Array.isArray)
}

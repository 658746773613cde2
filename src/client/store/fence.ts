/**
 * Fencing for resources outside the room, such as a database, a server or a device. Uses no browser
 * API.
 */
import { StaleFenceError } from '../errors.js'

/**
 * The lock that a writer claims to hold: its `Lock`, or the name, the token and the room sent by
 * the writer.
 */
export interface FenceClaim {
  readonly name: string
  /** `lock.token`, a safe integer above 0. */
  readonly token: number
  /**
   * The room of the lock. Tokens of different rooms cannot be compared. Default: '', for a resource
   * that serves one room.
   */
  readonly room?: string
}

/** What a fence remembers, as plain data that can be stored as JSON. */
export interface FenceState {
  readonly version: 1
  readonly rooms: readonly {
    readonly room: string
    /** The newest token that was forgotten. Names that are not listed had no token above it. */
    readonly floor: number
    /** Each name with the newest token that was accepted. */
    readonly tokens: readonly (readonly [name: string, token: number])[]
  }[]
}

export interface FenceOptions {
  /**
   * The `state()` of an earlier fence. Without it, a restarted resource accepts writes of former
   * holders.
   */
  state?: FenceState
  /**
   * How many names are remembered for each room. Default: no limit. When there are more, the name
   * with the oldest token is forgotten, and the fence refuses tokens older than that one for all
   * names that it does not remember. So no write of a former holder is accepted, but a holder that
   * has not written for long may have to acquire its lock again.
   */
  maxNames?: number
}

/**
 * Protects a resource outside the room (T2). It remembers the newest accepted token of each lock
 * and refuses older ones. So a holder that slept in the middle of its work cannot overwrite the
 * writes of its successor. M. Kleppmann describes such tokens in "How to do distributed locking"
 * (2016).
 *
 * The tokens must live as long as the data: store `state()` in the transaction that writes.
 */
export interface ResourceFence {
  /**
   * Accepts a write and remembers its token. Throws `StaleFenceError` if a newer token of that lock
   * was accepted before.
   */
  admit(claim: FenceClaim): void
  admit(name: string, token: number): void
  /**
   * Throws as `admit` does, but remembers nothing. Use it before costly work; only `admit` protects
   * a write.
   */
  check(claim: FenceClaim): void
  check(name: string, token: number): void
  /** Returns a copy of what the fence remembers. */
  state(): FenceState
}

/**
 * Creates a fence for a resource outside the room; see `ResourceFence`. Runs anywhere. Throws
 * `TypeError` or `RangeError` for wrong options.
 */
export function createFence(options: FenceOptions = {}): ResourceFence {
  return new TokenFence(options)
}

interface RoomTokens {
  floor: number
  readonly tokens: Map<string, number>
}

class TokenFence implements ResourceFence {
  readonly #rooms = new Map<string, RoomTokens>()
  readonly #maxNames: number

  constructor(options: FenceOptions) {
    if (typeof options !== 'object' || options === null || Array.isArray(options))
      throw new TypeError('options: expected an object')
    const { state, maxNames = Number.POSITIVE_INFINITY } = options
    if (typeof maxNames !== 'number') throw new TypeError(`options.maxNames: expected a number, got ${typeof maxNames}`)
    if (maxNames !== Number.POSITIVE_INFINITY && !(Number.isInteger(maxNames) && maxNames > 0)) {
      throw new RangeError(`options.maxNames: expected a whole number above 0, got ${maxNames}`)
    }
    this.#maxNames = maxNames
    if (state !== undefined) this.#restore(state)
  }

  get [Symbol.toStringTag](): string {
    return 'ResourceFence'
  }

  admit(first: FenceClaim | string, second?: number): void {
    const { room, name, token } = claimOf(first, second)
    this.#refuseStale(room, name, token)
    this.#remember(this.#tokensOf(room), name, token)
  }

  check(first: FenceClaim | string, second?: number): void {
    const { room, name, token } = claimOf(first, second)
    this.#refuseStale(room, name, token)
  }

  state(): FenceState {
    const rooms = [...this.#rooms].map(([room, { floor, tokens }]) => ({ room, floor, tokens: [...tokens] }))
    return { version: 1, rooms }
  }

  #refuseStale(room: string, name: string, token: number): void {
    const known = this.#rooms.get(room)
    const newest = known?.tokens.get(name) ?? known?.floor ?? 0
    if (token >= newest) return
    const message = `token ${token} of the lock ${JSON.stringify(name)} is older than ${newest}, the newest accepted`
    throw new StaleFenceError(message, newest)
  }

  #tokensOf(room: string): RoomTokens {
    const known = this.#rooms.get(room) ?? { floor: 0, tokens: new Map() }
    this.#rooms.set(room, known)
    return known
  }

  #remember(known: RoomTokens, name: string, token: number): void {
    known.tokens.set(name, token)
    if (known.tokens.size <= this.#maxNames) return
    // The name with the oldest token goes, not the one unused for longest. Otherwise the floor
    // could rise above valid tokens of names that were not shown yet.
    const oldest = [...known.tokens].reduce((oldest, entry) => (entry[1] < oldest[1] ? entry : oldest))
    known.tokens.delete(oldest[0])
    known.floor = Math.max(known.floor, oldest[1])
  }

  #restore(state: FenceState): void {
    if (typeof state !== 'object' || state === null || state.version !== 1 || !Array.isArray(state.rooms)) {
      throw new TypeError('options.state: expected a result of state()')
    }
    for (const { room, floor, tokens } of state.rooms) {
      if (typeof room !== 'string' || !isToken(floor, 0) || !Array.isArray(tokens)) {
        throw new TypeError('options.state: expected a result of state()')
      }
      const known = this.#tokensOf(room)
      known.floor = floor
      for (const [name, token] of tokens) {
        checkClaim(name, token, room, 'options.state: ')
        this.#remember(known, name, token)
      }
    }
  }
}

function claimOf(first: unknown, second: unknown): Required<FenceClaim> {
  if (typeof first === 'string') return checkClaim(first, second, '')
  if (typeof first !== 'object' || first === null) {
    throw new TypeError(`claim: expected a lock, or its name and token, got ${first === null ? 'null' : typeof first}`)
  }
  const { name, token, room = '' } = first as Partial<Record<keyof FenceClaim, unknown>>
  return checkClaim(name, token, room)
}

function checkClaim(name: unknown, token: unknown, room: unknown, where = ''): Required<FenceClaim> {
  if (typeof name !== 'string') throw new TypeError(`${where}name: expected a string, got ${typeof name}`)
  if (typeof room !== 'string') throw new TypeError(`${where}room: expected a string, got ${typeof room}`)
  if (typeof token !== 'number') throw new TypeError(`${where}token: expected a number, got ${typeof token}`)
  if (!isToken(token, 1)) throw new RangeError(`${where}token: expected a safe integer above 0, got ${token}`)
  return { name, token, room }
}

function isToken(value: unknown, min: number): value is number {
  return Number.isSafeInteger(value) && Number(value) >= min
}

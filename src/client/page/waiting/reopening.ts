/** Lets a page with `partition: 'reopen'` go on without the missing members, at the start of a visit only (N12). */
import type { RoomConnection } from '../connection/connection.js'
import { knowsKeeper, type Surroundings, type Waiting } from './waiting.js'

/** The page goes on this long after signaling has answered, ms. A member that is online has shown itself by then. */
const reopenAfter = 3_000
/** A refused attempt is repeated after this share of the wait so far, since each one sends probes; and within so many ms. */
const retryShare = 0.1
const retryMax = 5_000
/** `onWaiting` says `loading` for this long after that answer at most, ms. A saved state is forked after 10 s. */
const doneWithin = 12_000

export interface ReopeningOptions {
  readonly connection: RoomConnection
  surroundings(): Surroundings
  /** Begins a new history with the peers in reach. Rejects if a member that is out of reach answers. */
  goOn(): Promise<unknown>
  /** A visit has to begin. The server's list is from before the sleep, and only a new socket brings a new one. */
  woke(): void
}

/** How a page begins its visits: as `Reopening` does, or with a mailbox. Its peer chooses once. */
export interface VisitStart {
  /** True if the page's browser has the room, or a merge's saved state. */
  hasRoom: boolean
  /** A visit begins. It is open for a fork as long as the connection keeps the page's calls. */
  begin(hasSlept?: boolean): void
  /** A server or a transport may have answered just now. */
  answered(): void
  /** Takes the reason of a wait, and goes on if that is due. Returns the reason to tell. */
  review(why: Waiting, surroundings: Surroundings): Waiting
}

export class Reopening implements VisitStart {
  hasRoom = false
  readonly #options: ReopeningOptions
  /** Since when signaling answers, and the earliest time for the next attempt: ms of monotonic time. */
  #answeredAt: number | null = null
  #retryAt = 0
  /** Whether the present worker looks for the others. Null before its first status. */
  #isLooking: boolean | null = null

  constructor(options: ReopeningOptions) {
    this.#options = options
    options.connection.listen({
      status: ({ phase, isLooking = false }) => {
        const before = this.#isLooking
        this.hasRoom ||= phase === 'ready'
        if (before === null) this.answered()
        else if (isLooking && !before) options.woke()
        this.#isLooking = isLooking
      },
    })
  }

  begin(): void {
    this.#options.connection.keepCalls()
    this.#answeredAt = this.#isLooking = null
    this.#retryAt = 0
  }

  answered(): void {
    const { connection, surroundings } = this.#options
    const { answer, shown } = surroundings()
    if (!answer) return
    connection.calls.dueSince = this.#answeredAt ??= this.#now
    connection.notify({ type: 'shown', peerIds: answer === 'server' ? shown : null })
  }

  review(why: Waiting, surroundings: Surroundings): Waiting {
    const { connection, goOn } = this.#options
    const now = this.#now
    if (surroundings.answer) connection.calls.dueSince = this.#answeredAt ??= now
    else this.#answeredAt = null
    if (this.#answeredAt === null || !connection.keepsCalls || !this.hasRoom || knowsKeeper(surroundings)) return why
    if (why.reason === 'loading') return why
    if (now >= Math.max(this.#answeredAt + reopenAfter, this.#retryAt)) {
      const pause = Math.min(retryMax, (now - this.#answeredAt) * retryShare)
      const retry = (): void => {
        this.#retryAt = this.#now + pause
      }
      this.#retryAt = Number.POSITIVE_INFINITY
      goOn().then(retry, retry)
    }
    return why.reason === 'unreachable' || now > this.#answeredAt + doneWithin
      ? why
      : { reason: 'loading', missing: [] }
  }

  get #now(): number {
    return this.#options.connection.clock.now().monotonic
  }
}

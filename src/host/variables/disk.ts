/**
 * Keeps a replica of the room's variables equal to the copy on the browser's disk. All tabs of the
 * browser share that copy.
 */
import type { Batch } from '../../replica/batch.js'
import { meet, stateOfDisk } from '../../replica/meeting.js'
import { decodeMessage, encodeMessage } from '../../replica/message.js'
import { printOf, type Replica, type State } from '../../replica/replica.js'
import { hasUnread } from '../../replica/unread.js'
import type { Clock, Timer } from '../../shared/instant.js'
import type { VariableStorage } from '../../storage/variables.js'

/** What a closed page has left behind under a key. */
export interface Leftover {
  readonly key: string
  readonly batches: readonly Batch[]
}

/** The result of an exchange with the disk. */
export interface Exchange<Seen> {
  /** The last result of the option `seen`. */
  readonly seen: Seen
  /** False: the disk was equal to the replica already. */
  readonly isChanged: boolean
  /** What the disk has. Null: nothing that the replica lacks. */
  readonly state: State | null
  /** The keys of leftovers that are on the disk now. */
  readonly taken: readonly string[]
}

export interface VariablesDiskOptions<Seen> {
  readonly replica: Replica
  readonly storage: VariableStorage
  readonly clock: Clock
  /**
   * Called before and within the transaction, which saves all that the replica has at that moment.
   * The last result counts.
   */
  readonly seen: () => Seen
  /** True if that result of `seen` may count only after a flush. */
  readonly needsFlush: (seen: Seen) => boolean
  /** Called after each exchange. */
  readonly exchanged: (exchange: Exchange<Seen>) => void
  /** Called with a `StorageFault`. Nothing is saved after it. */
  readonly onFailed: (error: unknown) => void
}

/**
 * A change is written after this long, ms, together with all that follow within that time. A write
 * takes processor time from the pages that are about to show the change.
 */
const writeAfter = 5
/**
 * The same for updates of other peers, for which no `set` waits, ms. Too short for a person to replace
 * such a value and close the page before the disk has it.
 */
const writeOthersAfter = 25

export class VariablesDisk<Seen> {
  readonly #options: VariablesDiskOptions<Seen>
  /** Leftovers that are not on the disk yet. */
  #left: readonly Leftover[] = []
  #isLoaded = false
  #isExchanging = false
  /** The disk and the replica may differ. */
  #isStale = false
  #write: { readonly timer: Timer; readonly isAwaited: boolean } | null = null
  #isStopped = false

  constructor(options: VariablesDiskOptions<Seen>) {
    this.#options = options
  }

  /** True once the replica has all that the disk had, and all that closed pages have left. */
  get isReady(): boolean {
    return this.#isLoaded && this.#left.length === 0
  }

  /** Saves what a closed page has left. Malformed batches are skipped. */
  addLeftover({ key, batches }: Leftover): void {
    this.#left = [...this.#left, { key, batches: batches.filter(isBatch) }]
    this.compare()
  }

  /** Compares the replica with the disk now, or after the exchange that is under way. */
  compare(): void {
    this.#isStale = true
    if (!this.#isExchanging) void this.#exchangeAll()
  }

  /** The replica has changed: plans a write. `isAwaited`: a `set` of the page waits for it. */
  save(isAwaited: boolean): void {
    if (this.#write && (this.#write.isAwaited || !isAwaited)) return
    this.#write?.timer.cancel()
    const timer = this.#options.clock.after(isAwaited ? writeAfter : writeOthersAfter, () => {
      this.#write = null
      this.compare()
    })
    this.#write = { timer, isAwaited }
  }

  stop(): void {
    this.#isStopped = true
    this.#options.storage.close()
  }

  /** One transaction after the other. Each has all changes since the one before. */
  async #exchangeAll(): Promise<void> {
    this.#isExchanging = true
    try {
      while (this.#isStale && !this.#isStopped) await this.#exchange()
    } catch (error) {
      this.#options.onFailed(error)
    } finally {
      this.#isExchanging = false
    }
  }

  async #exchange(): Promise<void> {
    const { replica, storage, needsFlush, exchanged } = this.#options
    let left: readonly Leftover[] = []
    let seen = this.#options.seen()
    const flushes = needsFlush(seen)
    /** The replica's fingerprint in the transaction, and that of the disk after it. */
    const prints: { mine: number | null; merged?: number } = { mine: null }
    // The replica may change before the transaction begins, so this is repeated within it.
    const begin = () => {
      // An update of an unread variable needs the names on the disk, so it takes a second exchange.
      this.#isStale = !this.#isLoaded && this.#left.some(({ batches }) => batches.some(hasUnread))
      left = this.#isStale ? [] : this.#left
      const now = this.#options.seen()
      // A transaction cannot change its durability, so the next one flushes.
      if (!flushes && needsFlush(now)) this.#isStale = true
      else seen = now
    }
    const result = await storage.exchange({
      flushes,
      print: () => {
        begin()
        prints.mine = left.length > 0 ? null : printOf(replica)
        return prints.mine
      },
      meet: (there) => {
        begin()
        const batches = left.flatMap((one) => one.batches)
        const meeting = meet(replica, there, batches)
        prints.merged = meeting.print
        return meeting
      },
    })
    if (this.#isStopped) return
    this.#left = this.#left.filter((one) => !left.includes(one))
    this.#isLoaded = true
    const state = result && prints.merged !== prints.mine ? stateOfDisk(result.next, result.read) : null
    exchanged({ seen, isChanged: result !== null, state, taken: left.map(({ key }) => key) })
  }
}

/** A batch that a page has left may be of another version, or damaged. */
function isBatch(batch: Batch): boolean {
  try {
    return decodeMessage(encodeMessage({ type: 'batch', batch })) !== null
  } catch {
    return false
  }
}

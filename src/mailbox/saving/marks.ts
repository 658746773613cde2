/** The mark of this page's unsent work, and what it knows of the marks of its browser's other pages (X8). */
import type { EntryPeer } from '../../client/entry-peer.js'
import { StorageError } from '../../client/errors.js'
import { elapsedAtMost } from '../../shared/instant.js'
import { type Mark, type MarkStore, type StoredMarks, trackedKey } from '../../shared/unsent-marks.js'

/** A write that the disk has refused is tried again after this long, ms. A full disk does not recover sooner. */
const writeAgainAfter = 5_000
/** Another page has this long to show that it runs, ms. It needs a few, and its worker gets as long (L4). */
const answersWithin = 2_500
/** A timer that is so much late shows that this page has stood still itself, ms. The answer may wait behind it. */
const lateBy = 250

export class Marks {
  /** Why this page's mark is not on the disk. */
  error: StorageError | undefined
  /** The peers of all marks of other pages that this page has read. */
  readonly peerIds: Set<string> = new Set()
  /** Never rejects. */
  readonly firstRead: Promise<void>
  readonly #peer: EntryPeer
  readonly #store: MarkStore
  readonly #changed: () => void
  #key: string
  /** Null until the first read has ended. */
  #stored: StoredMarks | null = null
  /** The keys whose work this page has made its own. With `trackedKey` that is all work from before the first mark. */
  readonly #adopted = new Set<string>()
  /** Those of them that `clear` has yet to settle. */
  #due: string[] = []
  /** The last mark that this page has begun to write, as JSON. */
  #own: { readonly text: string; isStored: boolean; retryAt: number } | null = null
  /** As in `Mark`. */
  #since: number | undefined
  #reads = 0
  /** The keys of the marks whose pages were asked in the last `answersWithin`. */
  readonly #asked = new Set<string>()

  constructor(peer: EntryPeer, store: MarkStore, changed: () => void) {
    this.#peer = peer
    this.#store = store
    this.#changed = changed
    this.#key = store.claim(this.#lost)
    store.watch(() => void this.read())
    this.firstRead = this.read()
  }

  get isRead(): boolean {
    return this.#stored !== null
  }

  /** False while a mark is on its way to the disk. */
  get isStored(): boolean {
    return this.#own?.isStored ?? true
  }

  /** True if the browser may have work from before its first mark. */
  get hasUntracked(): boolean {
    return this.#stored?.isTracked === false && !this.#adopted.has(trackedKey)
  }

  /** As `all`, without the waiting work of living pages, for which their first marks speak. */
  get others(): StoredMarks['marks'] {
    return this.all.filter(({ mark, isOrphan }) => isOrphan || !mark.waiting)
  }

  /** The marks that this page has not adopted. */
  get all(): StoredMarks['marks'] {
    return this.#stored?.marks.filter(({ key }) => key !== this.#key && !this.#adopted.has(key)) ?? []
  }

  /** When the browser's oldest unsent work was done, ms since 1970. Infinity if no mark says so. */
  get since(): number {
    const marks = this.all.concat(this.#stored?.marks.filter(({ key }) => this.#due.includes(key)) ?? [])
    return Math.min(...[this.#since, ...marks.map(({ mark }) => mark.since)].flatMap((since) => since ?? []))
  }

  /** Writes this page's mark, unless the disk has that one. */
  set(given: Mark): void {
    const { monotonic: now, wall } = this.#peer.connection.clock.now()
    this.#since ??= wall
    const mark = { ...given, since: this.#since }
    const text = JSON.stringify(mark)
    if (text === this.#own?.text && now < this.#own.retryAt) return
    const own = { text, isStored: false, retryAt: Number.POSITIVE_INFINITY }
    this.#own = own
    this.#store
      .write([[this.#key, mark]])
      .then(
        () => {
          own.isStored = true
          this.error = undefined
        },
        (cause) => {
          own.retryAt = now + writeAgainAfter
          this.error = new StorageError(`this browser cannot note that it has unsent work: ${cause}`)
        },
      )
      .then(this.#changed)
  }

  /** iOS suspends a tab without an event, and that tab keeps its locks. So its mark has to be taken from it. */
  askOthers(): void {
    const { clock } = this.#peer.connection
    for (const { key, isOrphan } of this.others) {
      if (isOrphan || this.#asked.has(key)) continue
      const since = clock.now()
      this.#asked.add(key)
      this.#store.ask(key)
      clock.after(answersWithin, () => {
        this.#asked.delete(key)
        if (elapsedAtMost(since, clock.now()) < answersWithin + lateBy) this.#store.takeIfSilent(key)
      })
    }
  }

  /** This page has stood still, and another one may remove its mark. */
  readonly #lost = (): void => {
    this.renew(false)
    this.#changed()
  }

  /** The work of that mark is this page's own now, so the next `clear` removes it. */
  adopt(key: string): void {
    this.#adopted.add(key)
    this.#due.push(key)
  }

  /** A server has all work of this page. If the disk refuses, the marks stay set needlessly. */
  clear(): void {
    const keys = this.#due.splice(0).concat(this.#own ? this.#key : [])
    this.#own = null
    this.error = this.#since = undefined
    if (keys.length > 0) this.#store.write(keys.map((key) => [key, key === trackedKey || null])).catch(() => {})
  }

  /**
   * The page is suspended, or runs again. Another tab may adopt and remove the mark of a suspended page at any time,
   * so later work gets another key.
   */
  renew(isSuspended: boolean): void {
    if (this.#own && !isSuspended) this.adopt(this.#key)
    this.#store.release()
    this.#key = this.#store.claim(this.#lost)
    this.#own = null
    if (isSuspended) this.#store.release()
  }

  /** The room has ended, so another page may adopt the mark. Unless `isClosed`, later work is still marked. */
  end(isClosed: boolean): void {
    if (isClosed) this.#store.close()
    else this.#store.release()
  }

  /** Never rejects. */
  async read(): Promise<void> {
    const read = ++this.#reads
    const stored = await this.#store.read().catch(() => this.#stored ?? { isTracked: false, marks: [] })
    if (read !== this.#reads) return
    this.#stored = stored
    for (const { mark } of this.others) this.peerIds.add(mark.peerId)
    this.#changed()
  }
}

/** Stores the room before each large deletion of this page at once, and files it before that deletion counts as saved. */
import { StorageError } from '../client/errors.js'
import type { Timer } from '../shared/instant.js'
import type { FilerParts } from './filer.js'
import type { Deletion } from './journal.js'
import { isLarge, pauseAfter, retryAfter } from './pace.js'
import { hasKeeper, isInStep, mailboxOf } from './room-saving.js'
import type { WaitingStore } from './waiting-store.js'

/** The longest that a version keeps the room from `saved`, ms: a large one on a slow line. */
const holdMax = 10_000
/** The most versions that wait, as many as `thin` prefers. */
const waitingMax = 6
/** Versions that wait for the pace go to the disk at this mean speed, bytes per ms. An app may delete without a pause. */
const diskBytesPerMs = 250
/** The longest pause for that, ms. */
const diskPauseMax = 5_000

interface Loss {
  readonly key: string
  readonly deletion: Pick<Deletion, 'bytes' | 'before'>
  readonly knownAt: number
  /** As in `StoredVersion`. */
  readonly at: number | undefined
  /** The monotonic time from which it may be filed, ms. */
  dueAt: number
  /** Its upload has had its time before `saved`. */
  hasHeld?: boolean
}

export class OwnLosses {
  /** The number of steps of large deletions so far. */
  count = 0
  readonly #parts: FilerParts
  readonly #store: WaitingStore
  readonly #onFiled: () => void
  /** The oldest first. */
  #waiting: Loss[] = []
  /** The present deletion. It has a loss once it is large. */
  #last: { readonly deletion: Deletion; readonly knownAt: number; loss?: Loss } | undefined
  /** The last loss that was due, and the monotonic time until which a similar one waits, ms. */
  #pace = { bytes: 0, until: 0 }
  #diskFreeAt = 0
  #retryAt = 0
  #failures = 0
  #wasInStep = false
  #timer: Timer | undefined
  /** Settles after the last step that was begun. */
  #steps: Promise<void> = Promise.resolve()

  /** `onFiled` is called when the newest version may be an earlier state. */
  constructor(parts: FilerParts, store: WaitingStore, onFiled: () => void) {
    const mailbox = mailboxOf(parts.room())
    this.#parts = parts
    this.#store = store
    this.#onFiled = onFiled
    this.#adopt()
    for (const status of [mailbox.status, mailbox.saving.status]) status.subscribe(() => this.#follow())
    parts.peer.connection.listen({ ended: () => this.#timer?.cancel() })
  }

  /** Call it at each step of a deletion. */
  deleted(deletion: Deletion): void {
    const { activity, room, every } = this.#parts
    if (this.#last?.deletion !== deletion) this.#last = { deletion, knownAt: this.#store.knownAt }
    if (!deletion.hasEmptied && !isLarge(deletion.bytes, deletion.size)) return
    // A restore has filed the room.
    if (activity.isRestoring || hasKeeper(room())) return
    this.count += 1
    const isNew = !this.#last.loss
    this.#last.loss ??= {
      key: this.#store.newKey(),
      deletion,
      knownAt: this.#last.knownAt,
      at: this.#parts.peer.connection.clock.now().wall,
      dueAt: this.#pace.until,
    }
    const { loss } = this.#last
    // A person who tidies up causes one version in `every`, unless a much larger loss follows.
    if (deletion.bytes > 2 * this.#pace.bytes) loss.dueAt = 0
    if (loss.dueAt <= this.#now) this.#pace = { bytes: deletion.bytes, until: this.#now + every }
    if (isNew) this.#add(loss, deletion.size)
    this.#look()
  }

  /** Resolves when the versions that wait are filed, or cannot be now. Never rejects. */
  async hurry(): Promise<void> {
    this.#adopt()
    await this.#steps
    for (const loss of this.#waiting) loss.dueAt = 0
    this.#retryAt = 0
    await this.#next(() => this.#fileDue())
  }

  get #now(): number {
    return this.#parts.peer.connection.clock.now().monotonic
  }

  #next(step: () => Promise<void>): Promise<void> {
    this.#steps = this.#steps.then(step).then(() => this.#look())
    return this.#steps
  }

  /** Takes over what other pages of this browser have stored. */
  #adopt(): void {
    void this.#next(async () => {
      const stored = (await this.#store.read()).filter(([key]) => !this.#waiting.some((one) => one.key === key))
      const losses = stored.map(([key, { exported, bytes, knownAt, at }]) => ({
        ...{ key, knownAt, at, dueAt: 0 },
        deletion: { bytes, before: () => exported },
      }))
      this.#waiting.unshift(...losses)
    })
  }

  #follow(): void {
    const [wasInStep, isNow] = [this.#wasInStep, isInStep(this.#parts.room())]
    this.#wasInStep = isNow
    if (wasInStep || !isNow) return
    for (const loss of this.#waiting) loss.hasHeld = false
    this.#retryAt = 0
    this.#look()
    this.#adopt()
  }

  /** The newest loss stays, since a person notices a mistake at once. Beside it the largest ones do. */
  #add(loss: Loss, size: number): void {
    const bySize = [...this.#waiting].sort((a, b) => b.deletion.bytes - a.deletion.bytes)
    const paced = bySize.filter(({ dueAt }) => dueAt > this.#now)
    const spared = (paced[0]?.deletion.bytes ?? 0) > loss.deletion.bytes ? 1 : 0
    for (const one of [...paced.slice(spared), ...bySize.slice(waitingMax - 1)]) this.#remove(one)
    this.#waiting.push(loss)
    this.#hold(this.#write(loss, size))
  }

  async #write(loss: Loss, size: number): Promise<void> {
    const { peer, onError } = this.#parts
    const { key, deletion, knownAt, at, dueAt } = loss
    const pause = dueAt > this.#now ? Math.ceil(this.#diskFreeAt - this.#now) : 0
    if (pause > 0) await new Promise<void>((resolve) => peer.connection.clock.after(pause, resolve))
    if (!this.#waiting.includes(loss)) return
    this.#diskFreeAt = this.#now + Math.min(size / diskBytesPerMs, diskPauseMax)
    try {
      await this.#store.write(key, { exported: deletion.before(), bytes: deletion.bytes, knownAt, at })
    } catch (cause) {
      if (!peer.connection.ended) onError(new StorageError(`this browser cannot store a version that waits: ${cause}`))
    }
  }

  #remove(loss: Loss): void {
    this.#waiting = this.#waiting.filter((one) => one !== loss)
    this.#store.remove(loss.key)
  }

  /** Counts in `room.unsaved` until `work` has settled, or has taken too long. */
  #hold(work: Promise<void>): void {
    const { unsaved, clock } = this.#parts.peer.connection
    const uncount = unsaved.add()
    let timer: Timer | undefined
    const late = new Promise<void>((resolve) => {
      timer = clock.after(holdMax, resolve)
    })
    void Promise.race([work, late]).then(() => {
      timer?.cancel()
      uncount()
    })
  }

  /** `observeSaving` tells why a page is not in step, and `#follow` comes here when it is again. */
  #look(): void {
    const { peer, room } = this.#parts
    this.#timer?.cancel()
    if (peer.connection.ended || this.#waiting.length === 0 || !isInStep(room())) return
    const fresh = this.#waiting.filter(({ dueAt, hasHeld }) => !hasHeld && Math.max(dueAt, this.#retryAt) <= this.#now)
    for (const loss of fresh) loss.hasHeld = true
    const file = (): Promise<void> => this.#next(() => this.#fileDue())
    const at = Math.max(this.#retryAt, Math.min(...this.#waiting.map(({ dueAt }) => dueAt)))
    if (fresh.length > 0) this.#hold(file())
    else this.#timer = peer.connection.clock.after(Math.ceil(Math.max(0, at - this.#now)), file)
  }

  async #fileDue(): Promise<void> {
    const { room, every, inTurn, onError } = this.#parts
    for (const loss of this.#waiting.filter(({ dueAt }) => Math.max(dueAt, this.#retryAt) <= this.#now)) {
      if (!isInStep(room())) return
      loss.hasHeld = true
      try {
        await inTurn(() => this.#file(loss))
        this.#failures = 0
      } catch (error) {
        const { reason } = Object(error)
        // The page may be offline, and not know it yet.
        if (reason !== 'unreachable' && room().status !== 'left' && !room().error) onError(error as Error)
        if (reason !== 'too-large') {
          this.#retryAt = this.#now + retryAfter(error, every, this.#failures++)
          return
        }
      }
      this.#remove(loss)
    }
  }

  /** Uploads nothing if another page of this browser has. */
  async #file({ deletion, knownAt, at }: Loss): Promise<void> {
    const { shelf, room, every, stateOf } = this.#parts
    const [state, all, since] = [await stateOf(deletion.before()), await shelf.list(), await shelf.timeOf(knownAt)]
    if (all.some(({ digest, endedAt = since }) => digest === state.digest && endedAt >= since)) return
    if (!(await shelf.fileUnlessOutdated(state, room().user, knownAt, { capturedAt: at }))) return
    this.#pace.until = Math.max(this.#pace.until, this.#now + pauseAfter(all.at(-1), every))
    this.#onFiled()
  }
}

/** The lock of one open record: taking it, asking for it, and giving it up. */
import type { AnyRoom } from '../app/any-room.js'
import type { Lock } from '../client/locks/lock.js'
import type { LockObservation } from '../client/locks/observation.js'
import type { LockOptions } from '../client/locks/options.js'
import type { Clock, Timer } from '../shared/instant.js'
import type { Company } from './company.js'
import type { Colleague, RecordEditor } from './types.js'

/** The lock passes to the first asker after this long without an answer, ms. */
export const askFor = 30_000
/** The pause before a request that has failed is made again, ms. */
const againAfter = 1_000
/** A takeover that has waited this long for the room is no longer meant, ms. */
const takeWithin = 10_000

interface Listener {
  changed(): void
  /** The lock has come to this page or has left another one, so the record may have changed. */
  passed(): void
}

export class Turn {
  notice: 'declined' | 'takenOver' | null = null
  readonly #key: string
  readonly #company: Company
  readonly #clock: Clock
  readonly #listener: Listener
  /** The last view that was live. */
  #view: LockObservation | undefined
  #lock: Lock | undefined
  #request: { readonly end: AbortController; readonly isAsk: boolean } | undefined
  /** True from her change until she is done or a colleague has the lock. The page then takes a free lock. */
  #isWanted = false
  #pause: Timer | undefined
  #patience: { readonly holder: string; readonly timer: Timer } | undefined

  constructor(key: string, company: Company, clock: Clock, listener: Listener, signal: AbortSignal) {
    this.#key = key
    this.#company = company
    this.#clock = clock
    this.#listener = listener
    company.changed.add(() => this.#review(), signal)
    company.heard.add((news, from) => {
      if (news.key !== key || !news.isDeclined || from !== this.holder || !this.isAsking) return
      this.withdraw()
      this.notice = 'declined'
      listener.changed()
    }, signal)
    signal.addEventListener('abort', () => this.release())
  }

  /** Call it once for each room. */
  enter(room: AnyRoom, signal: AbortSignal): void {
    this.#view = undefined
    const follow = (view: LockObservation): void => {
      const before = this.holder
      if (view.isLive) this.#view = view
      if (before && before !== this.holder) {
        this.notice = null
        this.#listener.passed()
      }
      this.#review()
    }
    room.locks.observe(this.#company.prefix + this.#key).subscribe(follow, { signal })
  }

  get hasLock(): boolean {
    return this.#lock?.state === 'held'
  }

  get isAsking(): boolean {
    return Boolean(this.#request?.isAsk)
  }

  /** The other page that has the lock. */
  get holder(): string | undefined {
    const { room, isConnected } = this.#company
    const holder = room && isConnected ? this.#view?.holder : undefined
    return holder && holder !== room?.peerId ? holder : undefined
  }

  get editor(): RecordEditor | null {
    const user = this.holder && this.#view?.user
    if (!user) return null
    const since = Number(Object(this.#view?.attributes).since)
    return { ...this.#company.personOf(user), isSelf: user === this.#company.room?.user, since }
  }

  get asker(): Colleague | null {
    const user = this.hasLock && this.#company.userAt(this.#view?.waiters[0])
    return user ? this.#company.personOf(user) : null
  }

  /** She has changed the record, or has come back to her draft. */
  want(): void {
    this.#isWanted = true
    this.#review()
  }

  ask(): void {
    if (this.holder && !this.isAsking) this.#acquire({}, true)
  }

  withdraw(): void {
    if (!this.isAsking) return
    this.#endRequest()
    this.#review()
  }

  takeOver(): void {
    if (this.holder) this.#acquire({ steal: true, timeout: takeWithin })
  }

  decline(): void {
    const asker = this.#view?.waiters[0]
    if (this.#lock && asker) this.#company.tell({ key: this.#key, isDeclined: true }, asker)
  }

  release(): void {
    const lock = this.#lock
    this.#lock = undefined
    this.#isWanted = false
    this.#endRequest()
    // A lock that the room does not hear of ends with its lease.
    lock?.release().catch(() => {})
    this.#review()
  }

  #review(): void {
    const { room, isLive } = this.#company
    if (this.editor?.isSelf === false && !this.#lock) this.#isWanted = false
    const isFree = isLive && this.#view && !this.#view.holder
    if (this.#isWanted && isFree && !this.#lock && !this.#request && !this.#pause) this.#acquire({ ifAvailable: true })

    // Each holder gets the whole time to answer, and only while the room can tell her of the request.
    const awaited = isLive && this.isAsking && this.#view?.waiters[0] === room?.peerId ? this.holder : undefined
    if (awaited !== this.#patience?.holder) {
      this.#patience?.timer.cancel()
      this.#patience = awaited
        ? { holder: awaited, timer: this.#clock.after(askFor, () => this.takeOver()) }
        : undefined
    }
    this.#listener.changed()
  }

  #endRequest(): void {
    this.#request?.end.abort()
    this.#request = undefined
  }

  #acquire(options: LockOptions, isAsk = false): void {
    const { room, prefix } = this.#company
    if (!room) return
    this.#endRequest()
    const request = { end: new AbortController(), isAsk }
    const attributes = { since: this.#clock.now().wall }
    const settle = (lock: Lock | null): void => {
      if (this.#request !== request) return void lock?.release().catch(() => {})
      this.#request = undefined
      if (lock) this.#hold(lock)
      else
        this.#pause = this.#clock.after(againAfter, () => {
          this.#pause = undefined
          this.#review()
        })
      this.#review()
    }
    this.#request = request
    this.notice = null
    room.locks
      .acquire(prefix + this.#key, { ...options, attributes, signal: request.end.signal })
      .then(settle, () => settle(null))
    this.#review()
  }

  #hold(lock: Lock): void {
    const lose = (): void => {
      if (this.#lock !== lock) return
      this.#lock = undefined
      // After a tunnel or a sleep she takes the lock again, if it is still free.
      if (lock.signal.reason?.reason === 'stolen') {
        this.#isWanted = false
        this.notice = 'takenOver'
      }
      this.#review()
    }
    this.#lock = lock
    this.#isWanted = true
    lock.addEventListener('statechange', () => this.#review())
    if (lock.signal.aborted) lose()
    else lock.signal.addEventListener('abort', lose)
    this.#listener.passed()
  }
}

/** The lock of one open record: taking it, asking for it, and giving it up. */
import type { AnyRoom } from '../app/any-room.js'
import type { Lock } from '../client/locks/lock.js'
import type { LockObservation } from '../client/locks/observation.js'
import type { LockOptions } from '../client/locks/options.js'
import type { Clock, Timer } from '../shared/instant.js'
import type { Company } from './company.js'
import { holdUntil, letGo } from './holds.js'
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
  hasDraft(): boolean
}

interface Request {
  readonly end: AbortController
  /** Only an ask has one: a second lock that it waits for, and that this page holds until the record is free. */
  readonly gate: AbortController | undefined
}

export class Turn {
  notice: 'declined' | 'takenOver' | null = null
  readonly #key: string
  readonly #company: Company
  readonly #clock: Clock
  readonly #listener: Listener
  /** The last view that was live. */
  #newest: LockObservation | undefined
  /** The same, but a lock counts as free only when `editors` has heard how it ended, which can be a task later. */
  #view: LockObservation | undefined
  #lock: Lock | undefined
  #request: Request | undefined
  /** When she began under this lock or request: ms of wall time. */
  #since = 0
  /** Ends the mark, which tells the room that she has a draft. */
  #mark: AbortController | undefined
  /** `#other` at the last review. */
  #lastOther: string | undefined
  /** True from her change until she is done or a colleague has the lock. The page then takes a free lock. */
  #isWanted = false
  #pause: Timer | undefined
  #patience: { readonly user: string; readonly timer: Timer } | undefined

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
    signal.addEventListener('abort', () => this.#close())
  }

  /** Call it once for each room. */
  enter(room: AnyRoom, signal: AbortSignal): void {
    this.#view = this.#newest = undefined
    const follow = (view: LockObservation): void => {
      if (view.isLive) this.#newest = view
      this.#review()
    }
    room.locks.observe(this.#company.prefix + this.#key).subscribe(follow, { signal })
  }

  get hasLock(): boolean {
    return this.#lock?.state === 'held'
  }

  get isAsking(): boolean {
    return Boolean(this.#request?.gate)
  }

  /** The other page that has the lock, or a colleague's page that has just gone with a draft. */
  get holder(): string | undefined {
    return this.#company.isConnected ? this.#other : undefined
  }

  get #other(): string | undefined {
    const { room, editors } = this.#company
    const mark = editors.markOf(this.#key)
    const holder = this.#view?.holder
    if (!room || holder === room.peerId) return undefined
    if (!holder) return mark?.user === room.user ? undefined : mark?.peerId
    // Her last page in this browser keeps its lock a little longer, if it has gone without a goodbye.
    const [member, own] = [holder, room.peerId].map((id) => room.members.current.find(({ peerId }) => peerId === id))
    const isGone = !member || (!member.connected && member.browserId === own?.browserId)
    return isGone && this.#view?.user === room.user ? undefined : holder
  }

  get editor(): RecordEditor | null {
    const mark = this.#company.editors.markOf(this.#key)
    const user = this.holder && (this.#view?.user ?? mark?.user)
    if (!user) return null
    const since = mark?.user === user ? mark.since : Number(Object(this.#view?.attributes).since)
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
    if (this.holder && !this.isAsking) this.#acquire({}, new AbortController())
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
    // The other pages may still keep the record for her, after a page load.
    if (this.#isWanted && !this.#lock) this.#company.tellChanged({ key: this.#key })
    const lock = this.#lock
    this.#lock = undefined
    this.#isWanted = false
    this.#endRequest()
    this.#markDraft()
    letGo(lock)
    this.#review()
  }

  /** With a draft, a form that replaces this one in the same task gets the lock. */
  #close(): void {
    const { spareLocks, changed } = this.#company
    const spare = this.#lock && this.#listener.hasDraft() && { lock: this.#lock, since: this.#since }
    this.#isWanted = false
    if (spare) this.#lock = undefined
    this.release()
    if (!spare) return
    spareLocks.set(this.#key, spare)
    this.#clock.after(0, () => spareLocks.get(this.#key) === spare && spareLocks.delete(this.#key) && letGo(spare.lock))
    changed.tell()
  }

  #review(): void {
    const { room, isLive, editors, spareLocks } = this.#company
    if (this.#newest?.holder || !editors.holders.has(this.#key)) this.#view = this.#newest
    const before = this.#lastOther
    this.#lastOther = this.#other
    if (before && before !== this.#lastOther) {
      this.notice = null
      this.#listener.passed()
    }
    const spare = this.#isWanted && spareLocks.get(this.#key)
    if (spare) {
      spareLocks.delete(this.#key)
      this.#endRequest()
      this.#since = spare.since
      this.#hold(spare.lock)
    }
    if (this.editor?.isSelf === false && !this.#lock) this.#isWanted = false
    const isFree = isLive && editors.isLoaded && this.#view && !this.#view.holder && !this.holder
    // Only her next page passes the asks that wait at their gates.
    const mayTake = isFree && (!this.#view?.waiters[0] || editors.awaits(this.#key, room?.user))
    if (this.#isWanted && mayTake && !this.#lock && !this.#request && !this.#pause)
      this.#acquire({ ifAvailable: true, priority: 1_000 })
    const isNext = this.isAsking && this.#view?.waiters[0] === room?.peerId
    if (isNext && isFree) this.#request?.gate?.abort()
    this.#markDraft()

    // Each person gets the whole time to answer, and only while the room is in reach.
    const awaited = isNext ? this.editor?.user : undefined
    if (awaited !== this.#patience?.user) {
      this.#patience?.timer.cancel()
      this.#patience = awaited ? { user: awaited, timer: this.#clock.after(askFor, () => this.takeOver()) } : undefined
    }
    this.#listener.changed()
  }

  #markDraft(): void {
    const { room, editors } = this.#company
    if (!room || !this.#listener.hasDraft() || !(this.#lock || (this.#request && !this.isAsking)))
      this.#mark = void this.#mark?.abort()
    else if (!this.#mark) {
      this.#mark = new AbortController()
      editors.mark({ key: this.#key, peerId: room.peerId, user: room.user, since: this.#since }, this.#mark.signal)
    }
  }

  #endRequest(): void {
    this.#request?.end.abort()
    this.#request?.gate?.abort()
    this.#request = undefined
  }

  #acquire(options: LockOptions, gate?: AbortController): void {
    const { room, prefix, editors } = this.#company
    if (!room) return
    this.#endRequest()
    const request = { end: new AbortController(), gate }
    const mark = editors.markOf(this.#key)
    this.#since = mark?.user === room.user ? mark.since : this.#clock.now().wall
    const name = prefix + this.#key
    const terms = { attributes: { since: this.#since }, signal: request.end.signal }
    const settle = (lock: Lock | null): void => {
      if (this.#request !== request) return void letGo(lock)
      this.#endRequest()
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
    // The mark goes first, so that no page sees her lock without it.
    this.#markDraft()
    if (gate) {
      const names = [name, `comity:ask/${room.peerId}/${name}`] as const
      holdUntil(room, names[1], gate.signal)
      room.locks
        .requestAll(names, terms, ([lock, passed]) => {
          letGo(passed)
          settle(lock)
          // The end of this callback would release the lock.
          return new Promise(() => {})
        })
        .catch(() => settle(null))
    } else room.locks.acquire(name, { ...options, ...terms }).then(settle, () => settle(null))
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

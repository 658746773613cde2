/** What a member shares, and which of it each guest has asked for (U7). */
import { ComityError } from '../../../client/errors.js'
import { disposable, type Subscription } from '../../../client/observable.js'
import type { Timer } from '../../../shared/instant.js'
import type { ShareReason } from '../../errors.js'
import { namesMax } from '../../limits.js'
import type { Link } from '../../link.js'
import { type GuestMessage, writeMessage } from '../../messages.js'
import type { MemberContext } from '../context.js'
import type { Guest } from '../types.js'
import { NudgedClock } from './nudged-clock.js'
import { Schedule, type ScheduleSetup } from './schedule.js'
import type { Turns } from './turns.js'

/** A guest hears after this long that a name is not shared, ms. A member that has just loaded has shared it by then. */
const sharedWithin = 2_000

/** An admitted guest on its link. */
export interface Seat {
  readonly guest: Guest
  readonly link: Link
}

export type Request = Extract<GuestMessage, { type: 'observe' | 'open' | 'play' }>
export type Input = Extract<GuestMessage, { type: 'edit' | 'flush' | 'cursor' }>
export type Move = Extract<GuestMessage, { type: 'act' | 'dismiss' | 'clock' }>

/** An observable, a document or a game. It sends only in `flush`, and only on links that are idle. */
export interface Share {
  readonly answers: Request['type']
  /** The guest wants to begin anew. */
  add(seat: Seat, request: Request): void
  delete(seat: Seat): void
  /** False if the guest has sent something that no release sends. */
  receive?(seat: Seat, input: Input): boolean
  move?(seat: Seat, move: Move): void
  /** True while this member cannot follow what it shares, and another member might. */
  readonly isStale?: boolean
  /** What the app's `view` or `mayEdit` returns may have changed for any guest. */
  refresh?(): void
  flush(turns: Turns): void
  close(): void
}

/** What a share is given. An overdue timer of its `clock` also fires at the next frame of a guest. */
export interface ShareContext extends Pick<MemberContext, 'fail' | 'room' | 'clock'> {
  readonly name: string
  /** Asks for a `flush`. */
  changed(): void
  /** Asks for a `flush` that serves this guest without waiting for a round. The guest has to be due. */
  hurry(seat: Seat): void
  /** All shares of the member, this one included. */
  all(): Iterable<Share>
  /** Ends the share. */
  end(): void
}

interface Wish {
  readonly request: Request
  share: Share | null
  timer?: Timer
}

export function sendFault({ link }: Seat, name: string, reason: ShareReason): void {
  link.send(writeMessage({ type: 'fault', name, reason }))
}

export class Shares {
  readonly #context: MemberContext
  readonly #clock: NudgedClock
  readonly #schedule: Schedule
  readonly #shares = new Map<string, Share>()
  readonly #wishes = new Map<Seat, Map<string, Wish>>()
  /** The place of the share that begins a round. */
  #first = 0

  /** `beforeSending` may remove guests. */
  constructor(context: MemberContext, beforeSending: ScheduleSetup['beforeSending']) {
    this.#context = context
    this.#clock = new NudgedClock(context.clock)
    const { platform, signal } = context
    this.#schedule = new Schedule({
      platform,
      signal,
      clock: this.#clock,
      shares: () => this.#inOrder(),
      beforeSending,
    })
    context.signal.addEventListener('abort', () => {
      for (const share of this.#shares.values()) share.close()
      this.#shares.clear()
    })
  }

  get hasStale(): boolean {
    return [...this.#shares.values()].some(({ isStale }) => isStale)
  }

  isPlaying(seat: Seat): boolean {
    return [...(this.#wishes.get(seat)?.values() ?? [])].some(({ request }) => request.type === 'play')
  }

  add(name: string, create: (context: ShareContext) => Share): Subscription {
    if (this.#shares.has(name))
      throw new ComityError('conflict', `${JSON.stringify(name)} is shared already: dispose of that share first`)
    const end = (): void => {
      if (this.#shares.get(name) !== share) return
      this.#shares.delete(name)
      share.close()
      this.#schedule.delete(share)
      this.#serveAll(name)
    }
    const hurry = (seat: Seat): void => this.#schedule.hurry(share, seat)
    const { fail, room } = this.#context
    const all = (): Iterable<Share> => this.#shares.values()
    const share = create({ name, all, fail, room, clock: this.#clock, changed: () => this.changed(), hurry, end })
    this.#shares.set(name, share)
    this.#serveAll(name)
    return disposable(end)
  }

  /** False if the guest has sent something that no release sends. */
  receive(seat: Seat, message: Exclude<GuestMessage, { type: 'candidate' }>): boolean {
    const wishes = this.#wishes.get(seat) ?? new Map<string, Wish>()
    this.#wishes.set(seat, wishes)
    seat.link.onFrame = this.#clock.nudge
    const known = wishes.get(message.name)
    if (message.type === 'edit' || message.type === 'flush' || message.type === 'cursor')
      return known?.share?.receive?.(seat, message) ?? true
    if (message.type === 'act' || message.type === 'dismiss' || message.type === 'clock') {
      known?.share?.move?.(seat, message)
      return true
    }
    if (known) this.#forget(seat, known)
    wishes.delete(message.name)
    if (message.type === 'close') return true
    // A name that is not shared must not cost this member the memory of a state vector.
    const isShared = this.#shares.has(message.name)
    const request = message.type === 'open' ? { ...message, vector: Uint8Array.of(0) } : message
    const wish: Wish = { request, share: null }
    wishes.set(message.name, wish)
    this.#serve(seat, wish, isShared ? message : request)
    return wishes.size <= namesMax
  }

  /** Has each share ask the app's functions again. */
  refresh(): void {
    for (const share of this.#shares.values()) share.refresh?.()
  }

  /** The guest's link has ended. */
  delete(seat: Seat): void {
    for (const wish of this.#wishes.get(seat)?.values() ?? []) this.#forget(seat, wish)
    this.#wishes.delete(seat)
  }

  /** A link that was busy takes messages again. Another share begins, or the first one could fill that link each time. */
  resume(): void {
    this.#first = (this.#first + 1) % (this.#shares.size || 1)
    this.changed()
  }

  /** Asks for a round. */
  changed(): void {
    if (this.#wishes.size > 0) this.#schedule.changed()
  }

  #inOrder(): Share[] {
    const shares = [...this.#shares.values()]
    return [...shares.slice(this.#first), ...shares.slice(0, this.#first)]
  }

  #serveAll(name: string): void {
    for (const [seat, wishes] of this.#wishes) {
      const wish = wishes.get(name)
      if (wish) this.#serve(seat, wish, wish.request)
    }
  }

  #serve(seat: Seat, wish: Wish, request: Request): void {
    const share = this.#shares.get(request.name)
    wish.timer?.cancel()
    wish.share = share?.answers === request.type ? share : null
    if (wish.share) wish.share.add(seat, request)
    else this.#tellLater(seat, wish)
  }

  #tellLater(seat: Seat, wish: Wish): void {
    wish.timer = this.#context.clock.after(sharedWithin, () => {
      if (seat.link.isIdle) sendFault(seat, wish.request.name, 'not-shared')
      else this.#tellLater(seat, wish)
    })
  }

  #forget(seat: Seat, { share, timer }: Wish): void {
    timer?.cancel()
    share?.delete(seat)
  }
}

/** The signaling client of one life of a page. It dials, pings and backs off at the times of `signaling/client/channel.ts`. */
import type { Timer } from '../../shared/instant.js'
import { firstDials, firstDialsMs } from '../../signaling/client/client.js'
import { backOffMs, dialLimitMs, pingMs, pongLimitMs, probeLimitMs } from '../../signaling/client/dial-times.js'
import type { SimDevice } from './device.js'
import type { ServerSeat, SimInternet } from './internet.js'
import type { Prng } from './prng.js'
import type { Thread } from './thread.js'

export interface SocketOwner {
  /** Stands for the room's name. */
  readonly room: object
  readonly browserId: string
  readonly peerId: string
  readonly page: Thread
  readonly worker: Thread
  /** The peers that the server lists for this page just now. */
  listed(): readonly string[]
  /** The server has answered. */
  answered(): void
  /** The first dials have reached no server. */
  failed(): void
  /** The browser's event `online`. */
  online(): void
}

/** A dial takes so many round trips: TCP, TLS, the upgrade and `enter`. */
const dialTrips = 5

export class SimSocket {
  readonly room: object
  readonly browserId: string
  readonly peerId: string
  readonly page: Thread
  readonly worker: Thread
  readonly device: SimDevice
  readonly #internet: SimInternet
  readonly #owner: SocketOwner
  readonly #prng: Prng
  readonly #waiting: (() => void)[] = []
  /** Set while the page takes its socket for open. */
  #seat: ServerSeat | null = null
  /** What the page last heard of the others. */
  #heard: readonly string[] = []
  /** The end of a dial, the next dial, the next ping, or the missing pong. */
  #timer: Timer | null = null
  /** Set until the first dial has succeeded, or the page was told of the failures. */
  #firstTimer: Timer | null = null
  #failures = 0
  /** The times are ms of the page's monotonic time. */
  #dialedAt: number | null = null
  #pongDueAt: number | null = null
  #upSince = 0
  /** The round trip of the last answer, ms. */
  #rttMs = 0
  #unsureUntil = Number.NEGATIVE_INFINITY

  constructor(internet: SimInternet, owner: SocketOwner) {
    this.#internet = internet
    this.#owner = owner
    this.room = owner.room
    this.browserId = owner.browserId
    this.peerId = owner.peerId
    this.page = owner.page
    this.worker = owner.worker
    this.device = internet.device(owner.browserId)
    this.#prng = internet.world.prng.fork(`socket ${owner.worker.name}`)
    internet.sockets.add(this)
    owner.worker.onDeath(() => this.close(false))
    if (!internet.isRealisticIn(this.room) && internet.serves(this.browserId)) this.#enter()
    else {
      this.#firstTimer = this.page.clock.after(firstDialsMs, () => this.#failFirst())
      this.#dial()
    }
  }

  /** What the page believes. */
  get isUp(): boolean {
    return this.#seat !== null
  }

  /** Whether messages really pass. */
  get works(): boolean {
    const seat = this.#seat
    return seat !== null && !seat.isAbandoned && this.#internet.seats.has(seat) && this.device.isConnected
  }

  /** As in `Surroundings`. A dead socket keeps its last list. */
  get shown(): readonly string[] {
    return this.works ? this.#owner.listed() : this.isUp ? this.#heard : []
  }

  get isUnsure(): boolean {
    return this.#now < this.#unsureUntil
  }

  /** As in `Surroundings`. */
  get isAsking(): boolean {
    return (this.#dialedAt ?? this.#pongDueAt) !== null
  }

  /** Asks now, or as soon as the socket works. */
  ask<T>(question: () => Promise<T>): Promise<T> {
    return this.works ? question() : new Promise((resolve) => this.#waiting.push(() => resolve(question())))
  }

  /** Dials now, or pings. */
  kick(): void {
    this.#check(dialLimitMs(0, this.#rttMs), pongLimitMs(this.#rttMs))
  }

  /** Like `kick`, for a socket that is suspected dead. */
  probe(): void {
    const limit = probeLimitMs(this.#rttMs)
    this.#check(this.#rttMs > 0 ? 2 * limit : Math.max(dialLimitMs(0), 2 * probeLimitMs(this.#trip)), limit)
  }

  close(isGoodbye: boolean): void {
    if (!this.#internet.sockets.delete(this)) return
    this.#firstTimer?.cancel()
    this.#drop(isGoodbye)
  }

  online(): void {
    this.page.post(0, 'online', () => this.#internet.sockets.has(this) && this.#owner.online())
  }

  /** Called before the internet changes. */
  rememberPeers(): void {
    if (this.works) this.#heard = this.#owner.listed()
  }

  /** Called after the internet has changed. A sound socket has no timer, since its pings change nothing. */
  followLine(): void {
    const seat = this.#seat
    if (!seat) return
    if (this.works && this.#pongDueAt !== null) this.#answerPing(this.#pongDueAt - this.#now)
    if (this.works) this.#answerWaiting()
    else if (this.device.line === 'offline') this.#failIn(0, seat)
    else if (!this.#timer)
      this.#arm(pingMs - ((this.#now - this.#upSince) % pingMs), () => this.#ping(pongLimitMs(this.#rttMs)))
  }

  closedByServer(seat: ServerSeat): void {
    this.#failIn(this.#internet.latency, seat)
  }

  #failIn(ms: number, seat: ServerSeat): void {
    this.page.post(ms, 'socket closes', () => this.#seat === seat && this.#fail())
  }

  #check(stuckAfter: number, pongWithin: number): void {
    if (!this.#internet.sockets.has(this)) return
    if (this.isUp) this.#ping(pongWithin)
    else if (this.#dialedAt === null || this.#now - this.#dialedAt >= stuckAfter) {
      this.#failures = 0
      this.#dial()
    }
  }

  #ping(within: number): void {
    if (this.#answerPing(within) || (this.#pongDueAt !== null && this.#pongDueAt <= this.#now + within)) return
    this.#pongDueAt = this.#now + within
    this.#arm(within, () => this.#fail())
  }

  /** A pong that would come within that many ms comes at once, so that a sound socket costs no events. */
  #answerPing(within: number): boolean {
    if (!this.works || (this.device.lag > 0 && this.#trip >= within)) return false
    this.#timer?.cancel()
    this.#timer = this.#pongDueAt = null
    this.#rttMs = this.#trip
    return true
  }

  #dial(): void {
    const [takes, limit] = [dialTrips * this.#trip, dialLimitMs(this.#failures, this.#rttMs)]
    const isTooSlow = this.device.lag > 0 && takes > limit
    this.#dialedAt = this.#now
    this.#arm(this.device.line === 'offline' ? 0 : isTooSlow ? limit : takes, () => {
      if (isTooSlow) this.#fail()
      else if (this.#internet.serves(this.browserId)) {
        this.#enter()
        this.#owner.answered()
      } else if (this.device.line === 'silent') this.#arm(limit - takes, () => this.#fail())
      else this.#fail()
    })
  }

  #enter(): void {
    const { seat, unsureMs } = this.#internet.enter(this)
    this.#seat = seat
    this.#upSince = this.#now
    this.#rttMs = this.#trip
    this.#unsureUntil = this.#now + unsureMs
    this.#failures = 0
    this.#firstTimer?.cancel()
    this.#dialedAt = this.#firstTimer = null
    this.#answerWaiting()
  }

  #answerWaiting(): void {
    for (const ask of this.#waiting.splice(0)) ask()
  }

  #fail(): void {
    this.#drop(false)
    this.#arm(backOffMs(this.#failures++, this.#prng.fraction()), () => this.#dial())
    if (this.#failures >= firstDials) this.#failFirst()
  }

  #failFirst(): void {
    if (!this.#firstTimer) return
    this.#firstTimer.cancel()
    this.#firstTimer = null
    this.#owner.failed()
  }

  #drop(isGoodbye: boolean): void {
    const [seat, isHeard] = [this.#seat, this.works]
    this.#timer?.cancel()
    this.#seat = this.#timer = this.#dialedAt = this.#pongDueAt = null
    if (!seat) return
    seat.isAbandoned = true
    if (isHeard) this.#internet.leave(seat, isGoodbye)
  }

  #arm(ms: number, run: () => void): void {
    this.#timer?.cancel()
    this.#timer = this.page.clock.after(ms, () => {
      this.#timer = null
      run()
    })
  }

  /** To the server and back, ms. */
  get #trip(): number {
    return 2 * (this.#internet.latency + this.device.lag)
  }

  get #now(): number {
    return this.page.now.monotonic
  }
}

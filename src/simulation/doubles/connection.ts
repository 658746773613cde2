/** One WebSocket from a page to the server of a `SimInternet`. It has the times of TCP, and none of the client's rules. */
import type { WebSocketLike } from '../../signaling/client/platform.js'
import { type ClientMessage, closeCodes, goodbyeReason, type ServerMessage } from '../../signaling/protocol.js'
import type { ServerSeat, SimInternet } from './internet.js'
import type { SimSocket } from './socket.js'

/** A socket opens after so many round trips: TCP, two for TLS, and the upgrade. */
const openTrips = 4
/** TCP repeats its first segment after this long, ms, and doubles that time with each try (RFC 6298). */
const firstRepeat = 1_000
/** The same on an open socket, ms: Linux's least time, and a round trip. */
const firstResend = 250
/** The code that a browser reports for a socket that has broken. */
const broken = 1006

export class SimConnection implements WebSocketLike {
  /** Set once the server has let the page in. */
  seat: ServerSeat | null = null
  /** The page has closed it. */
  isClosed = false
  readonly #internet: SimInternet
  readonly #socket: SimSocket
  readonly #listeners = new Map<string, (event: never) => void>()
  /** The steps that wait for a silent line or a sleeping device. */
  readonly #held: (() => void)[] = []
  #isInstant = false

  constructor(internet: SimInternet, socket: SimSocket) {
    this.#internet = internet
    this.#socket = socket
  }

  /** Whether messages really pass. */
  get works(): boolean {
    const { seat } = this
    return seat !== null && !seat.isAbandoned && this.#internet.seats.has(seat) && this.#socket.device.isConnected
  }

  addEventListener(type: string, listener: (event: never) => void): void {
    this.#listeners.set(type, listener)
  }

  /** Sends TCP's first segment, and repeats it after `repeatIn` ms if the line is silent. */
  dial(repeatIn: number = firstRepeat): void {
    const { device, page } = this.#socket
    if (this.isClosed) return
    if (device.line === 'offline') this.breakIn(0)
    else if (device.line === 'silent') page.clock.after(repeatIn, () => this.dial(2 * repeatIn))
    else this.#afterTrips(openTrips, () => (this.#internet.server === 'up' ? this.#fire('open') : this.breakIn(0)))
  }

  /** Opens the socket, and lets the page in, before this call returns. */
  openAtOnce(): void {
    this.#isInstant = true
    this.#fire('open')
    this.#isInstant = false
  }

  send(frame: string | Uint8Array): void {
    const { type }: ClientMessage = JSON.parse(String(frame))
    if (type === 'enter') this.#afterTrips(this.#isInstant ? 0 : 1, () => this.#enter())
    if (type === 'ping') this.#ping(firstResend)
  }

  /** TCP repeats a ping after `repeatIn` ms if the line is silent, and not as soon as the line is back. */
  #ping(repeatIn: number): void {
    const { device, page, room } = this.#socket
    const isInstant = this.works && !this.#internet.isRealisticIn(room)
    if (this.isClosed) return
    if (device.line === 'silent') page.clock.after(repeatIn, () => this.#ping(2 * repeatIn))
    else this.#afterTrips(isInstant ? 0 : 1, () => this.works && this.#receive({ type: 'pong' }))
  }

  /** Each dial has a connection of its own anyway. */
  doubt(): void {}

  close(code?: number): void {
    const { seat, works } = this
    this.isClosed = true
    if (!seat) return
    seat.isAbandoned = true
    if (works) this.#internet.leave(seat, code === closeCodes.normal)
  }

  /** The page hears after that many ms that the socket has broken, or that the server has said goodbye. */
  breakIn(ms: number, isGoodbye = false): void {
    const event = isGoodbye ? { code: closeCodes.shutdown, reason: goodbyeReason } : { code: broken, reason: '' }
    this.#socket.page.post(ms, 'socket closes', () => this.#fire('close', event))
  }

  /** Called after the internet has changed. */
  followLine(): void {
    const { device } = this.#socket
    if (this.isClosed) return
    if (device.line === 'offline') this.breakIn(0)
    else if (device.isConnected) for (const step of this.#held.splice(0)) step()
  }

  #enter(): void {
    if (this.#internet.server !== 'up') {
      this.breakIn(0)
      return
    }
    const { seat, unsureMs } = this.#internet.enter(this.#socket)
    this.seat = seat
    this.#receive({ type: 'entered', serverId: 'server', peers: [], roomId: null, unsureMs: Math.ceil(unsureMs) })
  }

  /** Runs `then` on the page. A trip that begins or ends on a silent line is repeated when the line is back. */
  #afterTrips(trips: number, then: () => void): void {
    const { device, page } = this.#socket
    const again = (): void => this.#afterTrips(trips, then)
    if (this.isClosed) return
    if (trips === 0) then()
    else if (!device.isConnected) this.#held.push(again)
    else
      page.post(2 * (this.#internet.latency + device.lag), 'socket answers', () =>
        device.isConnected ? this.#afterTrips(trips - 1, then) : again(),
      )
  }

  #receive(message: ServerMessage): void {
    this.#fire('message', { data: JSON.stringify(message) })
  }

  #fire(type: 'open' | 'message' | 'close', event?: object): void {
    if (!this.isClosed) this.#listeners.get(type)?.(event as never)
  }
}

/** The server's STUN. Senders of datagrams can be forged, so answers are rate-limited. */
import type { RemoteInfo, Socket } from 'node:dgram'
import { addressKey } from '../address.js'
import type { StunOptions } from '../public.js'
import type { SignalingLimits } from '../server/limits.js'
import { answerBinding } from './stun-message.js'
import { StunSockets } from './stun-sockets.js'

export class StunServer {
  /** Set by `listen`. */
  #sockets!: StunSockets
  readonly #limits: SignalingLimits
  /** The answers of the present second, by address. So it has `stunPerSecond` entries at most. */
  readonly #recent = new Map<string, number>()
  #recentTotal = 0
  #recentSince = Number.NEGATIVE_INFINITY
  readonly counts = { stunAnswers: 0, stunMalformed: 0, stunLimited: 0 }

  /** Rejects with RangeError for a bad port, and with Node's own error if it cannot be bound. */
  static async listen({ port, host }: StunOptions, limits: SignalingLimits): Promise<StunServer> {
    if (!Number.isInteger(port) || port < 0 || port > 65_535) {
      throw new RangeError(`stun.port: expected an integer from 0 to 65535, got ${port}`)
    }
    const server = new StunServer(limits)
    server.#sockets = await StunSockets.open(port, host, (...received) => server.#answer(...received))
    return server
  }

  private constructor(limits: SignalingLimits) {
    this.#limits = limits
  }

  get port(): number {
    return this.#sockets.port
  }

  /** As `StunSockets.noteDialed`. */
  noteDialed(localAddress: string): void {
    this.#sockets.noteDialed(localAddress)
  }

  close(): Promise<void> {
    return this.#sockets.close()
  }

  #answer(socket: Socket, datagram: Buffer, from: RemoteInfo): void {
    // Sending to port 0 would throw.
    const answer = from.port === 0 ? null : answerBinding(datagram, from)
    if (!answer) this.counts.stunMalformed += 1
    else if (!this.#allows(socket, addressKey(from.address) ?? from.address)) this.counts.stunLimited += 1
    else {
      this.counts.stunAnswers += 1
      socket.send(answer, from.port, from.address)
    }
  }

  #allows(socket: Socket, address: string): boolean {
    const now = performance.now()
    if (now - this.#recentSince >= 1_000) {
      this.#recent.clear()
      this.#recentTotal = 0
      this.#recentSince = now
    }
    const { stunPerSecond, stunAddressPerSecond } = this.#limits
    const count = this.#recent.get(address) ?? 0
    if (count >= stunAddressPerSecond || this.#recentTotal >= stunPerSecond) return false
    if (socket.getSendQueueCount() >= stunPerSecond) return false
    this.#recent.set(address, count + 1)
    this.#recentTotal += 1
    return true
  }
}

/** The server's UDP socket for STUN. Senders of datagrams can be forged, so answers are rate-limited. */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { isIPv6 } from 'node:net'
import { addressKey } from './address.js'
import type { SignalingLimits } from './limits.js'
import type { StunOptions } from './public.js'
import { answerBinding } from './stun-message.js'

export class StunServer {
  readonly #socket: Socket
  readonly #limits: SignalingLimits
  /** The answers of the present second, by address. So it has `stunPerSecond` entries at most. */
  readonly #recent = new Map<string, number>()
  #recentTotal = 0
  #recentSince = Number.NEGATIVE_INFINITY
  readonly port: number
  readonly counts = { stunAnswers: 0, stunMalformed: 0, stunLimited: 0 }

  /** Rejects with RangeError for a bad port, and with Node's own error if it cannot be bound. */
  static async listen({ port, host }: StunOptions, limits: SignalingLimits): Promise<StunServer> {
    if (!Number.isInteger(port) || port < 0 || port > 65_535) {
      throw new RangeError(`stun.port: expected an integer from 0 to 65535, got ${port}`)
    }
    const socket = await bind(port, host ?? '::').catch((error: NodeJS.ErrnoException) => {
      const lacksIPv6 = error.code === 'EAFNOSUPPORT' || error.code === 'EADDRNOTAVAIL'
      if (host === undefined && lacksIPv6) return bind(port, '0.0.0.0')
      throw error
    })
    return new StunServer(socket, limits)
  }

  private constructor(socket: Socket, limits: SignalingLimits) {
    this.#socket = socket
    this.#limits = limits
    this.port = socket.address().port
    socket.on('message', (datagram, from) => this.#answer(datagram, from))
    // A failed send loses one answer, and the client asks again.
    socket.on('error', () => {})
  }

  close(): Promise<void> {
    return new Promise((resolve) => this.#socket.close(resolve))
  }

  #answer(datagram: Buffer, from: RemoteInfo): void {
    // Sending to port 0 would throw.
    const answer = from.port === 0 ? null : answerBinding(datagram, from)
    if (!answer) this.counts.stunMalformed += 1
    else if (!this.#allows(addressKey(from.address) ?? from.address)) this.counts.stunLimited += 1
    else {
      this.counts.stunAnswers += 1
      this.#socket.send(answer, from.port, from.address)
    }
  }

  #allows(address: string): boolean {
    const now = performance.now()
    if (now - this.#recentSince >= 1_000) {
      this.#recent.clear()
      this.#recentTotal = 0
      this.#recentSince = now
    }
    const { stunPerSecond, stunAddressPerSecond } = this.#limits
    const count = this.#recent.get(address) ?? 0
    if (count >= stunAddressPerSecond || this.#recentTotal >= stunPerSecond) return false
    if (this.#socket.getSendQueueCount() >= stunPerSecond) return false
    this.#recent.set(address, count + 1)
    this.#recentTotal += 1
    return true
  }
}

async function bind(port: number, host: string): Promise<Socket> {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4')
  const listening = once(socket, 'listening')
  socket.bind(port, host)
  try {
    await listening
    return socket
  } catch (error) {
    socket.close()
    throw error
  }
}

/**
 * The TCP sockets that are no connections of the service: silent ones, handshakes, HTTP requests,
 * and clients that are being turned away. At a limit the oldest is cut, not the newest refused. An
 * honest socket is pending for one round trip, so silent ones keep out neither pages nor `/healthz`.
 */
import type { Duplex } from 'node:stream'

/** How long a socket may be pending, ms: enough for a handshake that loses some segments. */
export const pendingMs = 10_000

export class PendingSockets {
  /** In the order of their arrival, as are the sets of `#byAddress`. */
  readonly #all = new Map<Duplex, { readonly address: string; readonly timer: NodeJS.Timeout }>()
  readonly #byAddress = new Map<string, Set<Duplex>>()
  /** A socket is pending again after each mailbox request, and needs only one listener. */
  readonly #watched = new WeakSet<Duplex>()

  /** Takes a new socket, and cuts older ones until both limits hold. Each limit is at least 1. It may stay for `forMs`. */
  add(
    socket: Duplex,
    address: string,
    max: { readonly inAll: number; readonly ofAddress: number },
    forMs: number = pendingMs,
  ): void {
    this.remove(socket)
    const ofAddress = this.#byAddress.get(address) ?? new Set()
    this.#byAddress.set(address, ofAddress.add(socket))
    this.#all.set(socket, { address, timer: setTimeout(() => this.#cut(socket), forMs).unref() })
    if (!this.#watched.has(socket)) socket.once('close', () => this.remove(socket))
    this.#watched.add(socket)
    this.#cutOldest(ofAddress, max.ofAddress)
    this.#cutOldest(this.#all, max.inAll)
  }

  /** For a socket that has become a connection, or has ended. Ignores unknown sockets. */
  remove(socket: Duplex): void {
    const entry = this.#all.get(socket)
    if (!entry) return
    clearTimeout(entry.timer)
    this.#all.delete(socket)
    const ofAddress = this.#byAddress.get(entry.address)
    ofAddress?.delete(socket)
    if (ofAddress?.size === 0) this.#byAddress.delete(entry.address)
  }

  #cutOldest(sockets: ReadonlySet<Duplex> | ReadonlyMap<Duplex, unknown>, max: number): void {
    for (const socket of sockets.keys()) {
      if (sockets.size <= max) return
      this.#cut(socket)
    }
  }

  #cut(socket: Duplex): void {
    this.remove(socket)
    socket.destroy()
  }
}

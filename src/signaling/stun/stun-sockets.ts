/**
 * The UDP sockets of the STUN server. An answer has to come from the address that was asked, or NATs and
 * browsers drop it. Node does not tell at which address a wildcard socket was asked, so each address has its own.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { isIPv4, isIPv6 } from 'node:net'
import { networkInterfaces } from 'node:os'

/** How often the machine's addresses are listed again, ms: a server may start before its network, or get a floating address. */
const listEvery = 5_000
/** Linux has all of 127.0.0.0/8 and lists only 127.0.0.1. Servers that share a machine take the next few. */
const loopbackAliases: readonly string[] = Array.from({ length: 8 }, (_, i) => `127.0.0.${i + 2}`)
/** The most addresses that clients can add by dialing them. A machine may have a whole network, and each takes a socket. */
const dialedMax = 64

/** `socket` has received the datagram, and sends the answer. */
export type DatagramListener = (socket: Socket, datagram: Buffer, from: RemoteInfo) => void

export class StunSockets {
  readonly port: number
  readonly #listener: DatagramListener
  /** By address. Null for a socket that could not be bound. */
  readonly #sockets = new Map<string, Promise<Socket | null>>()
  readonly #dialed = new Set<string>()
  /** Which addresses of the machine get a socket. Null with a single socket, and after `close`. */
  #covers: ((address: string) => boolean) | null = null
  #timer: NodeJS.Timeout | undefined

  /** Without `host`, at all addresses. Rejects with Node's own error if the port cannot be bound. */
  static async open(port: number, host: string | undefined, listener: DatagramListener): Promise<StunSockets> {
    // A wildcard socket finds a port that is free at all addresses.
    const first = await bind(port, host ?? '::').catch((error: NodeJS.ErrnoException) => {
      const lacksIPv6 = error.code === 'EAFNOSUPPORT' || error.code === 'EADDRNOTAVAIL'
      if (host === undefined && lacksIPv6) return bind(port, '0.0.0.0')
      throw error
    })
    const bound = first.address()
    const sockets = new StunSockets(bound.port, listener)
    const isWildcard = bound.address === '::' || bound.address === '0.0.0.0'
    if (isWildcard && listAddresses()) {
      await closeSocket(first)
      await sockets.#cover(bound.address === '::' ? () => true : isIPv4)
    } else sockets.#sockets.set(bound.address, Promise.resolve(sockets.#attach(first)))
    return sockets
  }

  private constructor(port: number, listener: DatagramListener) {
    this.port = port
    this.#listener = listener
  }

  /** A client has reached the machine at this address, which a route may give it without any interface. */
  noteDialed(localAddress: string): void {
    const address = localAddress.replace(/^::ffff:(?=\d+\.)/, '')
    if (!this.#covers?.(address) || this.#sockets.has(address) || this.#dialed.size >= dialedMax) return
    this.#dialed.add(address)
    void this.#add(address)
  }

  async close(): Promise<void> {
    this.#covers = null
    clearInterval(this.#timer)
    await Promise.all([...this.#sockets.keys()].map((address) => this.#remove(address)))
  }

  async #cover(covers: (address: string) => boolean): Promise<void> {
    this.#covers = covers
    // Another server may have taken the port since the wildcard socket closed.
    const taken = (await this.#update()).find((error) => error?.code === 'EADDRINUSE')
    if (taken) {
      await this.close()
      throw taken
    }
    this.#timer = setInterval(() => void this.#update(), listEvery).unref()
  }

  /** Follows the machine's addresses. Resolves with the result of each new `#add`. */
  async #update(): Promise<(NodeJS.ErrnoException | null)[]> {
    const listed = listAddresses()
    if (!listed || !this.#covers) return []
    const wanted = new Set([...listed, ...loopbackAliases, ...this.#dialed].filter(this.#covers))
    for (const address of this.#sockets.keys()) if (!wanted.has(address)) void this.#remove(address)
    return Promise.all(
      [...wanted].filter((address) => !this.#sockets.has(address)).map((address) => this.#add(address)),
    )
  }

  /** Resolves with the error, or null. The next update tries again, since a new IPv6 address needs a moment. */
  async #add(address: string): Promise<NodeJS.ErrnoException | null> {
    const binding = bind(this.port, address).then((socket) => this.#attach(socket))
    this.#sockets.set(
      address,
      binding.catch(() => null),
    )
    try {
      await binding
      return null
    } catch (error) {
      this.#sockets.delete(address)
      return error as NodeJS.ErrnoException
    }
  }

  async #remove(address: string): Promise<void> {
    const binding = this.#sockets.get(address)
    this.#sockets.delete(address)
    const socket = await binding
    if (socket) await closeSocket(socket)
  }

  #attach(socket: Socket): Socket {
    socket.on('message', (datagram, from) => this.#listener(socket, datagram, from))
    // A failed send loses one answer, and the client asks again.
    return socket.on('error', () => {})
  }
}

/** Without link-local addresses of IPv6, which no URL can name. Null where a sandbox hides the interfaces. */
function listAddresses(): string[] | null {
  try {
    const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? [])
    return all.length > 0 ? all.filter(({ scopeid }) => !scopeid).map(({ address }) => address) : null
  } catch {
    return null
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

function closeSocket(socket: Socket): Promise<void> {
  return new Promise((resolve) => socket.close(resolve))
}

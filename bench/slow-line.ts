/**
 * A slow line between a browser and servers on loopback. It carries TCP, so it also slows WebSockets and what a worker
 * fetches, which the browser's own throttle would miss. It carries UDP for WebRTC.
 */
import { createSocket, type RemoteInfo, type Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import { clock, sleep } from './waiting.js'

/** The bytes that one connection sends before the next has its turn: the payload of a packet. */
const packetBytes = 1_460

export interface LineOptions {
  /** In each direction, shared by all connections. */
  readonly bitsPerSecond: number
  /** ms. */
  readonly roundTrip: number
  /** If true, a new connection first takes TCP's round trip. Otherwise it opens at once, as a request of HTTP/2 does. */
  readonly hasHandshake?: boolean
}

export interface LineTime {
  /** ms. */
  now(): number
  /** Resolves at that time of `now`. */
  reach(time: number): Promise<void>
}

/** One direction of the line. */
interface Direction {
  /** When it has sent all packets that it has taken, by the line's time. */
  freeAt: number
}

export class SlowLine {
  readonly #options: LineOptions
  readonly #up: Direction = { freeAt: 0 }
  readonly #down: Direction = { freeAt: 0 }
  readonly #servers: Server[] = []
  readonly #sockets = new Set<Socket>()
  readonly #udpSockets = new Set<UdpSocket>()
  /** The UDP packets that the line has taken, in both directions. */
  datagrams = 0
  /** The bytes that the line has delivered to the browser. */
  received = 0
  #time: LineTime = { now: clock, reach }
  #ondial: ((at: number) => void) | undefined

  constructor(options: LineOptions) {
    this.#options = options
  }

  get time(): LineTime {
    return this.#time
  }

  /** Set it while the line carries nothing. */
  set time(time: LineTime) {
    this.#time = time
    this.#up.freeAt = this.#down.freeAt = 0
  }

  /** Resolves with the time at which the next connection begins. */
  nextDial(): Promise<number> {
    return new Promise((resolve) => (this.#ondial = resolve))
  }

  /** The time from the sending of so many bytes until their arrival, on a line that carries nothing else, ms. */
  timeOf(bytes: number): number {
    return this.#sendingTime(bytes) + this.#options.roundTrip / 2
  }

  /** Resolves with an address that leads over this line to `url`, a server on 127.0.0.1. */
  async to(url: string): Promise<string> {
    const address = new URL(url)
    const port = Number(address.port)
    const server = createServer({ noDelay: true }, (near) => {
      this.#ondial?.(this.#time.now())
      const far = connect({ host: '127.0.0.1', port, noDelay: true })
      this.#carry(near, far, this.#up, this.#options.hasHandshake ? this.#time.now() + this.#options.roundTrip : 0)
      this.#carry(far, near, this.#down)
    })
    this.#servers.push(server)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    address.port = String((server.address() as AddressInfo).port)
    return address.href
  }

  /** Resolves with a UDP port that leads over this line to `port`, both on 127.0.0.1. Each sender gets its own answers. */
  async toUdp(port: number): Promise<number> {
    const near = this.#openUdp()
    const farOf = new Map<number, UdpSocket>()
    const openFar = (sender: RemoteInfo): UdpSocket => {
      const far = this.#openUdp()
      far.on('message', (packet) => this.#carryUdp(packet, near, sender.port, this.#down))
      farOf.set(sender.port, far)
      return far
    }
    near.on('message', (packet, sender) =>
      this.#carryUdp(packet, farOf.get(sender.port) ?? openFar(sender), port, this.#up),
    )
    await once(near, 'listening')
    return near.address().port
  }

  /** Ends all TCP connections, so that the next visit has to open its own. */
  hangUp(): void {
    for (const socket of this.#sockets) socket.destroy()
  }

  close(): void {
    for (const socket of this.#udpSockets) socket.close()
    this.#udpSockets.clear()
    for (const server of this.#servers) server.close()
    this.hangUp()
  }

  #sendingTime(bytes: number): number {
    return (bytes * 8_000) / this.#options.bitsPerSecond
  }

  #openUdp(): UdpSocket {
    const socket = createSocket('udp4').bind(0, '127.0.0.1')
    this.#udpSockets.add(socket)
    return socket
  }

  #carryUdp(packet: Buffer, socket: UdpSocket, port: number, direction: Direction): void {
    this.datagrams += 1
    direction.freeAt = Math.max(direction.freeAt, this.#time.now()) + this.#sendingTime(packet.length)
    void this.#time.reach(direction.freeAt + this.#options.roundTrip / 2).then(() => {
      if (direction === this.#down) this.received += packet.length
      if (this.#udpSockets.has(socket)) socket.send(packet, port, '127.0.0.1')
    })
  }

  /** No byte leaves before `opensAt`, by the line's time. */
  #carry(from: Socket, to: Socket, direction: Direction, opensAt = 0): void {
    let sent = this.#time.reach(opensAt)
    let delivered = Promise.resolve()
    const deliver = (at: number, act: () => void): void => {
      delivered = delivered.then(() => this.#time.reach(at)).then(act)
    }
    const send = async (bytes: Buffer, cameAt: number): Promise<void> => {
      for (let offset = 0; offset < bytes.length && !to.destroyed; offset += packetBytes) {
        const packet = bytes.subarray(offset, offset + packetBytes)
        // Not from the present time: the line catches up after a late timer.
        direction.freeAt = Math.max(direction.freeAt, cameAt) + this.#sendingTime(packet.length)
        deliver(direction.freeAt + this.#options.roundTrip / 2, () => {
          if (direction === this.#down && !to.destroyed) this.received += packet.length
          to.write(packet)
        })
        await this.#time.reach(direction.freeAt)
      }
    }
    this.#sockets.add(from)
    from.on('data', (bytes: Buffer) => {
      const cameAt = Math.max(this.#time.now(), opensAt)
      sent = sent.then(() => send(bytes, cameAt))
    })
    // `close` follows.
    from.on('error', () => {})
    from.on('close', () => {
      this.#sockets.delete(from)
      void sent.then(() => deliver(this.#time.now() + this.#options.roundTrip / 2, () => to.end()))
    })
  }
}

async function reach(time: number): Promise<void> {
  const left = time - clock()
  if (left > 0) await sleep(left)
}

/** A browser's line to a server on loopback, which a test can lead through a tunnel. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import type { CDPSession, Page } from '@playwright/test'

export class TunnelLine {
  /** If true, a proxy refuses each new WebSocket. */
  blocksWebSockets = false
  readonly #server: Server
  readonly #sockets = new Set<Socket>()
  readonly #pages = new Map<Page, CDPSession>()
  /** The deliveries that wait for the tunnel's end. Null outside a tunnel. */
  #held: (() => void)[] | null = null
  #isOffline = false

  private constructor(port: number) {
    this.#server = createServer({ noDelay: true }, (near) => {
      this.#keep(near).once('data', (head) => {
        if (this.blocksWebSockets && /^upgrade: websocket/im.test(String(head))) {
          near.end('HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n')
          return
        }
        const far = this.#keep(connect({ host: '127.0.0.1', port, noDelay: true }))
        this.#carry(near, far)
        this.#carry(far, near)
        near.emit('data', head)
      })
    })
  }

  /** Opens a line to that port of 127.0.0.1. */
  static async to(port: number): Promise<TunnelLine> {
    const line = new TunnelLine(port)
    await once(line.#server.listen(0, '127.0.0.1'), 'listening')
    return line
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** Puts the page's WebRTC on the line too. Call it before the page loads. */
  async attach(page: Page): Promise<void> {
    const session = await page.context().newCDPSession(page)
    await session.send('Network.enable')
    this.#pages.set(page, session)
    page.once('close', () => this.#pages.delete(page)).once('crash', () => this.#pages.delete(page))
    await this.#emulate(session)
  }

  /** No packet passes, and no connection ends. With `offline` the browser also knows that it has no network. */
  async enter(kind: 'silent' | 'offline' = 'silent'): Promise<void> {
    this.#held ??= []
    this.#isOffline = kind === 'offline'
    for (const session of this.#pages.values()) await this.#emulate(session)
  }

  /** What TCP has held back arrives now, unless its sender has closed the connection. */
  async leave(): Promise<void> {
    const held = this.#held ?? []
    this.#held = null
    this.#isOffline = false
    for (const deliver of held) deliver()
    for (const session of this.#pages.values()) await this.#emulate(session)
  }

  close(): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  /** Chromium drops the packets of WebRTC only if a latency was set when its socket opened. */
  async #emulate(session: CDPSession): Promise<void> {
    await session.send('Network.emulateNetworkConditions', {
      offline: this.#isOffline,
      packetLoss: this.#held ? 100 : 0,
      latency: 1,
      downloadThroughput: -1,
      uploadThroughput: -1,
    })
  }

  #keep(socket: Socket): Socket {
    this.#sockets.add(socket)
    // `close` follows an error.
    return socket.on('error', () => {}).on('close', () => this.#sockets.delete(socket))
  }

  #carry(from: Socket, to: Socket): void {
    const pass = (deliver: () => void) => (this.#held ? this.#held.push(deliver) : deliver())
    from.on('data', (bytes) => pass(() => from.destroyed || to.write(bytes)))
    from.on('close', () => pass(() => to.end()))
  }
}

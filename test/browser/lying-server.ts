/** A signaling server that hears everything and can send anything: a proxy in front of the real one. */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { WebSocket, WebSocketServer } from 'ws'

export class LyingServer {
  /** What each peer was sent: text frames, and relayed packets. */
  readonly sent: { readonly to: string; readonly frame: string | Buffer }[] = []
  readonly #server = new WebSocketServer({ port: 0, host: '127.0.0.1' })
  readonly #sockets = new Map<string, WebSocket>()
  /** The first room that a page has entered. All later pages are put into it. */
  room: string | undefined

  static async before(url: string): Promise<LyingServer> {
    const liar = new LyingServer()
    liar.#server.on('connection', (page) => liar.#serve(page, new WebSocket(url)))
    await once(liar.#server, 'listening')
    return liar
  }

  get url(): string {
    return `ws://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** An object is sent as JSON. */
  tell(peerId: string, frame: string | object): void {
    this.#sockets
      .get(peerId)
      ?.send(typeof frame === 'string' || frame instanceof Uint8Array ? frame : JSON.stringify(frame))
  }

  /** Sends all signals and packets again. */
  replay(): void {
    for (const { to, frame } of this.sent)
      if (typeof frame !== 'string' || JSON.parse(frame).type === 'signal') this.tell(to, frame)
  }

  close(): void {
    for (const page of this.#server.clients) page.terminate()
    this.#server.close()
  }

  #serve(page: WebSocket, server: WebSocket): void {
    const opened = once(server, 'open').catch(() => page.terminate())
    let peerId = ''
    page.on('message', async (data: Buffer, isBinary) => {
      const message = isBinary ? null : JSON.parse(String(data))
      if (message?.type === 'enter') {
        this.room ??= message.room
        message.room = this.room
        peerId = message.peerId
        this.#sockets.set(peerId, page)
      }
      await opened
      server.send(isBinary ? data : JSON.stringify(message), () => {})
    })
    server.on('message', (data: Buffer, isBinary) => {
      const frame = isBinary ? data : String(data)
      this.sent.push({ to: peerId, frame })
      page.send(frame, () => {})
    })
    page.on('close', () => void opened.then(() => server.close()))
    server.on('close', () => page.close())
    for (const socket of [page, server]) socket.on('error', () => {})
  }
}

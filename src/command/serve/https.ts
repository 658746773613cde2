/** The https server of `comity serve`, which redirects plain http, and which no silent socket keeps busy or alive. */
import { X509Certificate } from 'node:crypto'
import { createServer, type Server as HttpServer } from 'node:http'
import { Server } from 'node:https'
import type { Socket } from 'node:net'
import { pendingMs } from '../../signaling/server/pending-sockets.js'
import type { Certificate } from './certificate.js'
import { redirectToHttps } from './redirect.js'

/** How long a request or a download may stand still, ms: enough for a phone at the edge of the Wi-Fi. */
const silentMs = 30_000
/** The first byte of a TLS connection: the record type of a handshake. No http request begins with it. */
const handshakeByte = 22

class SiteServer extends Server {
  readonly #sockets = new Set<Socket>()

  constructor(certificate: Certificate, names: readonly string[]) {
    super({ ...certificate, handshakeTimeout: pendingMs })
    // WebSockets turn this off for their sockets.
    this.timeout = silentMs
    const plain = createServer(redirectToHttps(new X509Certificate(certificate.cert), names))
    // Node's own listener begins the handshake, which has to wait for the first byte.
    const tlsListeners = this.listeners('connection')
    this.removeAllListeners('connection').on('connection', (socket: Socket) => {
      // A socket that does not turn to TLS has this time for its whole life.
      const timer = setTimeout(() => socket.destroy(), pendingMs).unref()
      this.#sockets.add(socket)
      socket.on('error', () => {})
      socket.once('close', () => {
        clearTimeout(timer)
        this.#sockets.delete(socket)
      })
      socket.once('data', (head: Buffer) => {
        socket.pause().unshift(head)
        if (head[0] === handshakeByte) {
          clearTimeout(timer)
          for (const listener of tlsListeners) listener.call(this, socket)
        } else {
          plain.emit('connection', socket)
          socket.resume()
        }
      })
    })
  }

  /** Node's own method misses the sockets that are still in their TLS handshake. */
  override closeAllConnections(): void {
    for (const socket of this.#sockets) socket.destroy()
  }
}

/** A server that does not listen yet. `names`: the hosts that the command prints, which a redirect may lead to. */
export function createHttps(certificate: Certificate, names: readonly string[] = []): Server {
  return new SiteServer(certificate, names)
}

/** The server of `--http`, which has no TLS. It does not listen yet. */
export function createHttp(): HttpServer {
  return createServer().setTimeout(silentMs)
}

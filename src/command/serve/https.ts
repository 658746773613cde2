/** The https server of `comity serve`, which no silent socket keeps busy or alive. */
import { Server } from 'node:https'
import type { Duplex } from 'node:stream'
import { pendingMs } from '../../signaling/server/pending-sockets.js'
import type { Certificate } from './certificate.js'

/** How long a request or a download may stand still, ms: enough for a phone at the edge of the Wi-Fi. */
const silentMs = 30_000

class SiteServer extends Server {
  readonly #sockets = new Set<Duplex>()

  constructor(certificate: Certificate) {
    super({ ...certificate, handshakeTimeout: pendingMs })
    // WebSockets turn this off for their sockets.
    this.timeout = silentMs
    this.on('connection', (socket: Duplex) => {
      this.#sockets.add(socket)
      socket.once('close', () => this.#sockets.delete(socket))
    })
  }

  /** Node's own method misses the sockets that are still in their TLS handshake. */
  override closeAllConnections(): void {
    for (const socket of this.#sockets) socket.destroy()
  }
}

/** A server that does not listen yet. */
export function createHttps(certificate: Certificate): Server {
  return new SiteServer(certificate)
}

/** The answer of `comity serve` to plain http: the same path over https, on the port that the client has dialed. */
import type { X509Certificate } from 'node:crypto'
import type { IncomingMessage, RequestListener } from 'node:http'
import { isIP } from 'node:net'
import { originOf } from './addresses.js'
import { lists } from './certificate-names.js'

/** The port of a `Host` that names none. */
const httpPort = 80

/**
 * The target is a host of this server: one of `names`, one that the certificate lists, or the address that the client
 * has dialed. The request's `Host` only chooses among them. Behind a mapped port, as in a container, only `Host` tells
 * the dialed address and port.
 */
export function redirectToHttps(certificate: X509Certificate, names: readonly string[]): RequestListener {
  const isOwn = (host: string): boolean => names.includes(host) || lists(certificate, host)
  return (request, response) => {
    const { localAddress = '', localPort = 0 } = request.socket
    const local = localAddress.replace(/^::ffff:(?=\d+\.)/, '')
    const { host, port } = hostOf(request)
    const isKept = isOwn(host) || (isIP(host) !== 0 && port !== localPort)
    const origin = isKept ? originOf(host, port) : originOf(isOwn(local) ? local : (names[0] ?? local), localPort)
    const location = origin + (request.url?.startsWith('/') ? request.url : '/')
    // Not permanent and not cached: a server without TLS, such as `comity signal`, may have this port next.
    response.writeHead(307, { location, 'cache-control': 'no-store', connection: 'close' }).end()
  }
}

/** The host that the request names, without brackets, and its port. The host is empty if it is malformed. */
function hostOf({ headers }: IncomingMessage): { host: string; port: number } {
  const url = `http://${headers.host ?? ''}`
  const { hostname = '', port = '' } = URL.canParse(url) ? new URL(url) : {}
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || httpPort) }
}

/** The answer of `comity serve` to plain http: the same path over https, on the same port. */
import type { X509Certificate } from 'node:crypto'
import type { IncomingMessage, RequestListener } from 'node:http'
import { originOf } from './addresses.js'
import { lists } from './certificate-names.js'

/**
 * The target is always a host of this server: one of `names`, one that the certificate lists, or the address that the
 * client has dialed. The request's `Host` only chooses among them.
 */
export function redirectToHttps(certificate: X509Certificate, names: readonly string[]): RequestListener {
  const isOwn = (host: string): boolean => names.includes(host) || lists(certificate, host)
  return (request, response) => {
    const { localAddress = '', localPort = 0 } = request.socket
    const dialed = localAddress.replace(/^::ffff:(?=\d+\.)/, '')
    const host = [hostOf(request), dialed].find(isOwn) ?? names[0] ?? dialed
    const location = originOf(host, localPort) + (request.url?.startsWith('/') ? request.url : '/')
    // Not permanent and not cached: a server without TLS, such as `comity signal`, may have this port next.
    response.writeHead(307, { location, 'cache-control': 'no-store', connection: 'close' }).end()
  }
}

/** The host that the request names, without port and brackets. Empty if it is malformed. */
function hostOf({ headers }: IncomingMessage): string {
  const url = `http://${headers.host ?? ''}`
  return URL.canParse(url) ? new URL(url).hostname.replace(/^\[|\]$/g, '') : ''
}

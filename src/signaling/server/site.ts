/** A web site that shares its port with a signaling server, as that of `comity serve` does. */
import type { IncomingHttpHeaders, RequestListener, Server } from 'node:http'
import type { Server as HttpsServer } from 'node:https'

export interface Site {
  /** Does not listen yet. It limits its silent sockets itself. With `comity serve --http` it has no TLS. */
  readonly https: HttpsServer | Server
  /** Gets each request that is not for the signaling path, for `/healthz`, or for `/metrics` from this machine. */
  readonly onRequest: RequestListener
}

/** Whether a page of `origin` has come from the host that this request is for. A proxy may name that in `X-Forwarded-Host`. */
export function isOwnPage(origin: string, headers: IncomingHttpHeaders): boolean {
  if (!URL.canParse(origin)) return false
  const { protocol, hostname, port } = new URL(origin)
  // Comity runs over http only on loopback. Any other such name is one that another site has pointed at this machine.
  if (protocol !== 'https:' && !/^((.+\.)?localhost|127(\.\d+){3}|\[::1\])$/.test(hostname)) return false
  // nginx's `$host` has no port.
  const own = [hostname, `${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`]
  const [forwarded] = String(headers['x-forwarded-host'] ?? '').split(',')
  return [headers.host ?? String(headers[':authority'] ?? ''), forwarded].some(
    (host) => host && own.includes(host.trim().toLowerCase()),
  )
}

/** Whether a request comes over loopback, and no proxy or tunnel says that it has passed the request on. */
export function isFromThisMachine(request: {
  readonly headers: IncomingHttpHeaders
  readonly socket: { readonly remoteAddress?: string | undefined }
}): boolean {
  if (['forwarded', 'x-forwarded-for', 'x-real-ip'].some((name) => name in request.headers)) return false
  return /^(::1|(::ffff:)?127(\.\d+){3})$/.test(request.socket.remoteAddress ?? '')
}

/** A web site that shares its port with a signaling server, as that of `comity serve` does. */
import type { IncomingHttpHeaders, RequestListener, Server } from 'node:http'
import type { Server as HttpsServer } from 'node:https'

export interface Site {
  /** Does not listen yet. It limits its silent sockets itself. With `comity serve --http` it has no TLS. */
  readonly https: HttpsServer | Server
  /** Gets each request that is not for the signaling path, for `/healthz`, or for `/metrics` from this machine. */
  readonly onRequest: RequestListener
}

/** Whether a request comes over loopback, and no proxy or tunnel says that it has passed the request on. */
export function isFromThisMachine(request: {
  readonly headers: IncomingHttpHeaders
  readonly socket: { readonly remoteAddress?: string | undefined }
}): boolean {
  if (['forwarded', 'x-forwarded-for', 'x-real-ip'].some((name) => name in request.headers)) return false
  return /^(::1|(::ffff:)?127(\.\d+){3})$/.test(request.socket.remoteAddress ?? '')
}

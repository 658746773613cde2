/** The host, scheme and address of a request, as far as the server's own proxies vouch for them. `--identify` passes them on. */
import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import type { AuthorizeRequest } from '../public.js'

type Forwarded = Readonly<Partial<Record<`x-forwarded-${'host' | 'proto' | 'for'}`, string>>>

/** By the request's own headers, which stay as they came for an app's hook. No client can write here. */
const noted = new WeakMap<AuthorizeRequest['headers'], Forwarded>()

/** Notes where a request has come from, behind so many trusted proxies. */
export function noteForwarded({ headers, socket }: IncomingMessage, proxies: number): void {
  const told = (name: keyof Forwarded): string => entryOfProxy(headers[name], proxies).toLowerCase()
  const host = [told('x-forwarded-host'), String(headers.host ?? headers[':authority'] ?? '').toLowerCase()].find(
    isHost,
  )
  // Some proxies write `wss` for a handshake, and `https` for the same page's other requests.
  const scheme = told('x-forwarded-proto').replace(/^ws/, 'http')
  const ownScheme = 'encrypted' in socket ? 'https' : 'http'
  const address = [told('x-forwarded-for'), socket.remoteAddress ?? ''].map(bareAddress).find(isIP)
  noted.set(headers, {
    ...(host && { 'x-forwarded-host': host }),
    'x-forwarded-proto': /^https?$/.test(scheme) ? scheme : ownScheme,
    ...(address && { 'x-forwarded-for': address }),
  })
}

/** The headers for a backend, each with one value. None for a request that no server has noted. */
export function forwardedOf(headers: AuthorizeRequest['headers']): Forwarded {
  return noted.get(headers) ?? {}
}

/**
 * The entry that the outermost of so many proxies has written into a header, or an empty text. Each proxy appends its
 * own, and the client itself may have written those before.
 */
export function entryOfProxy(header: string | string[] | undefined, proxies: number): string {
  const entries = String(header ?? '').split(',')
  return entries[Math.max(0, entries.length - proxies)]?.trim() ?? ''
}

function isHost(text: string): boolean {
  return /^([\w.-]+|\[[\da-f:.]+\])(:\d+)?$/.test(text)
}

/** Without a port, and an IPv4 address without its IPv6 prefix. */
function bareAddress(text: string): string {
  const bare = isIP(text) ? text : text.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
  return bare.replace(/^::ffff:(?=\d+\.)/, '')
}

/**
 * Applies Vite's rules for hosts and origins to one path. Vite has them only as middleware, which sees no WebSocket,
 * and its `cors` only keeps a page from reading the answer to what that page has already written.
 */
import type { EventEmitter } from 'node:events'
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http'
import { isIP } from 'node:net'
import type { Duplex } from 'node:stream'
import type { CommonServerOptions, CorsOrigin, ResolvedConfig } from 'vite'

/** The part of Vite's config that has a server's rules. */
type Section = 'server' | 'preview'

/** Hides each refused request for `path` from all that handles the server's events now, and answers it with 403. */
export function guard(http: EventEmitter, path: string, config: ResolvedConfig, section: Section): void {
  const emit = http.emit.bind(http)
  async function pass(
    event: string,
    request: IncomingMessage,
    reply: ServerResponse | Duplex,
    head: unknown,
  ): Promise<void> {
    // Node leaves the errors of a handshake's socket to the listener.
    reply.on('error', () => {})
    const setting = await missingSetting(request.headers, config, section)
    if (setting === null) return void emit(event, request, reply, head)
    config.logger.warnOnce(`comity: a request for ${path} was refused. If it is your app's, add ${setting}`)
    if ('writeHead' in reply) reply.writeHead(403).end()
    else reply.end('HTTP/1.1 403 Forbidden\r\nConnection: close\r\n\r\n', () => reply.destroy())
  }
  http.emit = (event, ...args) => {
    const [request, reply, head] = args
    if ((event !== 'request' && event !== 'upgrade') || request.url.split(/[?#]/)[0] !== path)
      return emit(event, ...args)
    pass(event, request, reply, head).catch(() => reply.destroy())
    return true
  }
}

/** The setting that would let this request in, or null if it may come in. */
async function missingSetting(
  headers: IncomingHttpHeaders,
  config: ResolvedConfig,
  section: Section,
): Promise<string | null> {
  const { allowedHosts = true, cors = true, https } = config[section]
  const { origin, host = String(headers[':authority']) } = headers
  // Vite 6 has the hosts of the options `host`, `hmr` and `origin` in a list of their own.
  const { additionalAllowedHosts = [] } = config as { additionalAllowedHosts?: string[] }
  const name = host.replace(/:\d+$/, '')
  if (allowedHosts !== true && !https && !isAllowedHost(name, [...allowedHosts, ...additionalAllowedHosts]))
    return `${JSON.stringify(name)} to ${section}.allowedHosts`
  // A browser sends an origin with each handshake and each POST.
  if (origin === undefined) return null
  // A tunnel may replace `Host`. A page of another origin cannot send the header that keeps it.
  const ownHosts = [host, headers['x-forwarded-host']]
  if (URL.canParse(origin) && ownHosts.includes(new URL(origin).host)) return null
  return (await isAllowedOrigin(origin, cors)) ? null : `${JSON.stringify(origin)} to ${section}.cors.origin`
}

/** An entry that begins with a dot also stands for each name below it. */
function isAllowedHost(name: string, entries: readonly string[]): boolean {
  if (isIP(name.replace(/^\[(.*)\]$/, '$1')) !== 0) return true
  return ['.localhost', ...entries].some((entry) =>
    entry.startsWith('.') ? `.${name}`.endsWith(entry) : entry === name,
  )
}

/** Reads the option as the package `cors` does. */
async function isAllowedOrigin(origin: string, cors: Required<CommonServerOptions>['cors']): Promise<boolean> {
  const { origin: given = true } = typeof cors === 'boolean' ? { origin: cors } : cors
  const rule = await new Promise<CorsOrigin>((resolve) =>
    typeof given === 'function' ? given(origin, (error, answer) => resolve(error ? false : answer)) : resolve(given),
  )
  return (
    rule === '*' ||
    [rule].flat().some((one) => (one instanceof RegExp ? one.test(origin) : one === true || one === origin))
  )
}

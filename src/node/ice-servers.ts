/** Which STUN and TURN servers `node-datachannel` can use, and the form in which it takes them. */
import type { IceServer } from 'node-datachannel'

/** RFC 7064 and 7065, and what the library accepts beyond them: no scheme, slashes, and a login before the host. */
const urlPattern =
  /^(?:(?<scheme>stuns?|turns?):)?\/{0,2}(?:(?<user>[^:@]*):(?<password>[^@]*)@)?(?<host>[\w.-]+|\[[\da-f:.]+\])(?::(?<port>\d+))?\/?(?:\?transport=(?<transport>udp|tcp|tls))?$/i
/** The port of STUN and TURN over UDP (RFC 8489). */
const portDefault = 3478
/** How many skipped servers a process names. A signaling server chooses them, so the memory for them needs a bound. */
const warningsMax = 100

const warned = new Set<string>()

/** The servers that the library can use, with one URL each. Warns once of each other URL. Never throws. */
export function usableIceServers(servers: readonly RTCIceServer[]): RTCIceServer[] {
  const usable = singleUrlsOf(servers).flatMap((server) => {
    const native = parse(server)
    if (typeof native !== 'string') return [{ server, native }]
    warnOfSkipped(server, native)
    return []
  })
  // The library asks one STUN server, chosen at random. It is IPv4 that needs an answer, for its NATs.
  const stun = usable.filter(({ native }) => !native.relayType)
  const ipv6 = stun.filter(({ native }) => native.hostname.includes(':'))
  const spare = ipv6.length < stun.length ? ipv6 : []
  for (const { server } of spare) warnOfSkipped(server, 'node-datachannel asks one STUN server, and another has IPv4')
  return usable.filter((found) => !spare.includes(found)).map(({ server }) => server)
}

/** The usable servers as the library's objects. Its own parser of URLs refuses IPv6 addresses. */
export function nativeIceServers(servers: readonly RTCIceServer[]): IceServer[] {
  return singleUrlsOf(servers)
    .map(parse)
    .filter((native) => typeof native !== 'string')
}

/** Only a browser checks the option `iceServers`, so an entry can be anything here. */
function singleUrlsOf(servers: readonly RTCIceServer[]): RTCIceServer[] {
  return servers.flatMap((server) => [server?.urls].flat().map((urls) => ({ ...server, urls })))
}

/** The server of one URL, or the reason why the library cannot use it. */
function parse({ urls, username, credential }: RTCIceServer): IceServer | string {
  if (typeof urls !== 'string') return 'expected an object with urls'
  const { scheme = 'stun', user, password, host, port, transport = 'udp' } = urlPattern.exec(urls)?.groups ?? {}
  if (!host || Number(port) > 65_535) return 'expected a URL as in turn:turn.example.org:3478'
  if (/s$/i.test(scheme)) return 'node-datachannel has no STUN or TURN over TLS'
  const address = { hostname: host.replace(/[[\]]/g, ''), port: Number(port) || portDefault }
  if (/^stun/i.test(scheme)) return address
  if (!/udp/i.test(transport)) return 'node-datachannel has TURN only over UDP'
  const login = { username: String(username || decoded(user)), password: String(credential || decoded(password)) }
  if (!login.username || !login.password) return 'a TURN server needs a username and a credential'
  return { ...address, ...login, relayType: 'TurnUdp' }
}

function decoded(text = ''): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

function warnOfSkipped({ urls }: RTCIceServer, reason: string): void {
  // A login within the URL stays out of the log.
  const url = typeof urls === 'string' ? ` ${JSON.stringify(urls.replace(/^(\w+:)?.*@/s, '$1'))}` : ''
  const text = `comity: this process skips the ICE server${url}: ${reason}`
  if (warned.has(text) || warned.size >= warningsMax) return
  warned.add(text)
  console.warn(text)
}

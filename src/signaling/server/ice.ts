/** The STUN and TURN servers that the signaling server names to its clients. */
import { createHmac, randomBytes } from 'node:crypto'
import type { Ice } from '../protocol.js'
import type { IceServer } from '../public.js'

/** RFC 7064 and 7065. One URL that a browser refuses would fail all its connections. */
const urlPattern = /^(stun|turn)s?:(?:[\w.-]+|\[[\da-fA-F:.]+\])(?::([1-9]\d*))?(\?transport=(?:udp|tcp))?$/

export class IceOffer {
  readonly #servers: Ice['servers']
  readonly #secret: string | undefined
  readonly #credentialMs: number

  /** Throws TypeError for a server that browsers would refuse, and for a secret that no server needs. */
  constructor(servers: readonly IceServer[], secret: string | undefined, credentialMs: number) {
    if (!Array.isArray(servers)) throw new TypeError(`iceServers: expected an array, got ${typeof servers}`)
    this.#servers = servers.map(checkServer)
    this.#secret = secret
    this.#credentialMs = credentialMs
    const open = this.#servers.find(needsCredentials)
    if (secret === undefined) {
      if (open) throw new TypeError(`iceServers: ${open.urls} needs a username and a credential, or a TURN secret`)
    } else if (typeof secret !== 'string' || secret === '') {
      throw new TypeError('turnSecret: expected a text that is not empty')
    } else if (!open) throw new TypeError('turnSecret: expected an ICE server with a turn: URL and no credential')
  }

  /** The servers for one client, with new credentials of the form that coturn's `use-auth-secret` checks. */
  issue(): Ice['servers'] {
    if (this.#secret === undefined) return this.#servers
    const username = `${Math.ceil((Date.now() + this.#credentialMs) / 1_000)}:${randomBytes(8).toString('hex')}`
    const credential = createHmac('sha1', this.#secret).update(username).digest('base64')
    return this.#servers.map((server) => (needsCredentials(server) ? { ...server, username, credential } : server))
  }
}

function needsCredentials({ urls, credential }: Ice['servers'][number]): boolean {
  return credential === undefined && urls.some((url) => url.startsWith('turn'))
}

function checkServer(server: IceServer): Ice['servers'][number] {
  const urls = [server?.urls ?? []].flat()
  if (urls.length === 0) throw new TypeError('iceServers: expected objects with urls')
  for (const url of urls) {
    const [, scheme, port, query] = (typeof url === 'string' && urlPattern.exec(url)) || []
    if (!scheme || Number(port) > 65_535 || (query && scheme === 'stun')) {
      throw new TypeError(`iceServers: expected a URL as in turn:turn.example.org:3478, got ${JSON.stringify(url)}`)
    }
  }
  const { username, credential } = server
  if (username === undefined && credential === undefined) return { urls }
  if (typeof username === 'string' && typeof credential === 'string' && username && credential)
    return { urls, username, credential }
  throw new TypeError(`iceServers: expected both a username and a credential for ${urls}`)
}

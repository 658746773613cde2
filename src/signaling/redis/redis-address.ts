/** Checks the option `redis`, and words what goes wrong with that Redis. No text from here has the password. */
import { isIP } from 'node:net'
import { expiredReply } from './redis-script.js'

/** The longest text of Redis that an error repeats, in characters: enough for its own sentences. */
const replyLengthMax = 160

/** Redis cannot be used. The message is one sentence, and there is no `cause`, which could have the password. */
export class RedisError extends Error {
  override readonly name = 'RedisError'
  readonly code = 'ERR_COMITY_REDIS'
}

export class RedisAddress {
  /** Host and port. */
  readonly name: string
  readonly #url: URL
  readonly #secrets: string[]

  /** Throws TypeError unless `url` is `redis://` or `rediss://`, with a host, and at most a database after it. */
  constructor(url: unknown) {
    const parsed = typeof url === 'string' && URL.canParse(url) ? new URL(url) : null
    const credentials = parsed && decodeAll([parsed.password, parsed.username])
    // A password with a bare / ? or # would end the host early, and a part of it would be taken for the host.
    const isPlain = parsed && /^(\/\d{0,5})?$/.test(parsed.pathname + parsed.search + parsed.hash)
    if (!parsed || !credentials || !isPlain || !/^rediss?:$/.test(parsed.protocol) || !parsed.hostname) {
      throw new TypeError(
        'redis: expected a URL such as redis://:PASSWORD@HOST:6379/0, or rediss:// for TLS, with the password percent-encoded',
      )
    }
    this.#url = parsed
    // A password that lacks its colon stands in the place of the user.
    this.#secrets = (parsed.password ? [credentials[0], parsed.password] : [credentials[1]]).flatMap((s) => s || [])
    this.name = `${parsed.hostname}:${parsed.port || 6379}`
  }

  /** With the password: for the client alone. */
  get url(): string {
    return this.#url.href
  }

  /** The name for TLS, by which a proxy in front of several hosts chooses one. Undefined for an IP address. */
  get serverName(): string | undefined {
    const { hostname } = this.#url
    return hostname.startsWith('[') || isIP(hostname) ? undefined : hostname
  }

  /** An error that names this Redis, followed by `predicate`. */
  fault(predicate: string): RedisError {
    return new RedisError(`Redis at ${this.name} ${predicate}`)
  }

  /** What to tell the operator for an error of the client or of Redis. */
  explain(error: unknown): RedisError {
    if (error instanceof RedisError) return error
    const { message = '', code } = error as NodeJS.ErrnoException
    const known = advice.find(([pattern]) => pattern.test(message))
    if (known) return this.fault(known[1])
    // Redis repeats the arguments of a command that it does not know, such as a disabled AUTH.
    const [reply = ''] = (code ?? message).split(/, with args|[\r\n]/)
    const safe = this.#secrets.reduce((text, secret) => text.replaceAll(secret, '***'), reply).slice(0, replyLengthMax)
    if (/CERT|TLS|SSL/.test(code ?? '')) {
      return this.fault(`failed TLS (${safe}): use redis:// if it has none, or name its CA in NODE_EXTRA_CA_CERTS`)
    }
    return this.fault(`cannot be used (${safe}): check that it runs, and the host, port and scheme in its URL`)
  }
}

const advice: readonly (readonly [reply: RegExp, predicate: string])[] = [
  [/^WRONGPASS/, 'refuses the user or password: correct them in its URL'],
  [/^NOAUTH/, 'needs a password: give it as in redis://:PASSWORD@HOST'],
  [/without any password configured/, 'has no password: remove the one in its URL'],
  [
    /^NOPERM|^ERR.*(ACL|user executing)/,
    'refuses a command to this user: allow +@all on the keys and channels of the prefix',
  ],
  [/^READONLY/, 'is a replica: give the URL of the primary'],
  [/^OOM/, 'is out of memory: raise its maxmemory'],
  [/^MISCONF/, 'cannot write to its disk: free space there, or turn its snapshots off'],
  [/^LOADING/, 'is still loading its data: try again in a moment'],
  [/DB index is out of range/, 'has no such database: correct the number at the end of its URL'],
  [new RegExp(`^(${expiredReply}|NOSCRIPT)`), 'has forgotten this process, after a flush or a long silence'],
]

/** Null if a text has a percent sign that begins no escape. */
function decodeAll(texts: readonly string[]): string[] | null {
  try {
    return texts.map(decodeURIComponent)
  } catch {
    return null
  }
}

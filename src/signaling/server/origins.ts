/** The origins whose pages may connect. */

/** The longest origin that a browser sends. A host name has at most 253 characters. */
const originLengthMax = 300

/**
 * The test for the `Origin` header of a handshake. An entry is an origin of any scheme, `null` for
 * pages from a file, or `*` for all. Its host may be `*`, or begin with `*.` for every subdomain.
 * Throws TypeError for an entry that would match nothing.
 */
export function allowOrigins(entries: readonly string[] | undefined): (origin: string) => boolean {
  if (entries === undefined || entries.includes('*')) return () => true
  const patterns = entries.map(patternOf)
  return (origin) => isOrigin(origin) && patterns.some((pattern) => pattern.test(origin))
}

/** An origin for messages and logs. A text that no browser sends as an origin is not repeated. */
export function nameOrigin(origin: string): string {
  return isOrigin(origin) ? origin : 'no valid origin'
}

function isOrigin(text: string): boolean {
  return text.length <= originLengthMax && originOf(text) === text
}

/** As browsers send it: without a path or a default port. Null if the text has no scheme or no host. */
function originOf(text: string): string | null {
  if (text === 'null') return text
  // `URL.origin` is "null" for the schemes of apps and extensions.
  const url = URL.canParse(text) ? new URL(text) : null
  return url?.host ? `${url.protocol}//${url.host}` : null
}

function patternOf(entry: string): RegExp {
  const origin = originOf(entry)
  const got = `got ${JSON.stringify(entry)}`
  if (origin === null) throw new TypeError(`origins: expected an origin as in 'https://example.org', ${got}`)
  if (origin.replace(/\/\/\*(?=[.:]|$)/, '').includes('*')) {
    throw new TypeError(`origins: expected * only for the first part of a host, as in 'https://*.example.org', ${got}`)
  }
  const source = origin.replace(/[^\w*]/g, '\\$&').replace('*', '[\\w.-]+')
  return new RegExp(`^${source}$`, 'i')
}

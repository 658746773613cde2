import type { SignalingTransport } from '../transport/transport.js'

/**
 * The most servers of one room. A majority of them has to agree (N1), and more servers would only
 * mean more connections.
 */
export const urlsMax = 8

/**
 * The signaling URLs of `join`'s options, normalised and without duplicates. An empty list if there
 * are none. Takes what `new WebSocket` takes: http and https become ws and wss, and a relative URL
 * is resolved against the page. Throws TypeError for anything else, and RangeError for more than
 * `urlsMax`.
 */
export function parseSignalingUrls(input: string | URL | readonly (string | URL)[] | undefined): string[] {
  if (input === undefined) return []
  const urls = new Set((Array.isArray(input) ? input : [input]).map(parseUrl))
  if (urls.size > urlsMax) throw new RangeError(`signaling: expected at most ${urlsMax} URLs, got ${urls.size}`)
  return [...urls]
}

/** The option `signaling`, as its URLs and its transports. Throws as `parseSignalingUrls`, and TypeError for half a transport. */
export function parseSignaling(input: unknown): { urls: string[]; transports: SignalingTransport[] } {
  const given: unknown[] = input === undefined ? [] : [input].flat()
  const isTransport = (one: unknown): one is SignalingTransport => {
    const kinds = [typeof (one as SignalingTransport)?.subscribe, typeof (one as SignalingTransport)?.publish]
    if (kinds.includes('function') && kinds[0] !== kinds[1])
      throw new TypeError('signaling: expected a transport with the functions subscribe and publish')
    return kinds.includes('function')
  }
  const urls = parseSignalingUrls(given.filter((one) => !isTransport(one)) as string[])
  return { urls, transports: [...new Set(given.filter(isTransport))] }
}

function parseUrl(input: unknown): string {
  const url = parse(input)
  if (!url || !/^(ws|http)s?:$/.test(url.protocol)) {
    // `hideLogin` needs a valid URL. In any other text, a password may end at the last `@`.
    const got = JSON.stringify(input)?.replace(/^("(\w+:\/\/)?).*@/, '$1***@')
    throw new TypeError(`signaling: expected a ws:, wss:, http: or https: URL, or a path, got ${got}`)
  }
  // WebSocket refuses a URL with a fragment, and a fragment is never sent.
  url.hash = ''
  return url.href.replace(/^http/, 'ws')
}

function parse(input: unknown): URL | null {
  const text = typeof input === 'string' ? input : (input as URL | null)?.href
  try {
    // An empty string is a setting that was left out, not the address of the page.
    return text?.trim() ? new URL(text, globalThis.document?.baseURI) : null
  } catch {
    return null
  }
}

/** The address of a server with mailboxes. It may have a password or a key, which no error shows. */
import { parseSignalingUrls } from '../../signaling/client/urls.js'
import { mailboxQuery } from '../../signaling/mailbox-protocol.js'

/** Where a request goes. */
export interface Target {
  /** Has no user or password, which `fetch` refuses. */
  readonly url: string
  readonly headers?: Readonly<Record<string, string>>
}

/** Whether the option `signaling` takes this text. A path counts also without a page, as in a render on a server. */
export function isAddress(text: string): boolean {
  try {
    return text.trim() !== '' && /^(ws|http)s?:$/.test(new URL(text, 'https://page.invalid').protocol)
  } catch {
    return false
  }
}

/** The text in quotes, without what may be a password or a query. */
export function quoteAddress(text: string): string {
  return JSON.stringify(text.replace(/^(\w+:\/\/)?.*@/s, '$1***@').replace(/[?#].*/s, ''))
}

/** Throws TypeError for a bad URL, and for a path without a page. */
export function targetOf(address: string | URL): Target {
  const server = new URL(String(parseSignalingUrls(address)[0]).replace(/^ws/, 'http'))
  const { username, password } = server
  server.username = server.password = ''
  const url = `${server.href}${server.href.includes('?') ? '&' : '?'}${mailboxQuery}`
  // To another origin the header would need a preflight, which has no login. The browser adds a login that it knows.
  const isForeign = globalThis.location !== undefined && location.origin !== server.origin
  if (isForeign || !(username || password)) return { url }
  const login = `${username}:${password}`.replace(/%([\da-f]{2})/gi, (_, hex) =>
    String.fromCharCode(Number.parseInt(hex, 16)),
  )
  return { url, headers: { authorization: `Basic ${btoa(login)}` } }
}

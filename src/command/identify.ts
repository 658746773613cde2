/** `--identify URL`: asks a backend in any language for a request's login, as a proxy's forward auth does. */
import process from 'node:process'
import type { Identify, Login } from '../signaling/public.js'
import { forwardedOf } from '../signaling/server/forwarded.js'
import { checkLogin, identifyWithinMs } from '../signaling/server/logins.js'
import { UsageError } from './mistake.js'

/** The longest answer, bytes. An app's own description of its account may have many other fields. */
const answerBytesMax = 64 * 1024
/** The statuses with which a backend sends a browser to its login form. */
const redirects: readonly number[] = [301, 302, 303, 307, 308]
/** The most characters of a redirect's target in the log. */
const targetMax = 200

export const identifyHelp = `  --identify URL       lets in only pages that are logged in: sends each one's
                       Cookie and Authorization there. Status 200 with the JSON
                       { user, name, space } is a login, and 401, 403
                       or a redirect is none                      COMITY_IDENTIFY
                       The secrets of rooms follow from a key     COMITY_LOGIN_KEY, default
                                                                  login.key beside the mailboxes`

/** The hook for that URL. Throws a `UsageError` that begins with `option` for a bad one, and does not repeat it. */
export function identifyAt(option: string, text: string): Identify {
  const url = URL.parse(text)
  if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password)
    throw new UsageError(
      `${option}: expected an http or https URL without a password, as in http://127.0.0.1:8000/api/me`,
    )
  // The query may have a credential.
  const place = `identify: ${url.origin}${url.pathname}`
  let hasWarned = false
  return async ({ headers: given, token }) => {
    const { cookie, authorization, 'user-agent': browser } = given
    // A page cannot give its WebSocket a header, so its token stands for one.
    const credentials = token === undefined ? authorization : `Bearer ${token}`
    // No backend has issued a token that fits into no header.
    if (token !== undefined && !/^[ -~]+$/.test(token)) return null
    const headers = {
      accept: 'application/json',
      ...forwardedOf(given),
      ...(browser && { 'user-agent': String(browser) }),
      ...(cookie && { cookie: String(cookie) }),
      ...(credentials && { authorization: String(credentials) }),
    }
    const signal = AbortSignal.timeout(identifyWithinMs)
    const response = await fetch(url, { headers, redirect: 'manual', signal }).catch((error: Error) => {
      throw new Error(`${place} does not answer: ${(error.cause as NodeJS.ErrnoException)?.code ?? error.name}`)
    })
    if (response.status === 200) return loginIn(await textOf(response, place), place)
    await response.body?.cancel()
    if (response.status === 401 || response.status === 403) return null
    if (!redirects.includes(response.status))
      throw new Error(`${place}: expected the status 200, 401 or 403, got ${response.status}`)
    if (!hasWarned)
      process.emitWarning(
        `comity signaling: ${place} redirects to ${targetOf(response, url)}, which counts as no login. If that is no login form, correct the URL, or the proxy's X-Forwarded-Host and X-Forwarded-Proto. Further redirects are not logged`,
      )
    hasWarned = true
    return null
  }
}

/** Without the parts that may have a credential. Java's servers put a session's id into the path, after a semicolon. */
function targetOf({ headers }: Response, base: URL): string {
  const location = headers.get('location')
  const target = location ? URL.parse(location, base) : null
  if (!target?.host) return 'no valid URL'
  return JSON.stringify(`${target.protocol}//${target.host}${target.pathname.replace(/;.*/, '')}`.slice(0, targetMax))
}

async function textOf({ body }: Response, place: string): Promise<string> {
  const pieces: Uint8Array[] = []
  let bytes = 0
  for await (const piece of body ?? []) {
    bytes += piece.length
    if (bytes > answerBytesMax) throw new RangeError(`${place}: expected at most ${answerBytesMax} bytes`)
    pieces.push(piece)
  }
  return new TextDecoder().decode(Buffer.concat(pieces))
}

/** No error repeats the text, which may have a person's data. */
function loginIn(text: string, place: string): Login {
  let answer: unknown
  try {
    answer = JSON.parse(text, keepLongIds)
  } catch {
    throw new TypeError(`${place}: expected JSON with the status 200`)
  }
  if (!checkLogin(answer)) throw new TypeError(`${place}: expected the status 401 or 403 without a login, got 200`)
  return answer as Login
}

/** An id of 64 bits would lose its last digits as a number. */
function keepLongIds(_key: string, value: unknown, { source = '' }: { source?: string } = {}): unknown {
  return typeof value === 'number' && !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? source : value
}

/**
 * A login is two cookies, and opens nothing without both. No script can read or delete Better Auth's session cookie.
 * The page can delete the second one, the pass, so a logout needs no connection.
 */
import type { IncomingHttpHeaders } from 'node:http'
import { createAuthMiddleware } from 'better-auth/api'
import { parseCookies } from 'better-auth/cookies'
import { origin } from './settings.ts'
import { isSame, sign } from './signatures.ts'

/** Names one login, also after its session has ended. `since` is in ms since 1970. */
interface Pass {
  user: string
  since: number
}

/** How long a browser keeps a pass, seconds: the most that browsers allow. */
const maxAge = 400 * 86_400

const textOf = ({ user, since }: Pass): string => `${user}.${since}.${sign(`pass ${user} ${since}`).toString('hex')}`

/** Better Auth's hook, which sends a pass with each new session. */
export const givePass = createAuthMiddleware(async (context) => {
  const session = context.context.newSession?.session
  // The late answer to a renewal would undo a logout.
  if (!session || context.path === '/get-session') return
  const text = textOf({ user: session.userId, since: session.createdAt.getTime() })
  context.setCookie('pass', text, { path: '/', sameSite: 'lax', secure: origin.startsWith('https:'), maxAge })
})

/** The request's pass, or null unless this server has made it. */
export function passOf(headers: IncomingHttpHeaders): Pass | null {
  const text = parseCookies(headers.cookie ?? '').get('pass') ?? ''
  const [user = '', since] = text.split('.')
  const pass = { user, since: Number(since) }
  return isSame(text, textOf(pass)) ? pass : null
}

/** Accounts and sessions. Better Auth does all that concerns passwords and cookies. */
import type { IncomingHttpHeaders } from 'node:http'
import { type BetterAuthOptions, betterAuth } from 'better-auth'
import { APIError, createAuthMiddleware } from 'better-auth/api'
import { getMigrations } from 'better-auth/db/migration'
import { fromNodeHeaders, toNodeHandler } from 'better-auth/node'
import type { RequestHandler } from 'express'
import { database, hasUsers, invitedTo } from './records.ts'
import { Refusal } from './refusals.ts'
import { key, origin } from './settings.ts'
import type { Person } from './shapes.ts'

/** Attempts of one address in a window of seconds. The default of 3 is too few for an office behind one router. */
const attempts = { window: 60, max: 20 }

const options = {
  database,
  secret: key,
  baseURL: origin,
  emailAndPassword: { enabled: true },
  telemetry: { enabled: false },
  disabledPaths: ['/update-user'],
  rateLimit: {
    enabled: true,
    customRules: { '/sign-in/email': attempts, '/sign-up/email': attempts, '/get-session': false },
  },
  advanced: { ipAddress: { ipAddressHeaders: ['x-client-address'] } },
  hooks: {
    before: createAuthMiddleware(async ({ path, body }) => {
      if (path !== '/sign-up/email') return
      // Delete this line to let any visitor make an account.
      if (hasUsers() && !invitedTo(String(body?.invitation))) refuse('FORBIDDEN', new Refusal('no-invitation'))
      if (typeof body?.name !== 'string' || !body.name.trim() || body.name.length > 60)
        refuse('BAD_REQUEST', new Refusal('bad-name'))
    }),
  },
} satisfies BetterAuthOptions

await (await getMigrations(options)).runMigrations()
const auth = betterAuth(options)

/** Answers `/api/auth/*`. */
export const answerLogin: RequestHandler = (request, response) => {
  request.headers['x-client-address'] = request.ip
  return toNodeHandler(auth)(request, response)
}

/** The user of a request or a WebSocket, or null without a login. */
export async function loginOf({ headers }: { headers: IncomingHttpHeaders }): Promise<Person | null> {
  // A renewed cookie would not reach the browser from here, so the page renews its session itself.
  const session = await auth.api.getSession({ headers: fromNodeHeaders(headers), query: { disableRefresh: true } })
  return session && { id: session.user.id, name: session.user.name, email: session.user.email }
}

function refuse(status: 'FORBIDDEN' | 'BAD_REQUEST', { reason, message }: Refusal): never {
  throw new APIError(status, { error: reason, message })
}

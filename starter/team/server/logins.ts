/** Accounts and sessions. Better Auth does all that concerns passwords and cookies. */
import type { IncomingHttpHeaders } from 'node:http'
import { type BetterAuthOptions, betterAuth } from 'better-auth'
import { getMigrations } from 'better-auth/db/migration'
import { fromNodeHeaders, toNodeHandler } from 'better-auth/node'
import { admin } from 'better-auth/plugins/admin'
import express, { type RequestHandler, Router } from 'express'
import { rateLimit } from 'express-rate-limit'
import { givePass, passOf } from './passes.ts'
import { appointFirstUser, causeOfEnd, database, hasUsers, invitedTo, reserveInvitation } from './records.ts'
import { Refusal } from './refusals.ts'
import { key, origin } from './settings.ts'
import { isSetupCode } from './setup.ts'
import type { EndedLogin, User } from './shapes.ts'
import { takeTurns } from './turns.ts'

const options = {
  database,
  secret: key,
  baseURL: origin,
  emailAndPassword: { enabled: true },
  plugins: [admin({ bannedUserMessage: 'This account is suspended. Ask your administrator.' })],
  telemetry: { enabled: false },
  // Better Auth's counter resets only after a quiet minute, which an office behind one router may never have.
  rateLimit: { enabled: false },
  hooks: { after: givePass },
  databaseHooks: {
    user: {
      create: {
        async after({ id }, context) {
          reserveInvitation(String(context?.body?.invitation), id)
          appointFirstUser()
        },
      },
    },
  },
} satisfies BetterAuthOptions

await (await getMigrations(options)).runMigrations()
appointFirstUser()
export const auth = betterAuth(options)

const answer = toNodeHandler(auth)
const inTurn = takeTurns()
/** One address may fail 20 times in a minute: enough for an office's typing errors, and too few for guessing. */
const limitFailures = rateLimit({
  windowMs: 60_000,
  limit: 20,
  skipSuccessfulRequests: true,
  handler: (_request, _response, next) => next(new Refusal('too-many-attempts')),
})

/** Better Auth alone would take a session's cookie without its pass. */
const needLogin: RequestHandler = async (request, _response, next) =>
  next((await loginOf(request)) ? undefined : new Refusal('no-login'))

function checkInvitation(code: unknown): void {
  // Delete this line to let any visitor make a later account.
  if (hasUsers() && !invitedTo(String(code), null)) throw new Refusal('no-invitation')
}

/** The routes below `/api/auth`. Better Auth's others stay closed. Its own ban, for one, would leave rooms open. */
export const loginRoutes: Router = Router()
  // Reading the body here bounds its size.
  .use(express.json({ type: () => true }))
  .get('/setup', (_request, response) => response.json({ isNeeded: !hasUsers() }))
  .get('/ended', (request, response) => {
    const pass = passOf(request.headers)
    response.json({ cause: pass ? causeOfEnd(pass.user, pass.since) : 'expiry' } satisfies EndedLogin)
  })
  .get('/get-session', needLogin, answer)
  .post('/sign-out', answer)
  .post('/sign-in/email', limitFailures, answer)
  .post('/change-password', limitFailures, needLogin, answer)
  .post('/sign-up/check', (request, response) => {
    checkInvitation(request.body?.code)
    response.json({})
  })
  .post('/sign-up/email', limitFailures, (request, response) =>
    // Two requests at once would both find the invitation unused.
    inTurn(async () => {
      const { name, invitation, setupCode } = request.body ?? {}
      if (!hasUsers() && !isSetupCode(setupCode)) throw new Refusal('bad-setup-code')
      checkInvitation(invitation)
      if (typeof name !== 'string' || !name.trim() || name.length > 60) throw new Refusal('bad-name')
      await answer(request, response)
    }),
  )

/** The user of a request or a WebSocket, or null without a login. */
export async function loginOf({ headers }: { headers: IncomingHttpHeaders }): Promise<User | null> {
  // A renewed cookie would not reach the browser from here, so the page renews its session itself.
  const session = await auth.api.getSession({ headers: fromNodeHeaders(headers), query: { disableRefresh: true } })
  if (!session || session.user.banned) return null
  const pass = passOf(headers)
  if (pass?.user !== session.user.id || pass.since !== session.session.createdAt.getTime()) return null
  const { id, name, email, role } = session.user
  return { id, name, email, isAdmin: role === 'admin' }
}

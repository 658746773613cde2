/** The administrator's routes below `/api/users`. */
import { fromNodeHeaders } from 'better-auth/node'
import express, { type Request, Router } from 'express'
import { asAdmin } from './callers.ts'
import { auth } from './logins.ts'
import { allUsers, documentsOf, endInvitations, passDocuments } from './records.ts'
import { Refusal } from './refusals.ts'
import type { Rooms } from './rooms.ts'

export function adminRoutes(rooms: Rooms): Router {
  const routes = Router().use(express.json())
  routes.get('/', async (request, response) => {
    await asAdmin(request)
    response.json(allUsers())
  })
  routes.post('/:user/password', async (request, response) => {
    const { userId, headers } = await readTarget(request)
    await auth.api
      .setUserPassword({ headers, body: { userId, newPassword: request.body?.password } })
      .catch((error) => {
        throw error.statusCode === 400 ? new Refusal('bad-password') : error
      })
    await auth.api.revokeUserSessions({ headers, body: { userId } })
    await rooms.cutOff(userId)
    response.json({})
  })
  routes.post('/:user/suspension', async (request, response) => {
    const { userId, headers, isSelf } = await readTarget(request)
    if (isSelf) throw new Refusal('admin-stays')
    await auth.api.banUser({ headers, body: { userId } })
    await Promise.all([rooms.cutOff(userId), endLinksOf(userId)])
    response.json({})
  })
  routes.delete('/:user/suspension', async (request, response) => {
    const { userId, headers } = await readTarget(request)
    await auth.api.unbanUser({ headers, body: { userId } })
    response.json({})
  })
  routes.post('/:user/successor', async (request, response) => {
    const { userId } = await readTarget(request)
    const successor = allUsers().find(({ id }) => id === request.body?.user)
    if (!successor || successor.isSuspended || successor.id === userId) throw new Refusal('bad-successor')
    await endLinksOf(userId)
    passDocuments(userId, successor.id)
    response.json({})
  })
  return routes

  /** An owner has seen the invitations and view-only links of its documents, and could come back by them. */
  async function endLinksOf(user: string): Promise<void> {
    const owned = documentsOf(user).filter(({ owner }) => owner === user)
    for (const { id } of owned) endInvitations(id)
    await Promise.all(owned.map(rooms.endLink))
  }
}

/** Checks the caller, and returns the route's user with the headers that Better Auth needs. */
async function readTarget(
  request: Request<{ user: string }>,
): Promise<{ userId: string; isSelf: boolean; headers: Headers }> {
  const caller = await asAdmin(request)
  const userId = request.params.user
  if (!allUsers().some(({ id }) => id === userId)) throw new Refusal('not-found')
  return { userId, isSelf: userId === caller.id, headers: fromNodeHeaders(request.headers) }
}

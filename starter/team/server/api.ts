/** The routes below `/api`, each with its check of the caller. */
import express, { type Request, Router } from 'express'
import { adminRoutes } from './admin.ts'
import { asMember, asOwner, asReader, asUser } from './callers.ts'
import { loginRoutes } from './logins.ts'
import { receivePhoto, sendPhoto, storePhoto } from './photos.ts'
import { acceptInvitation, addInvitation, documentsOf, endingsOf, invitedTo, peopleOf } from './records.ts'
import { Refusal } from './refusals.ts'
import type { Rooms } from './rooms.ts'
import { origin } from './settings.ts'
import type { Account, Sharing } from './shapes.ts'

export function createApi(rooms: Rooms): Router {
  const api = Router()
  api.use((request, response, next) => {
    response.set('Cache-Control', 'no-store')
    // A page on a sibling domain would be sent with the user's cookie.
    if ((request.headers.origin ?? origin) !== origin) throw new Refusal('other-origin')
    next()
  })
  api.get('/health', (_request, response) => response.json({}))
  api.use('/auth', loginRoutes)
  api.use('/users', adminRoutes(rooms))

  api.get('/account', async (request, response) => {
    const user = await asUser(request)
    const documents = documentsOf(user.id).map(({ id, title, secret, owner }) => ({ id, title, secret, owner }))
    response.json({ user, documents, ended: endingsOf(user.id) } satisfies Account)
  })
  api.post('/documents', express.json(), async (request, response) => {
    const user = await asUser(request)
    response.json({ id: await rooms.create(titleOf(request), user.id) })
  })
  api.post('/documents/:id/title', express.json(), async (request, response) => {
    await rooms.rename(await asOwner(request), titleOf(request))
    response.json({})
  })
  api.delete('/documents/:id', async (request, response) => {
    await rooms.erase(await asOwner(request))
    response.json({})
  })

  api.get('/documents/:id/sharing', async (request, response) => {
    const record = await asMember(request)
    const isOwner = record.caller === record.owner
    // The owner still sees a member whose removal has failed, and can repeat it.
    const people = peopleOf(record.id).filter(
      ({ id, isBarred }) => !isBarred || (isOwner && !rooms.isRemoving(record, id)),
    )
    response.json({ people, ticket: isOwner ? record.ticket : null } satisfies Sharing)
  })
  api.post('/documents/:id/invitations', async (request, response) => {
    response.json({ code: addInvitation((await asOwner(request)).id) })
  })
  api.post('/memberships/check', express.json(), async (request, response) => {
    const user = await asUser(request)
    if (!invitedTo(String(request.body?.code), user.id)) throw new Refusal('no-invitation')
    response.json({})
  })
  api.post('/memberships', express.json(), async (request, response) => {
    const user = await asUser(request)
    response.json({ id: acceptInvitation(String(request.body?.code), user.id) })
  })
  api.delete('/documents/:id/people/:user', async (request, response) => {
    const record = await asMember(request)
    const { user } = request.params
    if (record.caller !== record.owner && record.caller !== user) throw new Refusal('not-owner')
    if (user === record.owner) throw new Refusal('owner-stays')
    if (!peopleOf(record.id).some(({ id }) => id === user)) throw new Refusal('not-found')
    await rooms.remove(record, user)
    response.json({})
  })
  api.post('/documents/:id/link', async (request, response) => {
    await rooms.startLink(await asOwner(request))
    response.json({})
  })
  api.delete('/documents/:id/link', async (request, response) => {
    await rooms.endLink(await asOwner(request))
    response.json({})
  })

  api.post('/documents/:id/photos', async (request, response) => {
    await asMember(request)
    const picture = await receivePhoto(request, response)
    // The membership or the document may have ended during the upload.
    const record = await asMember(request)
    const id = await storePhoto(record.id, picture)
    await rooms.addPhoto(record, id)
    response.json({ id })
  })
  api.get('/documents/:id/photos/:photo', async (request, response) => {
    const record = await asReader(request)
    const { photo } = request.params
    // A photo that is taken out keeps its file, since a restored backup may list it again.
    if (!(await rooms.hasPhoto(record, photo.replace(/_small$/, '')))) throw new Refusal('not-found')
    await sendPhoto(record.id, photo, response)
  })
  return api.use((_request, _response, next) => next(new Refusal('not-found')))
}

function titleOf(request: Request): string {
  const title: unknown = request.body?.title
  if (typeof title !== 'string' || !title.trim() || title.length > 120) throw new Refusal('bad-title')
  return title.trim()
}

/** The routes below `/api`, each with its check of the caller. */
import express, { type Request, Router } from 'express'
import { answerLogin, loginOf } from './logins.ts'
import { isValidPass } from './passes.ts'
import { receivePhoto, sendPhoto } from './photos.ts'
import {
  acceptInvitation,
  addInvitation,
  type DocumentRecord,
  documentsOf,
  findDocument,
  isMember,
  peopleOf,
} from './records.ts'
import { Refusal } from './refusals.ts'
import type { Rooms } from './rooms.ts'
import { origin } from './settings.ts'
import type { Account, Person, Sharing } from './shapes.ts'

export function createApi(rooms: Rooms): Router {
  const api = Router()
  api.use((request, response, next) => {
    response.set('Cache-Control', 'no-store')
    // A page on a sibling domain would be sent with the user's cookie.
    if ((request.headers.origin ?? origin) !== origin) throw new Refusal('other-origin')
    next()
  })
  api.get('/health', (_request, response) => response.json({}))
  // Reading the body here bounds its size.
  api.all('/auth/*path', express.json({ type: () => true }), answerLogin)

  api.get('/account', async (request, response) => {
    const user = await asUser(request)
    response.json({ user, documents: documentsOf(user.id) } satisfies Account)
  })
  api.post('/documents', express.json(), async (request, response) => {
    const user = await asUser(request)
    const title: unknown = request.body?.title
    if (typeof title !== 'string' || !title.trim() || title.length > 120) throw new Refusal('bad-title')
    response.json({ id: await rooms.create(title.trim(), user.id) })
  })

  api.get('/documents/:id/sharing', async (request, response) => {
    const { id, ticket, isOwner } = await asMember(request)
    response.json({ people: peopleOf(id), ticket: isOwner ? ticket : null } satisfies Sharing)
  })
  api.post('/documents/:id/invitations', async (request, response) => {
    response.json({ code: addInvitation((await asOwner(request)).id) })
  })
  api.post('/memberships', express.json(), async (request, response) => {
    const user = await asUser(request)
    response.json({ id: acceptInvitation(String(request.body?.code), user.id) })
  })
  api.delete('/documents/:id/people/:user', async (request, response) => {
    const record = await asOwner(request)
    const { user } = request.params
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
    const { id } = await asMember(request)
    response.json({ id: await receivePhoto(id, request, response) })
  })
  api.get('/documents/:id/photos/:photo', async (request, response) => {
    const { pass } = request.query
    if (typeof pass !== 'string') await asMember(request)
    else if (!isValidPass(request.params.id, pass)) throw new Refusal('ended-pass')
    sendPhoto(request.params.id, request.params.photo, response)
  })
  return api.use((_request, _response, next) => next(new Refusal('not-found')))
}

async function asUser(request: Request): Promise<Person> {
  const user = await loginOf(request)
  if (!user) throw new Refusal('no-login')
  return user
}

async function asMember(request: Request<{ id: string }>): Promise<DocumentRecord & { isOwner: boolean }> {
  const user = await asUser(request)
  const record = findDocument('id', request.params.id)
  if (!record || !isMember(record.id, user.id)) throw new Refusal('no-access')
  return { ...record, isOwner: record.owner === user.id }
}

async function asOwner(request: Request<{ id: string }>): Promise<DocumentRecord> {
  const record = await asMember(request)
  if (!record.isOwner) throw new Refusal('not-owner')
  return record
}

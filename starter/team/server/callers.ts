/** Each route begins with one of these checks, which refuse a caller without the right. */
import type { Request } from 'express'
import { loginOf } from './logins.ts'
import { type DocumentRecord, findDocument, isMember } from './records.ts'
import { Refusal } from './refusals.ts'
import type { User } from './shapes.ts'
import { isValidSignature } from './signatures.ts'

export async function asUser(request: Request): Promise<User> {
  const user = await loginOf(request)
  if (!user) throw new Refusal('no-login')
  return user
}

export async function asAdmin(request: Request): Promise<User> {
  const user = await asUser(request)
  if (!user.isAdmin) throw new Refusal('not-admin')
  return user
}

/** Returns the route's document, with the id of the calling user. */
export async function asMember(request: Request<{ id: string }>): Promise<DocumentRecord & { caller: string }> {
  const user = await asUser(request)
  const record = findDocument('id', request.params.id)
  if (!record || !isMember(record.id, user.id)) throw new Refusal('no-access')
  return { ...record, caller: user.id }
}

/** A member, or a guest with the signature of the document's view-only link. */
export async function asReader(request: Request<{ id: string }>): Promise<DocumentRecord> {
  const { signature } = request.query
  if (typeof signature !== 'string') return asMember(request)
  const record = findDocument('id', request.params.id)
  if (!record || !isValidSignature(record.id, signature)) throw new Refusal('ended-signature')
  return record
}

export async function asOwner(request: Request<{ id: string }>): Promise<DocumentRecord> {
  const record = await asMember(request)
  if (record.caller !== record.owner) throw new Refusal('not-owner')
  return record
}

/** Each failed request is answered with `{ error, message }`: a name for programs, and a sentence for the user. */
import type { ErrorRequestHandler } from 'express'

const refusals = {
  'bad-request': [400, 'The server cannot read this request.'],
  'bad-title': [400, 'A title has 1 to 120 characters.'],
  'bad-name': [400, 'A name has 1 to 60 characters.'],
  'bad-password': [400, 'A password has 8 to 128 characters.'],
  'bad-successor': [400, 'The new owner has to be another account that is not suspended.'],
  'no-login': [401, 'Log in first.'],
  'no-access': [403, 'You have no access to this document.'],
  'not-owner': [403, 'Only the owner of this document can do that.'],
  'not-admin': [403, 'Only the administrator can do that.'],
  'no-invitation': [403, 'This invitation is used or has ended. Ask a colleague for a new link.'],
  'bad-setup-code': [403, 'The first account needs the setup code that the server has printed at its start.'],
  'other-origin': [403, "This page is not at the server's ORIGIN."],
  'ended-signature': [403, 'This link has ended.'],
  'not-found': [404, 'This does not exist.'],
  'owner-stays': [409, 'The owner stays a member. The administrator can pass documents to another owner.'],
  'admin-stays': [409, 'You cannot suspend your own account.'],
  'too-large': [413, 'This is too large. A photo has at most 10 MB and 120 megapixels.'],
  'not-a-photo': [415, 'A photo has to be a JPEG, PNG, GIF or WebP file.'],
  'too-many-attempts': [429, 'Too many attempts have failed. Try again in a minute.'],
  failed: [500, 'The server has failed. Its log has the cause.'],
  'room-waits': [503, 'The server cannot open the document now. Try again later.'],
  'disk-full': [507, "The server's disk is full."],
} as const

type Reason = keyof typeof refusals

export class Refusal extends Error {
  readonly reason: Reason

  constructor(reason: Reason, options?: ErrorOptions) {
    super(refusals[reason][1], options)
    this.reason = reason
  }
}

/** The last handler of Express. */
export const answerRefusal: ErrorRequestHandler = (error, _request, response, next) => {
  if (response.headersSent) return next(error)
  const reason = reasonOf(error)
  const [status, message] = refusals[reason]
  if (status >= 500) console.error(error)
  response.status(status).json({ error: reason, message })
}

function reasonOf(error: Error & { code?: string; status?: number }): Reason {
  if (error instanceof Refusal) return error.reason
  if (['ENOSPC', 'EDQUOT', 'SQLITE_FULL'].includes(error.code ?? '')) return 'disk-full'
  if (error.status === 404) return 'not-found'
  if (error.status === 413) return 'too-large'
  return error.status && error.status < 500 ? 'bad-request' : 'failed'
}

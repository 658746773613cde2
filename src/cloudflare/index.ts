/** `comity/cloudflare`: signaling, the relay and mailboxes in one Durable Object (X6). */

export type { MailboxLimits } from '../signaling/mailbox/limits.js'
export type { Authorize, AuthorizeRequest, IceServer, Identify, Login, TokenOptions } from '../signaling/public.js'
export { createToken, requireToken } from '../signaling/server/token.js'
export type { ServerObjectOptions } from './options.js'
export { createServerObject } from './server-object.js'
export { deleteMailbox, recheck, type WorkerEnv, worker } from './worker.js'

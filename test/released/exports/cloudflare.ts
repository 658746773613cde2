/** The released names of `comity/cloudflare`. `npm run types` fails if one is gone. */
export {
  type Authorize,
  type AuthorizeRequest,
  createServerObject,
  createToken,
  deleteMailbox,
  type IceServer,
  type MailboxLimits,
  requireToken,
  type ServerObjectOptions,
  type TokenOptions,
  type WorkerEnv,
  worker,
} from '../../../src/cloudflare/index.js'

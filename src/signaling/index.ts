/** `comity/signaling`: the signaling server, for Node. */

export type { MailboxStorage } from '../shared/mailbox.js'
export type { MailboxLimits } from './mailbox/limits.js'
export type { MailboxOptions } from './mailbox/options.js'
export type {
  Authorize,
  AuthorizeRequest,
  IceServer,
  Identify,
  Login,
  RedisOptions,
  RefusalReason,
  SignalingMetrics,
  StunOptions,
  TokenOptions,
  UserOf,
} from './public.js'
export type { KeepLimits, KeepMetrics, KeepOptions } from './server/keeping.js'
export { defaultSignalingLimits, type SignalingLimits } from './server/limits.js'
export type { ServedDocument, ServedRoom, WithRoomOptions } from './server/served-room.js'
export {
  createSignalingServer,
  type RemovalResult,
  type SignalingServer,
  type SignalingServerOptions,
} from './server/server.js'
export { createToken, requireToken } from './server/token.js'

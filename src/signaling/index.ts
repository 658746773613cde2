/** `comity/signaling`: the signaling server, for Node. */
export type { KeepLimits, KeepMetrics, KeepOptions } from './keeping.js'
export { defaultSignalingLimits, type SignalingLimits } from './limits.js'
export type {
  Authorize,
  AuthorizeRequest,
  IceServer,
  RedisOptions,
  RefusalReason,
  SignalingMetrics,
  StunOptions,
  TokenOptions,
} from './public.js'
export { createSignalingServer, type SignalingServer, type SignalingServerOptions } from './server.js'
export { createToken, requireToken } from './token.js'

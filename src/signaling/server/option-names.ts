/** Refuses the options that the server would ignore. With a misspelt `authorize` it would let in every client. */
import type { RedisOptions, StunOptions } from '../public.js'
import type { KeepOptions } from './keeping.js'
import type { WithRoomOptions } from './served-room.js'
import type { SignalingServerOptions } from './server.js'

/** The compiler keeps such a table equal to the names of the type. */
type Names<Options> = Readonly<Record<keyof Options, true>>

const ofServer: Names<SignalingServerOptions> = {
  ...{ port: true, host: true, server: true, path: true, origins: true, onRefusedOrigin: true, limits: true },
  ...{ authorize: true, userOf: true, stateFile: true, redis: true, settleMs: true, trustProxy: true, stun: true },
  ...{ identify: true },
  ...{ iceServers: true, turnSecret: true, relay: true, keep: true, mailbox: true, revocable: true },
}
const ofKeep: Names<KeepOptions> = {
  directory: true,
  voters: true,
  secretOf: true,
  serve: true,
  trustStoredTickets: true,
  limits: true,
  log: true,
}
const ofRedis: Names<RedisOptions> = { url: true, prefix: true, onStatus: true }
const ofStun: Names<StunOptions> = { port: true, host: true }
const ofWithRoom: Names<WithRoomOptions> = { signal: true, create: true, timing: true, limits: true }

/** Throws TypeError for an unknown option. The names in `mailbox` and in each `limits` are checked with their values. */
export function checkServerNames(options: SignalingServerOptions): void {
  checkNames('', options, ofServer)
  checkNames('keep.', options.keep, ofKeep)
  checkNames('redis.', options.redis, ofRedis)
  checkNames('stun.', options.stun, ofStun)
}

/** Throws TypeError for an unknown option of `withRoom`. */
export function checkWithRoomNames(options: WithRoomOptions | undefined): void {
  checkNames('options.', options, ofWithRoom)
}

function checkNames(path: string, given: unknown, names: object): void {
  if (typeof given !== 'object' || given === null) return
  const unknown = Object.keys(given).find((name) => !Object.hasOwn(names, name))
  if (unknown !== undefined)
    throw new TypeError(`${path}${unknown}: the server has no such option, only ${Object.keys(names).join(', ')}`)
}

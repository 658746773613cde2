/**
 * The service's types that users of the server see. They are in their own file, so that these types
 * need no others than Node's own.
 */

import type { Refusal } from './protocol.js'
import type { KeepMetrics } from './server/keeping.js'

/**
 * The data that `authorize` may judge by. Like an `IncomingMessage`, with the token that the client
 * sent after connecting.
 */
export interface AuthorizeRequest {
  readonly url: string
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly token: string | undefined
}
export type Authorize = (request: AuthorizeRequest, room: string) => boolean | Promise<boolean>
/** The id of the person that makes this request, such as that of an account. Null or undefined without a login. */
export type UserOf = (
  request: AuthorizeRequest,
  room: string,
) => string | null | undefined | Promise<string | null | undefined>

/** The person behind a request. Other fields are ignored. */
export interface Login {
  /** The id of her account: an integer, or a string of 1 to 128 characters. Pages have it as the string `room.user`. */
  readonly user: string | number | bigint
  /** Her colleagues see its first 64 characters. */
  readonly name: string
  /** The id of her company or team, which has rooms of its own. Null if all accounts share their rooms. */
  readonly space: string | number | bigint | null
}
/** Gives the login of a request, or null without one. */
export type Identify = (
  request: AuthorizeRequest,
) => Login | null | undefined | false | Promise<Login | null | undefined | false>

export interface TokenOptions {
  /** The server's key: at least 32 bytes of UTF-8. Outer white space does not count. */
  readonly key: string
  /** The name of an open room, the `roomAddress` of a private one, or null for every room. */
  readonly room: string | null
  /** How long the token is valid, ms. */
  readonly ttl: number
}

/**
 * Plain counters. `connections`, `rooms` and `peers` are present numbers, the others count since
 * the start. A server with `keep` adds those of its keeper, and one with `mailbox` those of its mailboxes.
 */
export interface SignalingMetrics extends Partial<KeepMetrics> {
  readonly connections: number
  readonly rooms: number
  readonly peers: number
  /** Frames received. */
  readonly messages: number
  /** Signals passed on, and signals and packets whose receiver was not in the room. */
  readonly signals: number
  readonly undeliverable: number
  /** Rooms that were given an id. */
  readonly registrations: number
  /** Packets of `server-relay` links that were passed on, and their bytes. */
  readonly relayPackets: number
  readonly relayBytes: number
  /** Packets after which their sender had to wait for a quota. */
  readonly relaySlowed: number
  /** Datagrams at the STUN port: answered, no binding request, and above a rate limit. */
  readonly stunAnswers: number
  readonly stunMalformed: number
  readonly stunLimited: number
  readonly refused: Readonly<Record<RefusalReason, number>>
  /** What the copies in `mailbox.directory` take now, as the limit `bytes` counts it. */
  readonly mailboxBytes?: number
  /** Refused mailbox requests, by the name of the limit or of another cause. */
  readonly mailboxRefused?: Readonly<Record<string, number>>
}

export type RefusalReason = Refusal

/** A STUN or TURN server, as in `RTCIceServer`. */
export interface IceServer {
  readonly urls: string | readonly string[]
  readonly username?: string
  readonly credential?: string
}

export interface StunOptions {
  /** The UDP port, usually 3478; 0 takes any free port. */
  readonly port: number
  /**
   * Default: all addresses of this machine, even if the server has a `host`, since no proxy passes STUN on.
   *
   * The server answers from the address that was asked. It looks for new addresses of the machine's interfaces every 5
   * s, and also covers up to 64 others at which clients have connected directly.
   */
  readonly host?: string
}

export interface RedisOptions {
  /** `redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE]`, or `rediss://` for TLS: one primary of Redis 7 or later, or of Valkey. */
  readonly url: string
  /** The start of all keys and channels. Processes with the same prefix are one server. Default: `comity`. */
  readonly prefix?: string
  /** Called with the reason when Redis is lost or out of memory, or the reason changes, and with null when Redis is back. */
  readonly onStatus?: (problem: string | null) => void
}

/**
 * The messages between the signaling server and its clients. They are JSON text frames, with one
 * tagged union for each direction. Both sides check them by a schema, since neither trusts the
 * other. `data` is opaque here: with a room secret it is encrypted, and `room` is a hash. This file
 * runs in pages and in Node. Binary frames are in `packet.ts`.
 */
import * as s from '../shared/shape.js'

/**
 * Raised when a frame changes its meaning. Unknown fields are ignored, so a new field needs no new
 * version.
 */
export const signalingVersion = 1

/** The largest frame that a client sends. A server refuses a larger one. */
export const frameBytesMax = 64 * 1024
/** The opaque payload of one `signal`: an SDP with its candidates is 2-6 KiB. */
export const dataBytesMax = 16 * 1024
export const roomLengthMax = 256
export const idLengthMax = 128
export const tokenLengthMax = 8 * 1024
export const messageLengthMax = 1024
/** The longest list of peers that a client accepts. The server's own limit is lower by default. */
export const peersListMax = 1024
/** Most peers in `cut` of the message `entered`. */
export const cutPeersMax = 32

/**
 * A server without the state of an earlier run registers no new id for this long, ms (N1). Members
 * of that run that dial at once are back by then. A longer time would keep the first user of a new
 * server waiting. Members that come back later need the state file.
 */
export const settleMsDefault = 2_000
/** The longest `wait` that a client accepts, ms. */
export const waitMsMax = 60_000

/**
 * The reasons why a server refuses a client. An `error` frame carries the name. The number is the
 * close code that follows.
 */
export const refusals = {
  malformed: 1008,
  'not-entered': 1008,
  'already-entered': 1008,
  rate: 1008,
  'too-large': 1009,
  'server-error': 1011,
  slow: 1013,
  replaced: 4001,
  version: 4002,
  unauthorized: 4003,
  idle: 4004,
  'room-full': 4005,
  'server-full': 4006,
  origin: 4007,
  'address-full': 4008,
  'relay-quota': 4009,
  'socket-full': 4010,
  'account-full': 4011,
} as const
export type Refusal = keyof typeof refusals
export const refusalNames = Object.keys(refusals) as readonly Refusal[]

/**
 * Close codes without an `error` frame before them. `lost`: the client dials again, so this is no goodbye.
 * `unavailable`: the server cannot reach its Redis.
 */
export const closeCodes = { normal: 1000, shutdown: 1001, unavailable: 1013, lost: 4000 } as const
/** The reason of a `shutdown` after which no other process serves the room. A proxy that stops sends the same code (X15). */
export const goodbyeReason = 'the only server is closing'

export const roomSchema = s.text(roomLengthMax, 1)
export const idSchema = s.text(idLengthMax, 1)
const dataSchema = s.where<string>((data) => typeof data === 'string' && isSignalData(data))
/** `relays`: the server passes packets on to and from this peer. */
const peerFields = { peerId: idSchema, browserId: idSchema, relays: s.optional(s.boolean) }
const peerSchema = s.object(peerFields)
const iceSchema = s.object({
  /** The UDP port at which this server answers STUN. The client knows the host, which a proxy hides from the server. */
  stunPort: s.optional(s.integer(1, 65_535)),
  servers: s.list(
    s.object({
      urls: s.list(s.text()),
      username: s.optional(s.text()),
      credential: s.optional(s.text()),
    }),
  ),
})
export type Ice = s.Of<typeof iceSchema>

/** Made in a function that is marked as pure, so that bundlers leave it out of pages. */
const clientMessageSchema = /* @__PURE__ */ (() =>
  s.variant('type', {
    enter: {
      version: s.literal(signalingVersion),
      room: roomSchema,
      peerId: idSchema,
      browserId: idSchema,
      /** The life of the peer's identity (F2). A lower one replaces a higher one only if it goes on dialing. */
      incarnation: s.optional(s.integer()),
      /**
       * The server life that this client knew before. A server with another id learns from it that it
       * has restarted (N1).
       */
      lastServerId: s.optional(idSchema),
      token: s.optional(s.text(tokenLengthMax)),
      /** Whether this client sends and takes packets. */
      relays: s.optional(s.boolean),
      /** Whether this client can share the socket among rooms (`stream-frame.ts`). */
      shares: s.optional(s.boolean),
      /** Whether this client has `admission: 'server'`, and so understands each `AdmissionMessage`. */
      admission: s.optional(s.boolean),
      /**
       * The client takes no seat, and asks the server to forget that the room has a keeper (M7): any keeper, or only the
       * one with this browser id. The server closes the connection with a `Freeing` as its reason.
       */
      frees: s.optional(s.object({ browserId: s.optional(idSchema) })),
    },
    /**
     * Compare-and-set of the room's id (N1). `existing`: the room was founded before, and this peer
     * has it.
     */
    register: { roomId: idSchema, existing: s.boolean },
    signal: { to: idSchema, data: dataSchema },
    /**
     * A page cannot see the pings of WebSocket itself. Without this one, a half-dead connection looks
     * alive for minutes.
     */
    ping: {},
    leave: {},
  }))()
export type ClientMessage = s.Of<typeof clientMessageSchema>
export type Enter = Extract<ClientMessage, { type: 'enter' }>

/**
 * What has come of `frees`. `unknown`: the server knows no such keeper of the room. `online`: a keeper that has the
 * room is connected. `stored`: the server's own keeper has the room.
 */
export type Freeing = 'freed' | 'unknown' | 'online' | 'stored'

const serverMessageSchema = s.variant('type', {
  entered: {
    /** Drawn at each start of the server. */
    serverId: idSchema,
    /** The others in the room. */
    peers: s.list(peerSchema, peersListMax),
    roomId: s.nullable(idSchema),
    ice: s.optional(iceSchema),
    /** Set if a keeper has stored the room. This server then lets no page found it (M7). */
    kept: s.optional(s.boolean),
    /** Set after an outage: for this long `peers` may lack a page that has yet to dial again, ms (X2). */
    unsureMs: s.optional(s.number(0, waitMsMax)),
    /** The peers whose sockets have lately ended without a goodbye. Their pages may still hold locks (X9). */
    cut: s.optional(s.list(s.object({ peerId: idSchema, agoMs: s.number(0, Number.MAX_SAFE_INTEGER) }), cutPeersMax)),
  },
  /** This server keeps rooms, and at present not this one. `message` is a sentence that says why. */
  unkept: { message: s.text(messageLengthMax) },
  /** Replaces the `ice` of `entered` before its credentials expire. */
  ice: { ice: iceSchema },
  /**
   * The id that has won, which may differ from the one that the client asked for. Also sent without
   * a question, when another peer registers the room.
   */
  registered: { roomId: idSchema },
  /**
   * The server no longer holds an id for the room, since no peer that had the room has come back in
   * time (N1). The next peer to register an id founds the room anew.
   */
  forgotten: {},
  /**
   * The answer to a `register` of a new id while the server settles. The client may ask again after
   * `ms`.
   */
  wait: {
    ms: s.number(0, waitMsMax),
    /** Set if a keeper has the room and does not serve it now: a sentence that says why. */
    message: s.optional(s.text(messageLengthMax)),
  },
  /** Sent again for a known peer that has come back on a new connection. */
  'peer-entered': peerFields,
  /** `isCut`: as in `cut` of `entered`. */
  'peer-left': { peerId: idSchema, isCut: s.optional(s.boolean) },
  signal: { from: idSchema, data: dataSchema },
  pong: {},
  /** This client's packets exceed a quota of `max` bytes a second, and are passed on at that rate. */
  slowed: { message: s.text(messageLengthMax), max: s.number() },
  /**
   * Always the last frame of a connection. `code` is any string, since a newer server may have
   * reasons that this client does not know.
   */
  error: {
    code: s.text(idLengthMax),
    message: s.text(messageLengthMax),
    /** With `relay-quota`: the quota, bytes a second. */
    max: s.optional(s.number()),
  },
})
export type ServerMessage = s.Of<typeof serverMessageSchema>
export type SignalingPeer = s.Of<typeof peerSchema>

/** The links of a removed user are to be cut after `ms`. `user` is the server's key of that user. */
export interface Removal {
  readonly user: string
  readonly ms: number
}

/**
 * What a server with `userOf` also sends (W6). It adds `user` to each peer too, and all `removals` of the room to
 * `entered`. The schema has none of this, since only `server-admission.ts` of a page reads it.
 */
export type AdmissionMessage =
  | ({ readonly type: 'removal' } & Removal)
  /** The user of this client is removed, and has `ms` to leave. `isDeleted`: the whole room is deleted (W8). */
  | { readonly type: 'removed'; readonly ms: number; readonly isDeleted?: true }

export type Parsed<M> =
  { ok: true; message: M } | { ok: false; code: 'malformed' | 'version' | 'too-large'; reason: string }

export function parseClientMessage(text: string): Parsed<ClientMessage> {
  return parse(text, clientMessageSchema)
}

export function parseServerMessage(text: string): Parsed<ServerMessage> {
  return parse(text, serverMessageSchema)
}

function parse<M extends ClientMessage | ServerMessage>(text: string, schema: s.Shape<M>): Parsed<M> {
  let raw: unknown
  try {
    raw = JSON.parse(text)
  } catch {
    return { ok: false, code: 'malformed', reason: 'expected JSON' }
  }
  try {
    return { ok: true, message: schema(raw) }
  } catch (error) {
    if (!(error instanceof s.Mismatch)) throw error
    return refusalOf(raw, error.path.join('.') || 'the frame')
  }
}

function refusalOf(raw: unknown, path: string): Parsed<never> {
  if (path === 'version') {
    return { ok: false, code: 'version', reason: `expected signaling version ${signalingVersion}` }
  }
  if (path === 'data' && typeof (raw as { data?: unknown }).data === 'string') {
    return { ok: false, code: 'too-large', reason: `expected a signal of at most ${dataBytesMax} bytes` }
  }
  // Names the field but not its value, since the frame may carry a token.
  return { ok: false, code: 'malformed', reason: `unexpected ${path.slice(0, idLengthMax)}` }
}

/**
 * Whether `data` fits into one `signal`. The UTF-16 length is checked first, so that a text that is
 * far too long need not be encoded.
 */
export function isSignalData(data: string): boolean {
  return data.length <= dataBytesMax && new TextEncoder().encode(data).length <= dataBytesMax
}

/** Whether this is the browser id with which a guest or its member enters the address of guests, which is no room (U5). */
export function meetsGuests(browserId: string): boolean {
  return browserId === 'guest' || browserId === 'member'
}

/**
 * The messages between the signaling server and its clients. They are JSON text frames, with one
 * tagged union for each direction. Both sides check them by a schema, since neither trusts the
 * other. `data` is opaque here: with a room secret it is encrypted, and `room` is a hash. This file
 * runs in pages and in Node. Binary frames are in `packet.ts`.
 */
import * as v from 'valibot'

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
} as const
export type Refusal = keyof typeof refusals
export const refusalNames = Object.keys(refusals) as readonly Refusal[]

/**
 * Close codes without an `error` frame before them. `lost`: the client dials again, so this is no goodbye.
 * `unavailable`: the server cannot reach its Redis.
 */
export const closeCodes = { normal: 1000, shutdown: 1001, unavailable: 1013, lost: 4000 } as const

export const roomSchema = v.pipe(v.string(), v.minLength(1), v.maxLength(roomLengthMax))
export const idSchema = v.pipe(v.string(), v.minLength(1), v.maxLength(idLengthMax))
const dataSchema = v.pipe(v.string(), v.maxBytes(dataBytesMax))
/** `relays`: the server passes packets on to and from this peer. */
const peerSchema = v.object({ peerId: idSchema, browserId: idSchema, relays: v.optional(v.boolean()) })
const iceSchema = v.object({
  /** The UDP port at which this server answers STUN. The client knows the host, which a proxy hides from the server. */
  stunPort: v.exactOptional(v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(65_535))),
  servers: v.array(
    v.object({
      urls: v.array(v.string()),
      username: v.exactOptional(v.string()),
      credential: v.exactOptional(v.string()),
    }),
  ),
})
export type Ice = v.InferOutput<typeof iceSchema>

const clientMessageSchema = v.variant('type', [
  v.object({
    type: v.literal('enter'),
    version: v.literal(signalingVersion),
    room: roomSchema,
    peerId: idSchema,
    browserId: idSchema,
    /** The life of the peer's identity (F2). A lower one replaces a higher one only if it goes on dialing. */
    incarnation: v.optional(v.pipe(v.number(), v.safeInteger(), v.minValue(0))),
    /**
     * The server life that this client knew before. A server with another id learns from it that it
     * has restarted (N1).
     */
    lastServerId: v.optional(idSchema),
    token: v.optional(v.pipe(v.string(), v.maxLength(tokenLengthMax))),
    /**
     * Whether this client understands `forgotten`. An older client would treat that message as
     * malformed.
     */
    knowsForgotten: v.optional(v.boolean()),
    /** Whether this client understands the message `ice`. */
    knowsIce: v.optional(v.boolean()),
    /** Whether this client sends and takes packets. */
    relays: v.optional(v.boolean()),
    /** Whether this client can share the socket among rooms (`stream-frame.ts`). */
    shares: v.optional(v.boolean()),
  }),
  /**
   * Compare-and-set of the room's id (N1). `existing`: the room was founded before, and this peer
   * has it.
   */
  v.object({ type: v.literal('register'), roomId: idSchema, existing: v.boolean() }),
  v.object({ type: v.literal('signal'), to: idSchema, data: dataSchema }),
  /**
   * A page cannot see the pings of WebSocket itself. Without this one, a half-dead connection looks
   * alive for minutes.
   */
  v.object({ type: v.literal('ping') }),
  v.object({ type: v.literal('leave') }),
])
export type ClientMessage = v.InferOutput<typeof clientMessageSchema>
export type Enter = Extract<ClientMessage, { type: 'enter' }>

const serverMessageSchema = v.variant('type', [
  v.object({
    type: v.literal('entered'),
    /** Drawn at each start of the server. */
    serverId: idSchema,
    /** The others in the room. */
    peers: v.pipe(v.array(peerSchema), v.maxLength(peersListMax)),
    roomId: v.nullable(idSchema),
    /**
     * Whether this server sends `forgotten`. With an older server, a client has to enter again to
     * find out.
     */
    tellsForgotten: v.optional(v.boolean()),
    ice: v.optional(iceSchema),
  }),
  /** Replaces the `ice` of `entered` before its credentials expire. */
  v.object({ type: v.literal('ice'), ice: iceSchema }),
  /**
   * The id that has won, which may differ from the one that the client asked for. Also sent without
   * a question, when another peer registers the room.
   */
  v.object({ type: v.literal('registered'), roomId: idSchema }),
  /**
   * The server no longer holds an id for the room, since no peer that had the room has come back in
   * time (N1). The next peer to register an id founds the room anew.
   */
  v.object({ type: v.literal('forgotten') }),
  /**
   * The answer to a `register` of a new id while the server settles. The client may ask again after
   * `ms`.
   */
  v.object({
    type: v.literal('wait'),
    ms: v.pipe(v.number(), v.minValue(0), v.maxValue(waitMsMax)),
    /** Set if the server's keeper has the room and cannot open it: a sentence that says why. */
    message: v.optional(v.pipe(v.string(), v.maxLength(messageLengthMax))),
  }),
  /** Sent again for a known peer that has come back on a new connection. */
  v.object({ type: v.literal('peer-entered'), ...peerSchema.entries }),
  v.object({ type: v.literal('peer-left'), peerId: idSchema }),
  v.object({ type: v.literal('signal'), from: idSchema, data: dataSchema }),
  v.object({ type: v.literal('pong') }),
  /** This client's packets exceed a quota of `max` bytes a second, and are passed on at that rate. */
  v.object({ type: v.literal('slowed'), message: v.pipe(v.string(), v.maxLength(messageLengthMax)), max: v.number() }),
  /**
   * Always the last frame of a connection. `code` is any string, since a newer server may have
   * reasons that this client does not know.
   */
  v.object({
    type: v.literal('error'),
    code: v.pipe(v.string(), v.maxLength(idLengthMax)),
    message: v.pipe(v.string(), v.maxLength(messageLengthMax)),
    /** With `relay-quota`: the quota, bytes a second. */
    max: v.optional(v.number()),
  }),
])
export type ServerMessage = v.InferOutput<typeof serverMessageSchema>
export type SignalingPeer = v.InferOutput<typeof peerSchema>

export type Parsed<M> =
  | { ok: true; message: M }
  | { ok: false; code: 'malformed' | 'version' | 'too-large'; reason: string }

export function parseClientMessage(text: string): Parsed<ClientMessage> {
  return parse(text, clientMessageSchema)
}

export function parseServerMessage(text: string): Parsed<ServerMessage> {
  return parse(text, serverMessageSchema)
}

function parse<M extends ClientMessage | ServerMessage>(text: string, schema: v.GenericSchema<unknown, M>): Parsed<M> {
  let raw: unknown
  try {
    raw = JSON.parse(text)
  } catch {
    return { ok: false, code: 'malformed', reason: 'expected JSON' }
  }
  const result = v.safeParse(schema, raw, { abortEarly: true, abortPipeEarly: true })
  if (result.success) return { ok: true, message: result.output }
  const path = v.getDotPath(result.issues[0]) ?? 'the frame'
  if (path === 'version') {
    return { ok: false, code: 'version', reason: `expected signaling version ${signalingVersion}` }
  }
  if (result.issues[0].type === 'max_bytes') {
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
  return data.length <= dataBytesMax && v.is(dataSchema, data)
}

/**
 * Tokens for entering a room at the signaling server: JWTs (RFC 7519) with HS256, so that any
 * backend can make them. They guard the server, not a room's content.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import * as v from 'valibot'
import { fitting } from '../../shared/shape.js'
import { roomLengthMax, roomSchema, tokenLengthMax } from '../protocol.js'
import type { Authorize, TokenOptions } from '../public.js'

/** The claim `aud`, so that a token for another service with the same key opens nothing here. */
const audience = 'comity-signal'
/** The shortest key, bytes: the size of the hash, as RFC 7518 demands. */
const keyBytesMin = 32

/** The results of `requireToken`. They know nothing of removals. */
export const tokenChecks: WeakSet<Authorize> = new WeakSet()

/** `crit` lists extensions that a reader has to know, and this one knows none. */
const headerSchema = v.object({ alg: v.literal('HS256'), crit: v.optional(v.never()) })
const secondsSchema = v.pipe(v.number(), v.finite())
const claimsSchema = v.object({
  aud: v.union([v.string(), v.array(v.string())]),
  exp: secondsSchema,
  nbf: v.optional(secondsSchema),
  room: v.nullish(v.string()),
  anyRoom: v.nullish(v.boolean()),
})

/**
 * A token that a server with `requireToken(key)` accepts for `ttl` ms, rounded up to a whole second.
 * Throws TypeError for a key or room of another type, and RangeError for a key under 32 bytes, a
 * room that no page can enter, or a `ttl` that is no positive number.
 */
export function createToken({ key, room, ttl }: TokenOptions): string {
  const secret = keyBytesOf(key)
  if (room !== null && typeof room !== 'string') {
    throw new TypeError(`room: expected a name, an address, or null for every room, got ${typeof room}`)
  }
  if (room !== null && fitting(roomSchema, room) === undefined)
    throw new RangeError(`room: expected 1 to ${roomLengthMax} characters`)
  if (!Number.isFinite(ttl) || ttl <= 0) throw new RangeError(`ttl: expected a positive number of ms, got ${ttl}`)
  const claims = {
    aud: audience,
    exp: Math.ceil((Date.now() + ttl) / 1_000),
    ...(room === null ? { anyRoom: true } : { room }),
  }
  const signed = `${encode({ alg: 'HS256', typ: 'JWT' })}.${encode(claims)}`
  return `${signed}.${sign(signed, secret)}`
}

/**
 * An `authorize` that lets in only clients with a valid token of this key for their room. Tokens
 * count at entry: an expired one ends no connection. Outer white space of the key does not count.
 * Throws TypeError for a key that is no string, and RangeError for one under 32 bytes of UTF-8.
 */
export function requireToken(key: string): Authorize {
  const secret = keyBytesOf(key)
  const authorize: Authorize = ({ token }, room) => {
    const claims = verifiedClaims(token, secret)
    if (!claims) return false
    const now = Date.now() / 1_000
    const isCurrent = now < claims.exp && now >= (claims.nbf ?? now)
    // A token that names a room opens no other, whatever else it says.
    const isForRoom = typeof claims.room === 'string' ? claims.room === room : claims.anyRoom === true
    return isCurrent && isForRoom && [claims.aud].flat().includes(audience)
  }
  tokenChecks.add(authorize)
  return authorize
}

/** Parses nothing before the signature is verified. */
function verifiedClaims(token: string | undefined, secret: Buffer): v.InferOutput<typeof claimsSchema> | null {
  if (typeof token !== 'string' || token.length > tokenLengthMax) return null
  const [, header, claims, signature] = /^([\w-]+)\.([\w-]+)\.([\w-]+)$/.exec(token) ?? []
  if (!header || !claims || !signature) return null
  // Compared as text: several texts decode to the same bytes.
  const [given, expected] = [Buffer.from(signature), Buffer.from(sign(`${header}.${claims}`, secret))]
  if (given.length !== expected.length || !timingSafeEqual(given, expected)) return null
  if (!v.is(headerSchema, decode(header))) return null
  const parsed = v.safeParse(claimsSchema, decode(claims))
  return parsed.success ? parsed.output : null
}

function keyBytesOf(key: string): Buffer {
  if (typeof key !== 'string') throw new TypeError(`key: expected a string, got ${typeof key}`)
  const bytes = Buffer.from(key.trim())
  if (bytes.length >= keyBytesMin) return bytes
  throw new RangeError(
    `key: expected at least ${keyBytesMin} bytes, as from "openssl rand -hex 32", got ${bytes.length}`,
  )
}

function sign(text: string, secret: Buffer): string {
  return createHmac('sha256', secret).update(text).digest('base64url')
}

function encode(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url')
}

/** Undefined if the part is no JSON. */
function decode(part: string): unknown {
  try {
    return JSON.parse(Buffer.from(part, 'base64url').toString())
  } catch {
    return undefined
  }
}

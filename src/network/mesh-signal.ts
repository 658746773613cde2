/**
 * The messages by which two pages connect, sent over the transport that the mesh was given. They
 * are validated before simple-peer reads them, since it destroys itself on any that it cannot read.
 */

import * as v from 'valibot'
import { signalTextMax } from './limits.js'

const version = 1
const connectionId = v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/))
const sdp = v.pipe(v.string(), v.maxLength(64 * 1024))
const candidate = v.pipe(
  v.object({
    candidate: v.pipe(v.string(), v.maxLength(4 * 1024)),
    sdpMLineIndex: v.nullable(v.pipe(v.number(), v.integer(), v.minValue(0), v.maxValue(65_535))),
    sdpMid: v.nullable(v.pipe(v.string(), v.maxLength(256))),
  }),
  // RTCIceCandidate throws if both are missing.
  v.check(({ sdpMLineIndex, sdpMid }) => sdpMLineIndex !== null || sdpMid !== null),
)

/** The signals of simple-peer that are used. Connections are never renegotiated. */
const signalSchema = v.variant('type', [
  v.object({ type: v.literal('offer'), sdp }),
  v.object({ type: v.literal('answer'), sdp }),
  v.object({ type: v.literal('candidate'), candidate }),
])
export type Signal = v.InferOutput<typeof signalSchema>

const messageSchema = v.variant('kind', [
  /** A signal of one attempt. Signals of other attempts are outdated. */
  v.object({ v: v.literal(version), kind: v.literal('signal'), connectionId, signal: signalSchema }),
  /** Sent by the side that does not dial, while it has no connection. */
  v.object({ v: v.literal(version), kind: v.literal('want') }),
])
export type MeshMessage = v.InferOutput<typeof messageSchema>

export function parseSignal(signal: unknown): Signal | undefined {
  const parsed = v.safeParse(signalSchema, signal, { abortEarly: true })
  return parsed.success ? parsed.output : undefined
}

export function signalText(id: string, signal: Signal): string {
  return JSON.stringify({ v: version, kind: 'signal', connectionId: id, signal } satisfies MeshMessage)
}

export function wantText(): string {
  return JSON.stringify({ v: version, kind: 'want' } satisfies MeshMessage)
}

const faultSchema = v.picklist(['no-ice-servers', 'udp-blocked', 'turn-refused', 'turn-unreachable', 'blocked'])
/** An obstacle to connections that a page can find at its own end. */
export type OwnFault = v.InferOutput<typeof faultSchema>

/** Asks whether a page that no link reaches is there, and its reply. Released pages ignore both. */
const probeSchema = v.variant('kind', [
  v.object({ v: v.literal(version), kind: v.literal('probe') }),
  v.object({
    v: v.literal(version),
    kind: v.literal('here'),
    hasRoom: v.boolean(),
    fault: v.fallback(v.nullable(faultSchema), null),
  }),
])

/** A probe, or with `reply` the reply to one. */
export function probeText(reply?: { hasRoom: boolean; fault: OwnFault | null }): string {
  return JSON.stringify({ v: version, kind: reply ? 'here' : 'probe', ...reply })
}

export function parseProbe(text: string): v.InferOutput<typeof probeSchema> | undefined {
  return parseText(probeSchema, text)
}

/** The goodbye of a closing page (M1): a frame for the receiver's worker, in base64. Release 0.3.0 ignores it. */
const goodbyeSchema = v.object({
  v: v.literal(version),
  kind: v.literal('goodbye'),
  frame: v.pipe(
    v.string(),
    v.transform((text) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0))),
  ),
})

export function goodbyeText(frame: Uint8Array): string {
  return JSON.stringify({ v: version, kind: 'goodbye', frame: btoa(String.fromCharCode(...frame)) })
}

/** The frame of a goodbye, which is not validated. Undefined for any other text. */
export function parseGoodbye(text: string): Uint8Array | undefined {
  return parseText(goodbyeSchema, text)?.frame
}

export function parseMeshMessage(text: string): MeshMessage | undefined {
  return parseText(messageSchema, text)
}

function parseText<T>(schema: v.GenericSchema<unknown, T>, text: string): T | undefined {
  if (text.length > signalTextMax) return undefined
  try {
    const parsed = v.safeParse(schema, JSON.parse(text), { abortEarly: true })
    return parsed.success ? parsed.output : undefined
  } catch {
    return undefined
  }
}

/**
 * The field that messages of all versions have. It tells which version wrote an unknown message.
 */
const anySchema = v.looseObject({ v: v.pipe(v.number(), v.safeInteger(), v.minValue(0)) })

export function foreignVersion(text: string): number | undefined {
  if (text.length > signalTextMax) return undefined
  try {
    const parsed = v.safeParse(anySchema, JSON.parse(text))
    return parsed.success && parsed.output.v !== version ? parsed.output.v : undefined
  } catch {
    return undefined
  }
}

export function newConnectionId(): string {
  return [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, '0')).join('')
}

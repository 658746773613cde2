/**
 * The messages by which two pages connect, sent over the transport that the mesh was given. They
 * are validated before simple-peer reads them, since it destroys itself on any that it cannot read.
 */

import { base64Of, bytesOfBase64 } from '../shared/base64.js'
import { hexOf } from '../shared/hex.js'
import * as s from '../shared/shape.js'
import { signalTextMax } from './limits.js'

const version = 1
const connectionId = s.where<string>((id) => typeof id === 'string' && /^[0-9a-f]{32}$/.test(id))
const sdp = s.text(64 * 1024)
const candidateFields = s.object({
  candidate: s.text(4 * 1024),
  sdpMLineIndex: s.nullable(s.integer(0, 65_535)),
  sdpMid: s.nullable(s.text(256)),
})
const candidate: typeof candidateFields = (value) => {
  const read = candidateFields(value)
  // RTCIceCandidate throws if both are missing.
  if (read.sdpMLineIndex === null && read.sdpMid === null) throw new s.Mismatch()
  return read
}

/** The signals of simple-peer that are used. Connections are never renegotiated. */
const signalSchema = s.variant('type', {
  offer: { sdp },
  answer: { sdp },
  candidate: { candidate },
})
export type Signal = s.Of<typeof signalSchema>

const messageSchema = s.variant('kind', {
  /** A signal of one attempt. Signals of other attempts are outdated. */
  signal: { v: s.literal(version), connectionId, signal: signalSchema },
  /** Sent by the side that does not dial, while it has no connection. */
  want: { v: s.literal(version) },
})
export type MeshMessage = s.Of<typeof messageSchema>

export function parseSignal(signal: unknown): Signal | undefined {
  return s.fitting(signalSchema, signal)
}

export function signalText(id: string, signal: Signal): string {
  return JSON.stringify({ v: version, kind: 'signal', connectionId: id, signal } satisfies MeshMessage)
}

export function wantText(): string {
  return JSON.stringify({ v: version, kind: 'want' } satisfies MeshMessage)
}

const faults = ['no-ice-servers', 'udp-blocked', 'turn-refused', 'turn-unreachable', 'blocked'] as const
/** An obstacle to connections that a page can find at its own end. */
export type OwnFault = (typeof faults)[number]

/** Asks whether a page that no link reaches is there, and its reply. Released pages ignore both. */
const probeSchema = s.variant('kind', {
  probe: { v: s.literal(version) },
  here: {
    v: s.literal(version),
    hasRoom: s.boolean,
    fault: (given: unknown) => faults.find((fault) => fault === given) ?? null,
  },
})

/** A probe, or with `reply` the reply to one. */
export function probeText(reply?: { hasRoom: boolean; fault: OwnFault | null }): string {
  return JSON.stringify({ v: version, kind: reply ? 'here' : 'probe', ...reply })
}

export function parseProbe(text: string): s.Of<typeof probeSchema> | undefined {
  return parseText(probeSchema, text)
}

/** The goodbye of a closing page (M1): a frame for the receiver's worker, in base64. */
const goodbyeSchema = s.object({
  v: s.literal(version),
  kind: s.literal('goodbye'),
  frame: (base64) => bytesOfBase64(s.text()(base64)),
})

export function goodbyeText(frame: Uint8Array): string {
  return JSON.stringify({ v: version, kind: 'goodbye', frame: base64Of(frame) })
}

/** The frame of a goodbye, which is not validated. Undefined for any other text. */
export function parseGoodbye(text: string): Uint8Array | undefined {
  return parseText(goodbyeSchema, text)?.frame
}

export function parseMeshMessage(text: string): MeshMessage | undefined {
  return parseText(messageSchema, text)
}

function parseText<T>(schema: s.Shape<T>, text: string): T | undefined {
  if (text.length > signalTextMax) return undefined
  try {
    return schema(JSON.parse(text))
  } catch {
    return undefined
  }
}

/**
 * The field that messages of all versions have. It tells which version wrote an unknown message.
 */
const anySchema = s.object({ v: s.integer() })

export function foreignVersion(text: string): number | undefined {
  const written = parseText(anySchema, text)?.v
  return written === version ? undefined : written
}

export function newConnectionId(): string {
  return hexOf(crypto.getRandomValues(new Uint8Array(16)))
}

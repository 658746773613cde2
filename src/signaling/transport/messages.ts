/** The messages on a room's topic (N7). Those of a private room are sealed as a whole. */

import { hexOf } from '../../shared/hex.js'
import * as s from '../../shared/shape.js'
import { idSchema } from '../protocol.js'
import { digest } from './sha256.js'

/** The longest message, characters. Public services take at least so many. */
export const messageMax: number = 32 * 1024

const natural = s.integer()
const firstTwo = s.object({ 0: natural, 1: natural })
const pair: s.Shape<[number, number]> = (value) => {
  const read = firstTwo(Array.isArray(value) ? value : null)
  return [read[0], read[1]]
}

/** The most receivers of one message, and the most peers in each list of a hello. Both keep a message below `messageMax`. */
export const partsMax = 16
export const listMax = 8
/** The most signals of an offer: its description, and the candidates of a machine with many interfaces. */
export const offerMax = 32

const partFields = {
  to: idSchema,
  /** The sender's stream, and its text from `offset` on. */
  stream: natural,
  offset: natural,
  text: s.text(),
  /** The receiver's stream, and how much of it the sender has. */
  acknowledges: s.nullable(pair),
  /** The sender repeats this until it is acknowledged. */
  isUrgent: s.boolean,
}
const partSchema = s.object(partFields)

const messageSchema = s.object({
  comity: s.literal(1),
  from: idSchema,
  browserId: idSchema,
  incarnation: natural,
  /** Drawn for each channel. A message that names it as `to` is no replay from an earlier time. */
  life: idSchema,
  /** Counts the messages of that life, so that an older one changes nothing. */
  number: natural,
  /** The id of the room that the sender has, or that it wants to found. */
  has: s.nullable(idSchema),
  claims: s.nullable(idSchema),
  body: s.variant('type', {
    hello: {
      /** Peers that the sender is linked with, the leader first; and peers that have answered it, and are not linked. */
      linked: s.optional(s.list(idSchema, listMax)),
      dialed: s.optional(s.list(idSchema, listMax)),
      /** The signals of a connection that any member may take. */
      offer: s.optional(s.list(s.text(), offerMax)),
    },
    bye: {},
    /** The answer to a stranger's hello. Its sender keeps nothing of that stranger. */
    here: { to: idSchema },
    data: partFields,
  }),
  /** Data for further receivers. Release 0.15.0 expects the field in each message. */
  parts: s.optional(s.list(partSchema, partsMax)),
})

export type Message = s.Of<typeof messageSchema>
export type Body = Message['body']
export type Hello = Extract<Body, { type: 'hello' }>
export type Part = s.Of<typeof partSchema>
export type Data = Omit<Part, 'to'>

/** `SignalSeal` of a private room. */
export interface Seal {
  close(from: string, to: string, text: string): string
  open(from: string, to: string, text: string): string | null
}

/** No peer has an empty id, so a sealed message cannot pass for a sealed signal. */
const everyPeer = ''

/** `room` is the name of an open room, or the address of a private one. */
export function topicOf(room: string): string {
  const hash = digest(new TextEncoder().encode(`comity topic ${room}`)).subarray(0, 16)
  return `comity-${hexOf(hash)}`
}

/** JSON of only ASCII characters. */
export function asciiJson(value: unknown): string {
  return JSON.stringify(value).replace(/[^ -~]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

export function writeMessage(message: Message, seal: Seal | null): string {
  const text = asciiJson(message)
  return seal ? seal.close(everyPeer, everyPeer, text) : text
}

/** Null for anything that is no message of this room. */
export function readMessage(given: unknown, seal: Seal | null): Message | null {
  if (typeof given !== 'string' || given.length > messageMax) return null
  try {
    return messageSchema(JSON.parse((seal ? seal.open(everyPeer, everyPeer, given) : given) ?? ''))
  } catch {
    return null
  }
}

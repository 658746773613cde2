/**
 * Messages of presence, as the bytes of `replica` items. The first byte is 16 or more. Lower ones
 * are messages of variables (`replica/message.ts`).
 */

import type { Declaration } from '../../contract/messages.js'
import type { PeerId } from '../../raft/entry.js'
import {
  assertEnd,
  type ByteReader,
  type ByteWriter,
  readByte,
  readBytes,
  readCount,
  readerOf,
  readFlag,
  refuse,
  writeByte,
  writeBytes,
  writeCount,
  writeFlag,
  writeText,
  written,
} from '../../shared/bytes.js'
import { readPeerId } from '../wire/ids.js'
import { codeOf } from './codes.js'

/** One life of a page. */
export interface PageLife {
  readonly peerId: PeerId
  /** The counter of the incarnation. A reload raises it. */
  readonly life: number
}

export type PresenceMessage =
  /**
   * Declarations of a page: of the sender's own page, or of one to which the sender has a direct
   * link.
   */
  | (PageLife & { readonly type: 'here'; readonly declarations: readonly Declaration[] })
  /** The sender no longer hears that page. `isOver`: that life of the page has ended for good. */
  | (PageLife & { readonly type: 'gone'; readonly isOver: boolean })
  /**
   * The answer to intents, sent directly to their page. The sender has that declaration, and gives
   * it to its own page before anything that arrives later.
   */
  | (PageLife & { readonly type: 'got'; readonly number: number })

/** The place in this list is the code of a topic. A receiver ignores unknown ones. */
const topics: readonly Declaration['topic'][] = ['state', 'intents']

/** Longest body of a declaration. The limits for pages are far lower. */
const bodyBytesMax = 64 * 1024

/** The result may be a view of a shared buffer: copy it before you keep it (`written`). */
export function encodePresence(message: PresenceMessage): Uint8Array {
  return written((writer) => {
    writeByte(writer, codeOf[message.type])
    writeText(writer, message.peerId)
    writeCount(writer, message.life)
    if (message.type === 'gone') writeFlag(writer, message.isOver)
    else if (message.type === 'got') writeCount(writer, message.number)
    else writeDeclarations(writer, message.declarations)
  })
}

/**
 * Returns null for a message of a later version. Throws on anything that `encodePresence` would not
 * have written.
 */
export function decodePresence(bytes: Uint8Array): PresenceMessage | null {
  const reader = readerOf(bytes)
  const message = readMessage(reader)
  if (message) assertEnd(reader)
  return message
}

function readMessage(reader: ByteReader): PresenceMessage | null {
  const code = readByte(reader)
  if (code < codeOf.here || code > codeOf.got) return null
  const page = { peerId: readPeerId(reader), life: readCount(reader) }
  if (code === codeOf.here) return { type: 'here', ...page, declarations: readDeclarations(reader) }
  if (code === codeOf.gone) return { type: 'gone', ...page, isOver: readFlag(reader) }
  return { type: 'got', ...page, number: readCount(reader) }
}

function writeDeclarations(writer: ByteWriter, declarations: readonly Declaration[]): void {
  writeCount(writer, declarations.length)
  for (const { topic, number, body, age } of declarations) {
    writeCount(writer, topics.indexOf(topic))
    writeCount(writer, number)
    writeCount(writer, Math.max(0, Math.round(age)))
    writeFlag(writer, body !== null)
    if (body) writeBytes(writer, body)
  }
}

function readDeclarations(reader: ByteReader): Declaration[] {
  const declarations: Declaration[] = []
  for (let left = readCount(reader); left > 0; left--) {
    const topic = topics[readCount(reader)]
    const [number, age] = [readCount(reader), readCount(reader)]
    const body = readFlag(reader) ? readBytes(reader) : null
    if (body && body.byteLength > bodyBytesMax) refuse(`a declaration has more than ${bodyBytesMax} bytes`)
    if (topic) declarations.push({ topic, number, age, body })
  }
  return declarations
}

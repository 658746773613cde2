/** The packets of an association (`channels/association.ts`), and their encoding inside a `channel` item. */
import {
  type ByteReader,
  type ByteWriter,
  readBytes,
  readCount,
  refuse,
  writeBytes,
  writeCount,
} from '../../shared/bytes.js'
import { channelNameMax, messageBytesMax, type StreamEnd, streamEnds } from '../../shared/channel.js'
import { decodeValue, encodeValue } from '../../shared/value.js'

/** These are numbered, so that the receiver notices a gap. `stream` is the number that the listening page chose. */
export type NumberedBody =
  /** Asks for an `ack`. */
  | { readonly type: 'probe' }
  | { readonly type: 'listen'; readonly stream: number; readonly name: string }
  /** The next bytes of a message of `size` bytes. */
  | { readonly type: 'piece'; readonly stream: number; readonly size: number; readonly data: Uint8Array }
  /**
   * `unlisten` ends the stream. `cancel` drops its unfinished message. `taken`: the page has called
   * its listeners with the oldest message that was not taken before.
   */
  | { readonly type: 'unlisten' | 'cancel' | 'taken'; readonly stream: number }

export type Body =
  | NumberedBody
  /** `open` begins an association, and is repeated until any packet answers it. `ack` has only its head. */
  | { readonly type: 'open' | 'ack' }
  | { readonly type: 'reset'; readonly reason: StreamEnd }

export interface Packet {
  readonly association: number
  /** How many numbered packets the sender has sent before this one, and how many it acknowledges. */
  readonly sent: number
  readonly received: number
  readonly body: Body
}

/** The position of a type is its code on the wire. */
const types = ['open', 'ack', 'reset', 'probe', 'listen', 'unlisten', 'piece', 'cancel', 'taken'] as const

/** The largest piece, bytes: four messages of a data channel, which share one acknowledgement. */
export const pieceMax = 63 * 1024

export function writePacket(writer: ByteWriter, { association, sent, received, body }: Packet): void {
  for (const count of [association, sent, received, types.indexOf(body.type)]) writeCount(writer, count)
  if ('stream' in body) writeCount(writer, body.stream)
  if (body.type === 'reset') writeCount(writer, streamEnds.indexOf(body.reason))
  // UTF-8 would change a name with a lone surrogate.
  else if (body.type === 'listen') writeBytes(writer, encodeValue(body.name))
  else if (body.type === 'piece') {
    writeCount(writer, body.size)
    writeBytes(writer, body.data)
  }
}

/** Throws on anything that `writePacket` would not have written, and on a packet past a limit. */
export function readPacket(reader: ByteReader): Packet {
  return {
    association: readCount(reader),
    sent: readCount(reader),
    received: readCount(reader),
    body: readBody(reader),
  }
}

function readBody(reader: ByteReader): Body {
  const type = types[readCount(reader)] ?? refuse('unknown type of packet')
  if (type === 'open' || type === 'ack' || type === 'probe') return { type }
  if (type === 'reset') return { type, reason: streamEnds[readCount(reader)] ?? refuse('unknown reason') }
  const stream = readCount(reader)
  if (type === 'listen') {
    const name = decodeValue(readBytes(reader))
    return typeof name === 'string' && name.length <= channelNameMax ? { type, stream, name } : refuse('no name')
  }
  if (type !== 'piece') return { type, stream }
  const size = readCount(reader)
  const data = readBytes(reader)
  const fits = size <= messageBytesMax && data.length > 0 && data.length <= Math.min(size, pieceMax)
  return fits ? { type, stream, size, data } : refuse('a piece that fits no message')
}

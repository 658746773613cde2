/**
 * The frames that hosts send to each other. One frame carries everything that a turn has for one
 * peer. Its head names the sender, the receiver, the life of each, and the room's history (F1). The
 * Raft core never sees a frame that is malformed or meant for another life.
 */
import type { EntryId, Incarnation, PeerId } from '../../raft/entry.js'
import type { Message, Snapshot } from '../../raft/message.js'
import {
  assertEnd,
  type ByteReader,
  type ByteWriter,
  readBytes,
  readCount,
  readerOf,
  readFlag,
  refuse,
  skipBytes,
  writeBytes,
  writeCount,
  writeFlag,
  writeText,
  written,
} from '../../shared/bytes.js'
import type { GroupId, Lineage } from '../../storage/storage.js'
import type { HistoryClaim } from '../history/compare.js'
import type { Packet } from './channel-packet.js'
import type { Flow } from './flows.js'
import { greetingVersion, type HelloItem, readHello, readRange, writeHello, writeRange } from './greeting.js'
import { readEntryId, readIncarnation, readPeerId, readShortText, writeEntryId, writeIncarnation } from './ids.js'
import { type Dialect, dialectOf, type Protocol, protocol } from './versions.js'

export { protocolVersion } from './versions.js'

/** One part of a frame. */
export type Item =
  /** The only item of a greeting (greeting.ts). No other frame has it. */
  | HelloItem
  | RaftItem
  /** Instructions that the leader should propose, in this order. */
  | { readonly type: 'submit'; readonly instructions: readonly Uint8Array[] }
  /** The sender's page was alive at this time of its own two clocks (S4). */
  | { readonly type: 'alive'; readonly session: number; readonly monotonic: number; readonly wall: number }
  /**
   * The leader's answer to `alive` (S5), with the room's time (S7). The page believes it once the
   * receiver has applied `commitIndex` (S8).
   */
  | {
      readonly type: 'echo'
      readonly session: number
      readonly monotonic: number
      readonly wall: number
      readonly clusterTime: number
      readonly commitIndex: number
    }
  /** Asks the leader to add the sender to the configuration. */
  | { readonly type: 'admit'; readonly learnerOnly: boolean }
  /** The leader's answer to `admit` in a room that has its `max` members. */
  /** Follows `admit`: the sender has no log. The instructions open its session. */
  | { readonly type: 'newcomer'; readonly instructions: readonly Uint8Array[] }
  | { readonly type: 'full'; readonly max: number }
  /**
   * The sender's page is closing (M1). Commands numbered above `lastNumber` do not count. `vote`:
   * the term in which the receiver may use the sender's vote, if the sender promised it (M2).
   */
  | {
      readonly type: 'goodbye'
      readonly session: number
      readonly lastNumber: number
      readonly vote: number | null
      /** Set by a leader: the peer that should lead next. */
      readonly heir?: PeerId
    }
  /**
   * Tells the leader that a peer has left for good. The sender has received its goodbye, or holds
   * both its locks (L2).
   */
  | {
      readonly type: 'departed'
      readonly peerId: PeerId
      readonly incarnation: Incarnation
      readonly proof: 'goodbye' | 'death'
      readonly lastNumber: number
    }
  /**
   * The sender wants to begin a new history with the peers that are left (N3). It asks how long the
   * receiver's log is.
   */
  | { readonly type: 'recover'; readonly forkId: string }
  /**
   * The answer to `recover`. `position` is null while the sender is in touch with a quorum. From the
   * peer that has asked, null withdraws the question.
   */
  | {
      readonly type: 'position'
      readonly forkId: string
      readonly position: { readonly term: number; readonly last: EntryId } | null
    }
  /** The receiver has the longest log. It should begin the new history, in this term. */
  | { readonly type: 'lead'; readonly forkId: string; readonly term: number; readonly members: number }
  /** To a peer of another history: the state of the sender's own one (N2, N3). */
  | { readonly type: 'claim'; readonly claim: HistoryClaim }
  /** To a peer of another history: the identities of the sender's browser that have left their histories (N2). */
  | { readonly type: 'archived'; readonly peerIds: readonly PeerId[] }
  /** Asks what the receiver remembers of a session that has ended (S2). */
  | { readonly type: 'askAnswers'; readonly session: number }
  /** The last answers of that session, as `page/ended-sessions.ts` encodes them. Empty if the sender has none. */
  | { readonly type: 'answers'; readonly session: number; readonly body: Uint8Array }
  /** To a peer of any history: the identities that are gone for good, and the newest known voters (`history/lost-votes.ts`). */
  | { readonly type: 'forgotten'; readonly body: Uint8Array }
  | { readonly type: 'ping'; readonly time: number }
  /**
   * The sender, one of two voters, gives up leadership. The receiver may use its vote in this term
   * (M2). The sender stays in the room.
   */
  | { readonly type: 'yield'; readonly vote: number }
  /**
   * Part of a leader's goodbye: its promised vote of that term, for the voter `to` (M2). The receiver
   * passes it on, since the goodbye to that voter may be lost.
   */
  | {
      readonly type: 'lastVote'
      readonly peerId: PeerId
      readonly incarnation: Incarnation
      readonly to: PeerId
      readonly term: number
    }
  /** The condition of the sender's page, and for how long it has been so, ms (M4). */
  | {
      readonly type: 'condition'
      readonly visible: boolean
      readonly phone: boolean
      readonly frozen: boolean
      readonly learnerOnly: boolean
      readonly stayed: number
      readonly fitFor: number
      readonly rtt: number | null
    }
  | { readonly type: 'pong'; readonly time: number }
  /** The sender gets no answer from a leader that may have slowed down (M6). */
  | { readonly type: 'wake' }
  /** The peers to which the sender has a direct link. Replaces its earlier list. */
  | { readonly type: 'links'; readonly peerIds: readonly PeerId[] }
  /** Changes that list. In a crowd it is long, and all peers get it. */
  | { readonly type: 'linksChanged'; readonly added: readonly PeerId[]; readonly removed: readonly PeerId[] }
  /**
   * A WebRTC signal from one page to another. One peer may pass it on, so pages can connect without
   * a signaling server.
   */
  | { readonly type: 'signal'; readonly from: PeerId; readonly to: PeerId; readonly text: string }
  /** A sealed part of a link between two peers that cannot connect. One peer passes it on (F4). */
  | { readonly type: 'relay'; readonly from: PeerId; readonly to: PeerId; readonly body: Uint8Array }
  /**
   * A message of variables (`replica/message.ts`) or of presence. It belongs to no history of the
   * room, and is the only item of its frame.
   */
  | { readonly type: 'replica'; readonly body: Uint8Array }
  | Part
  | PartReply
  | Backlog
  /** From a keeper without a quorum: all that it has applied (M7). */
  | ({ readonly type: 'lastState' } & Snapshot)
  /** Between a keeper and another peer: unmerged writes and dismissals (`carry/kept-unmerged.ts`). */
  | { readonly type: 'unmerged'; readonly body: Uint8Array }
  | ChannelItem

export interface RaftItem {
  readonly type: 'raft'
  readonly group: GroupId
  readonly message: Message
  /**
   * Set in an append whose configurations are shortened (`member-changes.ts`): its number, and that of
   * the append that it builds on, or 0.
   */
  readonly shortened?: { readonly number: number; readonly base: number }
}

/** A packet of channels. It belongs to no history of the room, and is the only item of its frame. */
export interface ChannelItem {
  readonly type: 'channel'
  /** Set if the sender of the frame passes the packet on: the peer that it is from. */
  readonly from: PeerId | null
  /** Set if the receiver of the frame should pass the packet on: the peer that it is for. */
  readonly to: PeerId | null
  readonly packet: Packet
}

/** Bytes of a large frame (`part-sender.ts`). It is the only item of its own frame, and so is its reply. */
export interface Part {
  readonly type: 'part'
  readonly flow: Flow
  /** The number and the size in bytes of the large frame. */
  readonly frame: number
  readonly size: number
  readonly offset: number
  readonly data: Uint8Array
}

/** The part that ends at this byte of that frame has arrived. */
export interface PartReply {
  readonly type: 'partReply'
  readonly flow: Flow
  readonly frame: number
  readonly end: number
}

/** From the leader: the receiver lacks this many bytes of the log up to `index`. */
export interface Backlog {
  readonly type: 'backlog'
  readonly bytes: number
  readonly index: number
}

export interface Header {
  /** The protocol version that both ends agreed on for their link. 0 in a greeting. */
  readonly version: number
  /** Null while the sender is in no room. */
  readonly lineage: Lineage | null
  readonly from: PeerId
  readonly fromIncarnation: Incarnation
  readonly to: PeerId
  /** Null in a greeting to a peer whose incarnation the sender does not know yet. */
  readonly toIncarnation: Incarnation | null
}

export interface Frame extends Header {
  readonly items: readonly Item[]
}

const itemsMax = 4_096
/**
 * Most entries and instructions in one frame. An entry of one byte becomes an object of many, so
 * the size of the frame alone does not bound the memory. A turn sends far fewer to one peer.
 */
const partsMax = 2 ** 18

/**
 * The head of the last frame on a link, with its bytes. The head is most of a small frame and
 * rarely changes, so both ends keep it instead of coding it for each frame.
 */
export interface HeadCache {
  header: Header | null
  bytes: Uint8Array
}

export function emptyHeadCache(): HeadCache {
  return { header: null, bytes: new Uint8Array() }
}

/**
 * Encodes a frame. The result may be a view of a shared buffer: copy it before you transfer it
 * (`written`). Throws a `RangeError` on an item or a number that this version cannot express, so
 * callers leave out items that the version does not know.
 */
export function encodeFrame(
  frame: Frame,
  known: HeadCache = emptyHeadCache(),
  spoken: Protocol = protocol,
): Uint8Array {
  if (known.header === null || !isSameHead(known.header, frame)) {
    const { version, lineage, from, fromIncarnation, to, toIncarnation } = frame
    // The bytes come first. If they cannot be written this throws, and the old head must stay
    // together with its old bytes.
    known.bytes = written((writer) => writeHead(writer, frame)).slice()
    known.header = { version, lineage, from, fromIncarnation, to, toIncarnation }
  }
  if (frame.version === greetingVersion) return encodeGreeting(frame, known.bytes)
  const dialect = dialectOf(spoken, frame.version) ?? refuse(`protocol version ${frame.version} is not supported`)
  return written((writer) => {
    writeCount(writer, frame.version)
    writeBytes(writer, known.bytes)
    writeCount(writer, frame.items.length)
    for (const item of frame.items) dialect.writeItem(writer, item)
  })
}

function encodeGreeting({ items }: Frame, head: Uint8Array): Uint8Array {
  const [hello, ...others] = items
  if (hello?.type !== 'hello' || others.length > 0) return refuse('a greeting has exactly one item, a hello')
  return written((writer) => {
    writeCount(writer, greetingVersion)
    writeRange(writer, hello.speaks)
    writeBytes(writer, head)
    writeHello(writer, hello)
  })
}

export type DecodedFrame =
  | { readonly ok: true; readonly frame: Frame }
  | { readonly ok: false; readonly reason: 'malformed' }
  | { readonly ok: false; readonly reason: 'version'; readonly version: number }

/** Decodes a frame, or says why that is not possible. Never throws, whatever the bytes are. */
export function decodeFrame(
  data: Uint8Array,
  known: HeadCache = emptyHeadCache(),
  spoken: Protocol = protocol,
): DecodedFrame {
  try {
    const reader = readerOf(data)
    const version = readCount(reader)
    if (version === greetingVersion) return { ok: true, frame: decodeGreeting(reader, known) }
    const dialect = dialectOf(spoken, version)
    if (dialect === null) return { ok: false, reason: 'version', version }
    const head = readHead(reader, version, known)
    const items = readItems(reader, dialect, head)
    assertEnd(reader)
    return { ok: true, frame: { items, ...head } }
  } catch {
    return { ok: false, reason: 'malformed' }
  }
}

function decodeGreeting(reader: ByteReader, known: HeadCache): Frame {
  const speaks = readRange(reader)
  const head = readHead(reader, greetingVersion, known)
  return { ...head, items: [readHello(reader, speaks)] }
}

function readHead(reader: ByteReader, version: number, known: HeadCache): Header {
  const header = skipBytes(reader, known.bytes) ? known.header : null
  const { lineage, from, fromIncarnation, to, toIncarnation } = header ?? readNewHead(reader, version, known)
  return { version, lineage, from, fromIncarnation, to, toIncarnation }
}

/**
 * Compares by identity. A host creates a new lineage or incarnation object only when the value
 * changes.
 */
function isSameHead(a: Header, b: Header): boolean {
  return (
    a.from === b.from &&
    a.to === b.to &&
    a.version === b.version &&
    a.lineage === b.lineage &&
    a.fromIncarnation === b.fromIncarnation &&
    a.toIncarnation === b.toIncarnation
  )
}

function writeHead(writer: ByteWriter, { lineage, from, fromIncarnation, to, toIncarnation }: Header): void {
  writeFlag(writer, lineage !== null)
  if (lineage) writeLineage(writer, lineage)
  writeText(writer, from)
  writeIncarnation(writer, fromIncarnation)
  writeText(writer, to)
  writeFlag(writer, toIncarnation !== null)
  if (toIncarnation) writeIncarnation(writer, toIncarnation)
}

function readNewHead(reader: ByteReader, version: number, known: HeadCache): Header {
  const bytes = readBytes(reader)
  const head = readerOf(bytes)
  const lineage = readFlag(head) ? readLineage(head) : null
  const from = readPeerId(head)
  const fromIncarnation = readIncarnation(head)
  const to = readPeerId(head)
  const toIncarnation = readFlag(head) ? readIncarnation(head) : null
  assertEnd(head)
  known.bytes = bytes
  known.header = { version, lineage, from, fromIncarnation, to, toIncarnation }
  return known.header
}

function readItems(reader: ByteReader, dialect: Dialect, { from, to }: Header): readonly Item[] {
  const count = readCount(reader)
  if (count > itemsMax) refuse(`more than ${itemsMax} items in one frame`)
  const items: Item[] = []
  let parts = 0
  for (let i = 0; i < count; i++) {
    const item = dialect.readItem(reader, from, to)
    parts += partsOf(item)
    if (parts > partsMax) refuse(`more than ${partsMax} entries and instructions in one frame`)
    items.push(item)
  }
  return items
}

function partsOf(item: Item): number {
  if (item.type === 'submit') return item.instructions.length
  return item.type === 'raft' && item.message.type === 'append' ? item.message.entries.length : 0
}

function writeLineage(writer: ByteWriter, { roomId, epoch, forkId, foundation }: Lineage): void {
  writeText(writer, roomId)
  writeCount(writer, epoch)
  writeText(writer, forkId)
  writeFlag(writer, foundation !== undefined)
  if (!foundation) return
  writeEntryId(writer, foundation)
  writeCount(writer, foundation.previousTerm)
  writeCount(writer, foundation.members)
}

function readLineage(reader: ByteReader): Lineage {
  const roomId = readShortText(reader)
  if (roomId === '') refuse('the room id is empty')
  const epoch = readCount(reader)
  const forkId = readShortText(reader)
  if (!readFlag(reader)) return { roomId, epoch, forkId }
  const first = readEntryId(reader)
  const previousTerm = readCount(reader)
  return { roomId, epoch, forkId, foundation: { ...first, previousTerm, members: readCount(reader) } }
}

export function sameIncarnation(a: Incarnation, b: Incarnation): boolean {
  return a.counter === b.counter && a.nonce === b.nonce
}

export function sameLineage(a: Lineage, b: Lineage): boolean {
  return a.roomId === b.roomId && a.epoch === b.epoch && a.forkId === b.forkId
}

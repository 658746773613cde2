import type { Branch } from '../../machine/command.js'
import { bodyBytesMax } from '../../network/carried.js'
import { signalTextMax } from '../../network/limits.js'
import { frameBytesMax } from '../../network/link.js'
import type { PeerId } from '../../raft/entry.js'
import {
  type ByteReader,
  type ByteWriter,
  readByte,
  readBytes,
  readCount,
  readFlag,
  readText,
  readTime,
  refuse,
  writeByte,
  writeBytes,
  writeCount,
  writeFlag,
  writeText,
  writeTime,
} from '../../shared/bytes.js'
import { readPacket, writePacket } from './channel-packet.js'
import { type Flow, flows } from './flows.js'
import type { Item, Part } from './frame.js'
import { readEntryId, readIncarnation, readPeerId, readShortText, writeEntryId, writeIncarnation } from './ids.js'
import { readMessage, readSnapshotMeta, writeMessage, writeSnapshotMeta } from './messages.js'

/**
 * The codes in released frames. A code is never used again for another item, even after its item is
 * gone.
 */
const codeOf = {
  raft: 0,
  // 1 was the hello, which is now in a greeting (greeting.ts).
  submit: 2,
  alive: 3,
  echo: 4,
  admit: 5,
  goodbye: 6,
  departed: 7,
  ping: 8,
  pong: 9,
  recover: 10,
  position: 11,
  lead: 12,
  claim: 13,
  condition: 14,
  yield: 15,
  wake: 16,
  links: 20,
  signal: 21,
  relay: 22,
  replica: 23,
  part: 24,
  partReply: 25,
  backlog: 26,
  channel: 27,
  lastState: 28,
  unmerged: 29,
  full: 40,
  linksChanged: 41,
  lastVote: 43,
  archived: 47,
  forgotten: 48,
  askAnswers: 60,
  answers: 61,
  newcomer: 62,
} as const satisfies Readonly<Record<Exclude<Item['type'], 'hello'>, number>>

/** A `raft` item with the field `shortened`. */
const shortenedCode = 42

const instructionsMax = 1_024
/** Most links that one peer tells of: enough for all members of a full room. */
export const linksMax = 128

export function writeItem(writer: ByteWriter, item: Item): void {
  if (item.type === 'hello') refuse('a hello belongs in a greeting')
  writeByte(writer, item.type === 'raft' && item.shortened ? shortenedCode : codeOf[item.type])
  switch (item.type) {
    case 'raft':
      if (item.shortened) for (const count of [item.shortened.number, item.shortened.base]) writeCount(writer, count)
      writeCount(writer, item.group)
      writeMessage(writer, item.message)
      break
    case 'submit':
    case 'newcomer':
      writeCount(writer, item.instructions.length)
      for (const instruction of item.instructions) writeBytes(writer, instruction)
      break
    case 'alive':
      writeCount(writer, item.session)
      writeTime(writer, item.monotonic)
      writeTime(writer, item.wall)
      break
    case 'echo':
      writeCount(writer, item.session)
      writeTime(writer, item.monotonic)
      writeTime(writer, item.wall)
      writeTime(writer, item.clusterTime)
      writeCount(writer, item.commitIndex)
      break
    case 'admit':
      writeFlag(writer, item.learnerOnly)
      break
    case 'goodbye':
      writeCount(writer, item.session)
      writeCount(writer, item.lastNumber)
      writeFlag(writer, item.vote !== null)
      if (item.vote !== null) writeCount(writer, item.vote)
      writeFlag(writer, item.heir !== undefined)
      if (item.heir !== undefined) writeText(writer, item.heir)
      break
    case 'departed':
      writeText(writer, item.peerId)
      writeIncarnation(writer, item.incarnation)
      writeFlag(writer, item.proof === 'death')
      writeCount(writer, item.lastNumber)
      break
    case 'ping':
    case 'pong':
      writeTime(writer, item.time)
      break
    case 'recover':
      writeText(writer, item.forkId)
      break
    case 'position':
      writeText(writer, item.forkId)
      writeFlag(writer, item.position !== null)
      if (item.position) {
        writeCount(writer, item.position.term)
        writeEntryId(writer, item.position.last)
      }
      break
    case 'lead':
      writeText(writer, item.forkId)
      writeCount(writer, item.term)
      writeCount(writer, item.members)
      break
    case 'claim':
      writeFlag(writer, item.claim.hasQuorum)
      writeCount(writer, item.claim.foundedAt)
      writeEntryId(writer, item.claim.lastCommand)
      writeBranches(writer, item.claim.branches)
      break
    case 'yield':
      writeCount(writer, item.vote)
      break
    case 'lastVote':
      writeText(writer, item.peerId)
      writeIncarnation(writer, item.incarnation)
      writeText(writer, item.to)
      writeCount(writer, item.term)
      break
    case 'condition':
      writeFlag(writer, item.visible)
      writeFlag(writer, item.phone)
      writeFlag(writer, item.frozen)
      writeFlag(writer, item.learnerOnly)
      writeTime(writer, item.stayed)
      writeTime(writer, item.fitFor)
      writeFlag(writer, item.rtt !== null)
      if (item.rtt !== null) writeTime(writer, item.rtt)
      break
    case 'wake':
      break
    case 'links':
    case 'archived':
      writePeerIds(writer, item.peerIds)
      break
    case 'linksChanged':
      writePeerIds(writer, item.added)
      writePeerIds(writer, item.removed)
      break
    case 'full':
      writeCount(writer, item.max)
      break
    case 'signal':
      writeText(writer, item.from)
      writeText(writer, item.to)
      writeText(writer, item.text)
      break
    case 'relay':
      writeText(writer, item.from)
      writeText(writer, item.to)
      writeBytes(writer, item.body)
      break
    case 'replica':
    case 'unmerged':
    case 'forgotten':
      writeBytes(writer, item.body)
      break
    case 'askAnswers':
      writeCount(writer, item.session)
      break
    case 'answers':
      writeCount(writer, item.session)
      writeBytes(writer, item.body)
      break
    case 'part':
      for (const count of [flows.indexOf(item.flow), item.frame, item.size, item.offset]) writeCount(writer, count)
      writeBytes(writer, item.data)
      break
    case 'partReply':
      for (const count of [flows.indexOf(item.flow), item.frame, item.end]) writeCount(writer, count)
      break
    case 'lastState':
      writeSnapshotMeta(writer, item.meta)
      writeBytes(writer, item.data)
      break
    case 'backlog':
      writeCount(writer, item.bytes)
      writeCount(writer, item.index)
      break
    case 'channel':
      for (const peerId of [item.from, item.to]) {
        writeFlag(writer, peerId !== null)
        if (peerId !== null) writeText(writer, peerId)
      }
      writePacket(writer, item.packet)
      break
    default:
      item satisfies never
  }
}

/**
 * Reads one item. Throws a `RangeError` on anything that `writeItem` would not have written. `from`
 * and `to` are those of the frame's head.
 */
export function readItem(reader: ByteReader, from: PeerId, to: PeerId): Item {
  switch (readByte(reader)) {
    case codeOf.raft: {
      const group = readCount(reader)
      return { type: 'raft', group, message: readMessage(reader, from, to) }
    }
    case shortenedCode: {
      const shortened = { number: readCount(reader), base: readCount(reader) }
      const group = readCount(reader)
      return { type: 'raft', group, message: readMessage(reader, from, to), shortened }
    }
    case codeOf.submit:
      return { type: 'submit', instructions: readInstructions(reader) }
    case codeOf.newcomer:
      return { type: 'newcomer', instructions: readInstructions(reader) }
    case codeOf.alive: {
      const session = readCount(reader)
      const monotonic = readTime(reader)
      return { type: 'alive', session, monotonic, wall: readTime(reader) }
    }
    case codeOf.echo: {
      const session = readCount(reader)
      const monotonic = readTime(reader)
      const wall = readTime(reader)
      const clusterTime = readTime(reader)
      return { type: 'echo', session, monotonic, wall, clusterTime, commitIndex: readCount(reader) }
    }
    case codeOf.admit:
      return { type: 'admit', learnerOnly: readFlag(reader) }
    case codeOf.goodbye: {
      const session = readCount(reader)
      const lastNumber = readCount(reader)
      const vote = readFlag(reader) ? readCount(reader) : null
      return { type: 'goodbye', session, lastNumber, vote, ...(readFlag(reader) && { heir: readPeerId(reader) }) }
    }
    case codeOf.departed: {
      const peerId = readPeerId(reader)
      const incarnation = readIncarnation(reader)
      const proof = readFlag(reader) ? 'death' : 'goodbye'
      return { type: 'departed', peerId, incarnation, proof, lastNumber: readCount(reader) }
    }
    case codeOf.ping:
      return { type: 'ping', time: readTime(reader) }
    case codeOf.pong:
      return { type: 'pong', time: readTime(reader) }
    case codeOf.recover:
      return { type: 'recover', forkId: readShortText(reader) }
    case codeOf.position: {
      const forkId = readShortText(reader)
      if (!readFlag(reader)) return { type: 'position', forkId, position: null }
      const term = readCount(reader)
      return { type: 'position', forkId, position: { term, last: readEntryId(reader) } }
    }
    case codeOf.lead: {
      const forkId = readShortText(reader)
      const term = readCount(reader)
      return { type: 'lead', forkId, term, members: readCount(reader) }
    }
    case codeOf.claim: {
      const hasQuorum = readFlag(reader)
      const foundedAt = readCount(reader)
      const lastCommand = readEntryId(reader)
      return { type: 'claim', claim: { hasQuorum, foundedAt, lastCommand, branches: readBranches(reader) } }
    }
    case codeOf.yield:
      return { type: 'yield', vote: readCount(reader) }
    case codeOf.lastVote: {
      const life = { peerId: readPeerId(reader), incarnation: readIncarnation(reader) }
      return { type: 'lastVote', ...life, to: readPeerId(reader), term: readCount(reader) }
    }
    case codeOf.condition: {
      const [visible, phone, frozen] = [readFlag(reader), readFlag(reader), readFlag(reader)]
      const learnerOnly = readFlag(reader)
      const [stayed, fitFor] = [readDuration(reader), readDuration(reader)]
      const rtt = readFlag(reader) ? readDuration(reader) : null
      return { type: 'condition', visible, phone, frozen, learnerOnly, stayed, fitFor, rtt }
    }
    case codeOf.wake:
      return { type: 'wake' }
    case codeOf.links:
      return { type: 'links', peerIds: readPeerIds(reader) }
    case codeOf.archived:
      return { type: 'archived', peerIds: readPeerIds(reader) }
    case codeOf.linksChanged:
      return { type: 'linksChanged', added: readPeerIds(reader), removed: readPeerIds(reader) }
    case codeOf.full:
      return { type: 'full', max: readCount(reader) }
    case codeOf.signal: {
      const from = readPeerId(reader)
      const to = readPeerId(reader)
      return { type: 'signal', from, to, text: readText(reader, signalTextMax) }
    }
    case codeOf.relay: {
      const from = readPeerId(reader)
      const to = readPeerId(reader)
      return { type: 'relay', from, to, body: readBody(reader) }
    }
    case codeOf.replica:
      return { type: 'replica', body: readBytes(reader) }
    case codeOf.unmerged:
      return { type: 'unmerged', body: readBytes(reader) }
    case codeOf.askAnswers:
      return { type: 'askAnswers', session: readCount(reader) }
    case codeOf.answers:
      return { type: 'answers', session: readCount(reader), body: readBytes(reader) }
    case codeOf.forgotten:
      return { type: 'forgotten', body: readBytes(reader) }
    case codeOf.part:
      return readPart(reader)
    case codeOf.partReply:
      return { type: 'partReply', flow: readFlow(reader), frame: readCount(reader), end: readCount(reader) }
    case codeOf.lastState:
      return { type: 'lastState', meta: readSnapshotMeta(reader), data: readBytes(reader) }
    case codeOf.backlog:
      return { type: 'backlog', bytes: readCount(reader), index: readCount(reader) }
    case codeOf.channel: {
      const origin = readFlag(reader) ? readPeerId(reader) : null
      const target = readFlag(reader) ? readPeerId(reader) : null
      return { type: 'channel', from: origin, to: target, packet: readPacket(reader) }
    }
    default:
      return refuse('unknown item type')
  }
}

function readFlow(reader: ByteReader): Flow {
  return flows[readCount(reader)] ?? refuse('unknown flow')
}

function readPart(reader: ByteReader): Part {
  const flow = readFlow(reader)
  const [frame, size, offset] = [readCount(reader), readCount(reader), readCount(reader)]
  const data = readBytes(reader)
  if (size > frameBytesMax || offset + data.length > size) refuse('a part that fits no frame')
  return { type: 'part', flow, frame, size, offset, data }
}

/** Reads a duration, ms. */
function readDuration(reader: ByteReader): number {
  const value = readTime(reader)
  return value >= 0 ? value : refuse('a negative duration')
}

function writeBranches(writer: ByteWriter, branches: readonly Branch[]): void {
  writeCount(writer, branches.length)
  for (const { forkId, members, lastCommand } of branches) {
    writeText(writer, forkId)
    writeCount(writer, members)
    writeEntryId(writer, lastCommand)
  }
}

function readBranches(reader: ByteReader): readonly Branch[] {
  const branches: Branch[] = []
  for (let count = readCount(reader); count > 0; count--) {
    const forkId = readShortText(reader)
    const members = readCount(reader)
    branches.push({ forkId, members, lastCommand: readEntryId(reader) })
  }
  return branches
}

function readInstructions(reader: ByteReader): readonly Uint8Array[] {
  const count = readCount(reader)
  if (count > instructionsMax) refuse(`more than ${instructionsMax} instructions in one item`)
  const instructions: Uint8Array[] = []
  for (let i = 0; i < count; i++) instructions.push(readBytes(reader))
  return instructions
}

function writePeerIds(writer: ByteWriter, peerIds: readonly PeerId[]): void {
  writeCount(writer, peerIds.length)
  for (const peerId of peerIds) writeText(writer, peerId)
}

function readPeerIds(reader: ByteReader): readonly PeerId[] {
  const count = readCount(reader)
  if (count > linksMax) refuse(`more than ${linksMax} links`)
  return Array.from({ length: count }, () => readPeerId(reader))
}

function readBody(reader: ByteReader): Uint8Array {
  const body = readBytes(reader)
  return body.byteLength <= bodyBytesMax ? body : refuse(`more than ${bodyBytesMax} bytes in one relayed part`)
}

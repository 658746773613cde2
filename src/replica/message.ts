/** The messages between replicas, as bytes: fields in order, with each author listed once. */
import {
  assertEnd,
  type ByteReader,
  type ByteWriter,
  readByte,
  readBytes,
  readCount,
  readerOf,
  readFlag,
  readText,
  refuse,
  writeByte,
  writeBytes,
  writeCount,
  writeFlag,
  writeText,
  written,
} from '../shared/bytes.js'
import { type Author, authorOf, type Batch, type Dot, dotOf, numberOf, type Update } from './batch.js'
import { type Advance, type Delta, isInAdvance } from './delta.js'
import { nameMax, timeMax } from './limits.js'
import { type Finding, lineEnd, type Outline } from './ranges.js'
import type { Seen, State, Version } from './replica.js'

export type Message =
  | { readonly type: 'batch'; readonly batch: Batch }
  /**
   * The fingerprint of the sender's state (`printOf`). A receiver with another one sends an
   * outline.
   */
  | { readonly type: 'print'; readonly print: number }
  /** An outline is answered by findings or by a delta. */
  | { readonly type: 'outline'; readonly outline: Outline }
  | { readonly type: 'findings'; readonly round: number; readonly findings: readonly Finding[] }
  | { readonly type: 'delta'; readonly delta: Delta }
  /**
   * `has-saved` asks whether `to` has this update on its disk; `saved` says that `from` has it. A
   * peer that is linked with both passes them on.
   */
  | { readonly type: 'has-saved' | 'saved'; readonly from: string; readonly to: string; readonly dot: Dot }

/** A code is never used again, so 2 and 3 stay free. A receiver ignores codes that it does not know. */
const codeOf = {
  batch: 0,
  print: 1,
  'has-saved': 4,
  saved: 5,
  outline: 6,
  findings: 7,
  delta: 8,
} as const satisfies Record<Message['type'], number>

/** What a finding says, by its code. */
const verdicts = ['equal', 'different', 'listed'] as const

/** Longest id of an author, in UTF-16 code units. */
const authorMax = 64
/** Longest id of a peer, in UTF-16 code units. */
const peerIdMax = 256
/**
 * Most items of all lists of a message: 256 for each variable of a full room. An item of two bytes
 * becomes an object of many, so the size of the frame alone does not bound the memory.
 */
const itemsMax = 2 ** 20

type MessageReader = ByteReader & { itemsLeft: number }

/** Returns a view, as `written` does. */
export function encodeMessage(message: Message): Uint8Array {
  return written((writer) => {
    writeByte(writer, codeOf[message.type])
    switch (message.type) {
      case 'batch':
        writeBatch(writer, message.batch)
        break
      case 'print':
        writeCount(writer, message.print)
        break
      case 'outline':
        writeOutline(writer, message.outline)
        break
      case 'findings':
        writeCount(writer, message.round)
        writeRanges(writer, message.findings, ({ is }) => verdicts.indexOf(is))
        break
      case 'delta':
        writeDelta(writer, message.delta)
        break
      case 'has-saved':
      case 'saved':
        writeText(writer, message.from)
        writeText(writer, message.to)
        writeText(writer, authorOf(message.dot))
        writeCount(writer, numberOf(message.dot))
    }
  })
}

/**
 * Null for a message of a later version. Throws a `RangeError` on bytes that `encodeMessage` cannot
 * have written, and on more than `itemsMax` items.
 */
export function decodeMessage(bytes: Uint8Array): Message | null {
  const reader = Object.assign(readerOf(bytes), { itemsLeft: itemsMax })
  const message = readMessage(reader)
  if (message) assertEnd(reader)
  return message
}

function readMessage(reader: MessageReader): Message | null {
  switch (readByte(reader)) {
    case codeOf.batch:
      return { type: 'batch', batch: readBatch(reader) }
    case codeOf.print:
      return { type: 'print', print: readCount(reader) }
    case codeOf.outline:
      return { type: 'outline', outline: readOutline(reader) }
    case codeOf.findings:
      return {
        type: 'findings',
        round: readCount(reader),
        findings: readRanges(reader, (end, code) => ({ end, is: verdicts[code] ?? refuse('an unknown finding') })),
      }
    case codeOf.delta:
      return { type: 'delta', delta: readDelta(reader) }
    case codeOf['has-saved']:
      return { type: 'has-saved', ...readReceipt(reader) }
    case codeOf.saved:
      return { type: 'saved', ...readReceipt(reader) }
    default:
      return null
  }
}

function readReceipt(reader: ByteReader): { from: string; to: string; dot: Dot } {
  return {
    from: readText(reader, peerIdMax),
    to: readText(reader, peerIdMax),
    dot: dotOf(readAuthor(reader), readCount(reader)),
  }
}

function writeBatch(writer: ByteWriter, { author, number, after, updates }: Batch): void {
  const dots = [...after, ...updates.flatMap(({ over }) => over)]
  const authors = [...new Set([author, ...dots.map(authorOf)])]
  writeCount(writer, authors.length)
  for (const one of authors) writeText(writer, one)
  writeCount(writer, number)
  const places = placesOf(authors)
  writeDots(writer, after, places)
  writeCount(writer, updates.length)
  for (const { name, at, value, over } of updates) {
    writeText(writer, name)
    writeCount(writer, at)
    writeValue(writer, value)
    writeDots(writer, over, places)
  }
}

function readBatch(reader: MessageReader): Batch {
  const authors = readList(reader, () => readAuthor(reader))
  const [author = refuse('a batch without an author')] = authors
  const number = readCount(reader)
  const after = readDots(reader, authors)
  const updates = readList(
    reader,
    (): Update => ({
      name: readText(reader, nameMax),
      at: readAt(reader),
      value: readValue(reader),
      over: readDots(reader, authors),
    }),
  )
  if (number === 0 || updates.length === 0) refuse('a batch without a number or without updates')
  return { author, number, after, updates }
}

function writeOutline(writer: ByteWriter, { round, ranges, listed }: Outline): void {
  writeCount(writer, round)
  writeRanges(writer, ranges, ({ digest }) => (digest === null ? 0 : digest + 1))
  writeClock(writer, listed.clock)
  writeDotLists(writer, listed.clock, [[...listed.tips], [...listed.versions]])
}

function readOutline(reader: MessageReader): Outline {
  const round = readCount(reader)
  const ranges = readRanges(reader, (end, code) => ({ end, digest: code === 0 ? null : code - 1 }))
  const clock = readClock(reader)
  const authors = readAuthorsAfter(reader, clock)
  const tips = new Set(readDots(reader, authors))
  return { round, ranges, listed: { clock, tips, versions: new Set(readDots(reader, authors)) } }
}

function writeDelta(writer: ByteWriter, { print, clock, tips, versions, goneTips, goneVersions }: Delta): void {
  writeCount(writer, print)
  writeClock(writer, clock)
  for (const { from } of clock.values()) writeCount(writer, from)
  writeDotLists(writer, clock, [goneTips, goneVersions, [...tips], [...versions.keys()]])
  for (const { name, at, value } of versions.values()) {
    writeText(writer, name)
    writeCount(writer, at)
    writeBytes(writer, value)
  }
}

function readDelta(reader: MessageReader): Delta {
  const print = readCount(reader)
  const clock = new Map<Author, Advance>()
  for (const [author, seen] of readClock(reader)) clock.set(author, { ...seen, from: readCount(reader) })
  const authors = readAuthorsAfter(reader, clock)
  const goneTips = readDots(reader, authors)
  const goneVersions = readDots(reader, authors)
  const tips = new Set(readDots(reader, authors))
  const versions = new Map<Dot, Version>()
  for (const dot of readDots(reader, authors))
    versions.set(dot, { name: readText(reader, nameMax), at: readAt(reader), value: readBytes(reader) })
  for (const dot of [...tips, ...versions.keys()])
    if (!isInAdvance(clock, dot)) refuse('a version or tip that the clock does not include')
  return { print, clock, tips, versions, goneTips, goneVersions }
}

/** Writes the width of each range, and a number that describes it. */
function writeRanges<R extends { readonly end: number }>(
  writer: ByteWriter,
  ranges: readonly R[],
  codeOf: (range: R) => number,
): void {
  writeCount(writer, ranges.length)
  for (const [i, range] of ranges.entries()) {
    writeCount(writer, range.end - (ranges[i - 1]?.end ?? 0))
    writeCount(writer, codeOf(range))
  }
}

function readRanges<R>(reader: MessageReader, rangeOf: (end: number, code: number) => R): R[] {
  let end = 0
  const ranges = readList(reader, () => {
    end += readCount(reader)
    return rangeOf(end, readCount(reader))
  })
  return end === lineEnd ? ranges : refuse('ranges that do not cover all places')
}

/** Writes the authors of these dots that the clock does not list, and then the dots. */
function writeDotLists(writer: ByteWriter, clock: State['clock'], lists: readonly (readonly Dot[])[]): void {
  const others = [...new Set(lists.flat().map(authorOf))].filter((author) => !clock.has(author))
  writeCount(writer, others.length)
  for (const author of others) writeText(writer, author)
  const places = placesOf([...clock.keys(), ...others])
  for (const dots of lists) writeDots(writer, dots, places)
}

function readAuthorsAfter(reader: MessageReader, clock: State['clock']): Author[] {
  return [...clock.keys(), ...readList(reader, () => readAuthor(reader))]
}

function writeClock(writer: ByteWriter, clock: State['clock']): void {
  writeCount(writer, clock.size)
  for (const [author, { number, at }] of clock) {
    writeText(writer, author)
    writeCount(writer, number)
    writeCount(writer, at)
  }
}

function readClock(reader: MessageReader): Map<Author, Seen> {
  return new Map(readList(reader, () => [readAuthor(reader), { number: readCount(reader), at: readAt(reader) }]))
}

function readAt(reader: ByteReader): number {
  const at = readCount(reader)
  return at <= timeMax ? at : refuse('a time after the latest possible one')
}

function readAuthor(reader: ByteReader): Author {
  return readText(reader, authorMax)
}

function placesOf(authors: readonly Author[]): ReadonlyMap<Author, number> {
  return new Map(authors.map((author, place) => [author, place]))
}

/** Writes each author as its position in the message's list. */
function writeDots(writer: ByteWriter, dots: readonly Dot[], places: ReadonlyMap<Author, number>): void {
  writeCount(writer, dots.length)
  for (const dot of dots) {
    writeCount(writer, places.get(authorOf(dot)) ?? refuse('an author that is not listed'))
    writeCount(writer, numberOf(dot))
  }
}

function readDots(reader: MessageReader, authors: readonly Author[]): Dot[] {
  return readList(reader, () => {
    const author = authors[readCount(reader)] ?? refuse('an author that is not listed')
    return dotOf(author, readCount(reader))
  })
}

function writeValue(writer: ByteWriter, value: Uint8Array | null): void {
  writeFlag(writer, value !== null)
  if (value) writeBytes(writer, value)
}

function readValue(reader: ByteReader): Uint8Array | null {
  return readFlag(reader) ? readBytes(reader) : null
}

/** Does not allocate the list in advance: a damaged count may be huge, while the bytes end soon. */
function readList<T>(reader: MessageReader, read: () => T): T[] {
  const length = readCount(reader)
  reader.itemsLeft -= length
  if (reader.itemsLeft < 0) refuse(`more than ${itemsMax} items in one message`)
  const list: T[] = []
  for (let left = length; left > 0; left--) list.push(read())
  return list
}

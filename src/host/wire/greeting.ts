/**
 * The part of the protocol that never changes, so that peers of any two versions understand it:
 *
 *   frame    = version, rest
 *   greeting = 0, oldest, newest, head, hello                the frame whose version is 0
 *   head     = length, lineage or 0, sender, its incarnation, receiver, its incarnation or 0
 *   hello    = browser id, founded, joined, resident, canApply, roomVersion, known life or 0, standing, later additions
 *
 * All numbers are written in groups of seven bits (shared/bytes.ts), the head as in frame.ts.
 * `oldest` to `newest` are the versions that the sender supports. A later version may add fields to
 * the end of the hello, which older code skips. Everything in frames with a version above 0 may
 * change with that version.
 */
import type { Incarnation } from '../../raft/entry.js'
import {
  type ByteReader,
  type ByteWriter,
  hasContent,
  readCount,
  readFlag,
  refuse,
  writeCount,
  writeFlag,
  writeText,
} from '../../shared/bytes.js'
import { readIncarnation, readShortText, writeIncarnation } from './ids.js'
import type { VersionRange } from './versions.js'

/** The first number of a greeting, in every protocol version. */
export const greetingVersion = 0

/**
 * How far a peer has applied its log (N11). Of two logs that have parted, the one with the higher numbers continues.
 * `shared` is the last entry under voters of several browsers, or the snapshot. `time` is the cluster time of the last
 * entry, in whole ms. `verdict` is one of `history/parting.ts`, or 0.
 */
export type Standing = readonly [
  sharedTerm: number,
  sharedIndex: number,
  term: number,
  index: number,
  time: number,
  verdict: number,
]

/** Sent as the first frame on a link, and again whenever one of its fields changes. */
export interface HelloItem {
  readonly type: 'hello'
  readonly speaks: VersionRange
  readonly browserId: string
  /**
   * False while the sender is in no room yet. It then joins the history of a peer that is in one.
   */
  readonly founded: boolean
  /** The sender has heard the room's leader in this life, or has led the room. */
  readonly joined: boolean
  /**
   * The sender is the node of a dead tab, which another tab has reopened from disk (L4). It votes
   * while the room needs it, and has no session.
   */
  readonly resident: boolean
  /** The highest version of the machine that the sender can apply (F5). */
  readonly canApply: number
  /** The version of the room's machine, as far as the sender has applied the log, and at least its `baseVersion` (F5). */
  readonly roomVersion: number
  /** The newest life of the receiver's identity that the sender knows, or null (N10). A peer without the field is refused (F5). */
  readonly knownLife?: Incarnation | null
  /** Only after `knownLife`. Absent while the sender is between two histories (N11). */
  readonly standing?: Standing | undefined
}

export function writeRange(writer: ByteWriter, { oldest, newest }: VersionRange): void {
  writeCount(writer, oldest)
  writeCount(writer, newest)
}

export function readRange(reader: ByteReader): VersionRange {
  const oldest = readCount(reader)
  const newest = readCount(reader)
  return oldest > greetingVersion && newest >= oldest ? { oldest, newest } : refuse('not a range of protocol versions')
}

export function writeHello(writer: ByteWriter, hello: HelloItem): void {
  writeText(writer, hello.browserId)
  writeFlag(writer, hello.founded)
  writeFlag(writer, hello.joined)
  writeFlag(writer, hello.resident)
  writeCount(writer, hello.canApply)
  writeCount(writer, hello.roomVersion)
  if (hello.knownLife !== undefined) writeFlag(writer, hello.knownLife !== null)
  if (hello.knownLife) writeIncarnation(writer, hello.knownLife)
  for (const count of hello.standing ?? []) writeCount(writer, count)
}

/** Does not read to the end: later versions may have added fields. */
export function readHello(reader: ByteReader, speaks: VersionRange): HelloItem {
  const browserId = readShortText(reader)
  const founded = readFlag(reader)
  const joined = readFlag(reader)
  const resident = readFlag(reader)
  const canApply = readCount(reader)
  const roomVersion = readCount(reader)
  const added = hasContent(reader) && { knownLife: readFlag(reader) ? readIncarnation(reader) : null }
  const next = (): number => readCount(reader)
  const newer = hasContent(reader) && { standing: [next(), next(), next(), next(), next(), next()] as const }
  return { type: 'hello', speaks, browserId, founded, joined, resident, canApply, roomVersion, ...added, ...newer }
}

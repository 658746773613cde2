import type { Snapshot } from '../message.js'
import type { Limits } from '../options.js'
import { crc32 } from './checksum.js'

/**
 * A snapshot to send, with the CRC-32 of its data. All followers that need it share one, so the
 * checksum is computed once.
 */
export interface SnapshotSource {
  readonly snapshot: Snapshot
  readonly checksum: number
}

/**
 * Sends one snapshot to one follower in chunks, within a window of bytes. It keeps its snapshot
 * even if the leader compacts its log again meanwhile. Invariant: acked <= sent <= size of the
 * snapshot.
 */
export interface Stream {
  readonly source: SnapshotSource
  /** Bytes that the follower has confirmed, without a gap. */
  acked: number
  sent: number
  /**
   * False until the follower has said how much it has. It may have kept a part of the same snapshot
   * from an earlier leader or connection, so at first only one chunk is sent.
   */
  isWindowOpen: boolean
  /** The follower has confirmed something since its last heartbeat reply. */
  hasMoved: boolean
  /**
   * Chunks may be lost, so the follower was asked how much it has. Only now may it answer with less
   * than before.
   */
  wasAsked: boolean
}

export function createStream(source: SnapshotSource): Stream {
  return { source, acked: 0, sent: 0, isWindowOpen: false, hasMoved: true, wasAsked: false }
}

export function createSource(snapshot: Snapshot): SnapshotSource {
  return { snapshot, checksum: crc32(snapshot.data) }
}

/** Size of the next chunk, in bytes. 0 if the window is full or all is sent. */
export function nextChunk({ source, acked, sent, isWindowOpen }: Stream, limits: Limits): number {
  const bytes = Math.min(limits.chunkBytes, source.snapshot.data.length - sent)
  const room = isWindowOpen ? limits.inflightChunkBytes - (sent - acked) : 0
  // A chunk that is larger than the window is sent when nothing else is under way.
  return sent === acked || bytes <= room ? bytes : 0
}

/** The follower has confirmed `offset` bytes. Returns false if that changes nothing. */
export function acknowledgeChunks(stream: Stream, offset: number): boolean {
  if (offset > stream.source.snapshot.data.length) return false
  const isNews = offset > stream.acked
  // Late and repeated answers are common. Only an answer to a question may lower `acked`.
  if (!isNews && !stream.wasAsked) return false
  // On a lower offset: the chunks after it were lost, or the follower dropped them after a restart
  // or a wrong checksum.
  stream.sent = isNews ? Math.max(stream.sent, offset) : offset
  stream.acked = offset
  stream.isWindowOpen = isNews
  stream.hasMoved = true
  stream.wasAsked = false
  return true
}

/**
 * Called for each heartbeat reply. Returns true if nothing was confirmed since the last one, and
 * the follower has to be asked how much it has. The question is an empty chunk. On an ordered
 * channel it arrives after all chunks that are merely slow, so a slow link does not get them twice.
 */
export function askIfSilent(stream: Stream): boolean {
  stream.wasAsked = !stream.hasMoved
  stream.hasMoved = false
  return stream.wasAsked
}

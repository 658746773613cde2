import type { EntryId } from '../entry.js'
import type { MessageOf } from '../message.js'
import { crc32 } from './checksum.js'

/**
 * The part of a snapshot that a follower has received. It is only in memory: after a restart the
 * snapshot begins anew, and the machine never sees a part of it. It is kept when the leader or the
 * term changes, so a new leader with the same snapshot can continue it.
 */
export interface PartialSnapshot {
  readonly id: EntryId
  readonly size: number
  readonly checksum: number
  /** Term of the leader that sent the last chunk. */
  term: number
  /** Grows with the bytes received. The announced `size` alone reserves no memory. */
  bytes: Uint8Array
  received: number
  /** Checksum of the bytes received. */
  crc: number
}

function createPartial({ meta, size, checksum, term }: MessageOf<'snapshot'>): PartialSnapshot {
  const id = { term: meta.term, index: meta.index }
  return { id, size, checksum, term, bytes: new Uint8Array(), received: 0, crc: 0 }
}

/**
 * The partial snapshot that this chunk belongs to: the current one or a new one. Null if the chunk
 * is a late one, of a snapshot that its leader has replaced.
 */
export function partialFor(current: PartialSnapshot | null, message: MessageOf<'snapshot'>): PartialSnapshot | null {
  if (current === null) return createPartial(message)
  const { meta, term } = message
  if (isPartOf(current, message)) {
    current.term = term
    return current
  }
  // Within a term a leader only moves to newer snapshots. A new leader may have an older one than
  // its predecessor.
  return term > current.term || meta.index > current.id.index ? createPartial(message) : null
}

function isPartOf({ id, size, checksum }: PartialSnapshot, message: MessageOf<'snapshot'>): boolean {
  const { meta } = message
  return id.index === meta.index && id.term === meta.term && size === message.size && checksum === message.checksum
}

/**
 * Adds the bytes that continue those received. A chunk that begins after a gap is ignored, and the
 * leader sends it again.
 */
export function addChunk(partial: PartialSnapshot, offset: number, data: Uint8Array): void {
  const { received } = partial
  if (offset > received || offset + data.length <= received) return
  const fresh = data.subarray(received - offset)
  const end = received + fresh.length
  // The bytes are copied into one buffer. A view would keep its whole network frame in memory, and
  // many small arrays need more memory than their content.
  if (end > partial.bytes.length) grow(partial, end)
  partial.bytes.set(fresh, received)
  partial.received = end
  partial.crc = crc32(fresh, partial.crc)
}

function grow(partial: PartialSnapshot, atLeast: number): void {
  const bytes = new Uint8Array(Math.min(partial.size, Math.max(atLeast, 2 * partial.bytes.length)))
  bytes.set(partial.bytes.subarray(0, partial.received))
  partial.bytes = bytes
}

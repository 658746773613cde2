/** Describes bytes by earlier ones, as rsync does: runs of the earlier bytes, and the new bytes between them. */

/** New bytes, or a run of the earlier ones. */
export type Piece = Uint8Array | readonly [start: number, length: number]

/** The earlier bytes are looked up in blocks of this length. With shorter ones their table would outweigh them. */
const blockBytes = 32
/** The shortest run that becomes a piece, bytes. A shorter one saves less than its numbers cost. */
const runBytesMin = 12
/** After so many new bytes in a row, as in a photo, the search leaps half as far after each two blocks. */
const leapAfter = 2_048
/** The factor of the rolling hash: the prime of FNV. */
const factor = 0x01000193
/** The factor of the byte that leaves a block. */
const leaving = Array.from({ length: blockBytes }).reduce<number>((power) => Math.imul(power, factor), 1)

/** By the hash of a block, where it starts. Many changes rest on the same bytes. */
const tables = new WeakMap<Uint8Array, Uint32Array>()

/** The pieces share no memory with `bytes`, unless one has them all. */
export function piecesOf(earlier: Uint8Array, bytes: Uint8Array): Piece[] {
  if (earlier.length < blockBytes) return [bytes]
  const table = tables.get(earlier) ?? tableOf(earlier)
  const [old, now] = [viewOf(earlier), viewOf(bytes)]
  const pieces: Piece[] = []
  const addNew = (from: number, to: number): unknown =>
    to > from && pieces.push(new Uint8Array(bytes.subarray(from, to)))
  let [done, distance, hash] = [0, 0, hashAt(bytes, 0)]
  for (let at = 0; at + runBytesMin <= bytes.length;) {
    // After a changed number, the earlier bytes go on at the same distance.
    let from = at + distance
    let length = commonLength(old, from, now, at)
    const found = table[slotOf(hash, table)] as number
    const other = found === from ? 0 : commonLength(old, found, now, at)
    if (other > length) [from, length] = [found, other]
    if (length >= runBytesMin) {
      for (; at > done && from > 0 && earlier[from - 1] === bytes[at - 1]; at--, from--) length += 1
      addNew(done, at)
      pieces.push([from, length])
      distance = from - at
      at += length
      done = at
      hash = hashAt(bytes, at)
    } else if (at - done > leapAfter && (at - done) % (2 * blockBytes) === 0) {
      at += leapAfter / 2 + 1
      hash = hashAt(bytes, at)
    } else {
      hash = (Math.imul(hash, factor) + (bytes[at + blockBytes] ?? 0) - Math.imul(bytes[at] as number, leaving)) | 0
      at += 1
    }
  }
  addNew(done, bytes.length)
  return pieces
}

/** The number of bytes that the pieces stand for. Throws `RangeError` for a run beyond `earlierLength`. */
export function lengthOf(pieces: readonly Piece[], earlierLength: number): number {
  let sum = 0
  for (const piece of pieces) {
    if (ArrayBuffer.isView(piece)) sum += piece.length
    else if (piece[0] + piece[1] <= earlierLength) sum += piece[1]
    else throw new RangeError('a change does not fit its base')
  }
  return sum
}

/** Throws as `lengthOf` does. */
export function joinPieces(earlier: Uint8Array, pieces: readonly Piece[]): Uint8Array {
  if (pieces.length === 1 && ArrayBuffer.isView(pieces[0])) return pieces[0]
  const bytes = new Uint8Array(lengthOf(pieces, earlier.length))
  let at = 0
  for (const piece of pieces) {
    const part = ArrayBuffer.isView(piece) ? piece : earlier.subarray(piece[0], piece[0] + piece[1])
    bytes.set(part, at)
    at += part.length
  }
  return bytes
}

/** As `isSameBytes`, without its call for each byte. */
export function isSame(one: Uint8Array, other: Uint8Array): boolean {
  return one === other || (one.length === other.length && commonLength(viewOf(one), 0, viewOf(other), 0) === one.length)
}

function tableOf(bytes: Uint8Array): Uint32Array {
  const table = new Uint32Array(2 ** Math.ceil(Math.log2((2 * bytes.length) / blockBytes)))
  for (let at = bytes.length - blockBytes; at >= 0; at -= blockBytes) table[slotOf(hashAt(bytes, at), table)] = at
  tables.set(bytes, table)
  return table
}

function slotOf(hash: number, { length }: Uint32Array): number {
  return Math.imul(hash, 0x9e3779b1) >>> (Math.clz32(length) + 1)
}

function hashAt(bytes: Uint8Array, at: number): number {
  let hash = 0
  for (let i = at; i < at + blockBytes; i++) hash = (Math.imul(hash, factor) + (bytes[i] ?? 0)) | 0
  return hash
}

function commonLength(one: DataView, from: number, other: DataView, at: number): number {
  const most = Math.min(one.byteLength - from, other.byteLength - at)
  let length = 0
  while (length + 4 <= most && one.getInt32(from + length) === other.getInt32(at + length)) length += 4
  while (length < most && one.getUint8(from + length) === other.getUint8(at + length)) length += 1
  return length
}

function viewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length)
}

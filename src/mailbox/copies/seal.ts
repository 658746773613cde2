/**
 * The format of a copy (X1): a byte for its version, a nonce, and its content as deflated CBOR under AES-256-GCM.
 * The browser does the heavy steps itself, off the page's thread or in slices.
 */
import { concatBytes } from '@noble/hashes/utils.js'
import { decode, encode } from '../../shared/codec.js'
import { hexOf } from '../../shared/hex.js'
import {
  fitting,
  integer,
  list,
  nullable,
  number,
  object,
  optional,
  pair,
  type Shape,
  text,
  where,
} from '../../shared/shape.js'
import type { Piece } from './difference.js'
import { compression, nextTask } from './zlib.js'

/** The latest version of the format. A page never replaces a copy with a higher one, which has to keep this seal. */
const copyVersion = 2
/** The length of GCM's nonce, bytes. It is random, which is safe for four billion copies of one room. */
const nonceBytes = 12
/** The most bytes of a copy before its compression: eight times what a server takes, and bearable for a phone. */
export const contentBytesMax = 64 * 2 ** 20
/** The most items in the lists of a copy: far more documents and updates than fit a server's limit in practice. */
const itemsMax = 1_000_000

/** A whole room. A copy of version 1 has just this. */
export interface Content {
  /** Above that of each copy that its writer has read. So the highest one in a box never falls. */
  readonly generation: number
  /** As in `WrittenLetter`. */
  readonly stamp: string
  readonly letter: Uint8Array
  readonly documents: readonly (readonly [name: string, updates: readonly Uint8Array[]])[]
  /** Only in a copy that stands for a note, and has no room. */
  readonly note?: Note | undefined
}

/** Says that a browser has work that is too large for the box, or with `torn` that these bases are damaged. */
export interface Note {
  readonly browser: string
  /** When it was written, ms since 1970. */
  readonly at: number
  readonly torn?: readonly string[] | undefined
}

/** A room by the bytes of another. A document that it does not name stays as it is. */
export interface Difference {
  readonly letter: readonly Piece[]
  readonly documents: readonly (readonly [name: string, updates: readonly (readonly Piece[])[]])[]
}

/** A copy of version 2 (X11). */
export interface Change extends Difference, Pick<Content, 'generation' | 'stamp'> {
  /** The id of the copy that its pieces refer to. Null for a whole room. */
  readonly base: string | null
  /** The ids of the copies whose content it has, and on which nothing new may rest. */
  readonly ends: readonly string[]
  /** If it is split, the ids of its parts. They have the sealed change, and this copy has no pieces. */
  readonly parts: readonly string[]
  /** When it was sealed, ms since 1970. */
  readonly at: number
}

/** Some bytes of a split change, also in version 2. It ends only other parts. */
export interface Part extends Pick<Change, 'ends' | 'at'> {
  readonly part: Uint8Array
  readonly browser: string
}

export type Sealed = Content | Change | Part

/** Why a copy does not open. */
export type Flaw = 'damaged' | 'newer' | 'too-large'

export interface BoxKeys {
  /** The box's name: 32 hex digits. */
  readonly box: string
  readonly key: CryptoKey
}

const bytesShape = where<Uint8Array>(ArrayBuffer.isView)
const idsShape = list(text())
const rangeShape = pair(integer(), integer())
const piecesShape = list<Piece>((piece) => (Array.isArray(piece) ? rangeShape(piece) : bytesShape(piece)))
/** That of `Difference.documents`. */
export const changedShape: Shape<Difference['documents']> = list(pair(text(), list(piecesShape)))
const contentShape = object({
  generation: where<number>(Number.isSafeInteger),
  stamp: text(),
  letter: bytesShape,
  documents: list(pair(text(), list(bytesShape))),
  note: optional(object({ browser: text(), at: number(), torn: optional(idsShape) })),
})
const changeShape = object({
  generation: integer(),
  stamp: text(),
  letter: piecesShape,
  documents: changedShape,
  base: nullable(text()),
  ends: idsShape,
  parts: idsShape,
  at: number(),
})
const partShape = object({ part: bytesShape, browser: text(), ends: idsShape, at: number() })

/** `linkKey` is that of a private room, which no guest has. An open room derives its keys from its name alone. */
export async function keysOf(room: string, linkKey: Uint8Array = new Uint8Array(32)): Promise<BoxKeys> {
  const { subtle } = crypto
  const [salt, info] = ['comity mailbox 1', room].map((text) => new TextEncoder().encode(text))
  const base = await subtle.importKey('raw', linkKey.slice(), 'HKDF', false, ['deriveBits'])
  const bits = new Uint8Array(await subtle.deriveBits({ name: 'HKDF', hash: 'SHA-256', salt, info }, base, 48 * 8))
  const key = await subtle.importKey('raw', bits.slice(16), 'AES-GCM', false, ['encrypt', 'decrypt'])
  return { box: hexOf(bits.slice(0, 16)), key }
}

/** The id of a sealed copy. */
export async function idOf(bytes: Uint8Array): Promise<string> {
  return hexOf(new Uint8Array(await crypto.subtle.digest('SHA-256', bytes as BufferSource)))
}

/** Null if the content has more than `contentBytesMax`, since no page would open it. Rejects as `compression` does. */
export async function seal(content: Sealed, key: CryptoKey): Promise<Uint8Array | null> {
  // The caller has just encoded its documents.
  await nextTask()
  const plain = encode(content)
  const packed = plain.length <= contentBytesMax && (await (await compression()).pack(plain, contentBytesMax))
  if (!packed) return null
  const head = crypto.getRandomValues(new Uint8Array(1 + nonceBytes)).fill('ends' in content ? 2 : 1, 0, 1)
  return concatBytes(head, new Uint8Array(await crypto.subtle.encrypt(algorithmOf(head), key, packed)))
}

/** Takes any bytes. Rejects only as `compression` does, since a page replaces a copy that it takes for damaged. */
export async function unseal(bytes: Uint8Array, key: CryptoKey): Promise<Sealed | Flaw> {
  const { unpack } = await compression()
  try {
    const packed = await crypto.subtle.decrypt(algorithmOf(bytes), key, bytes.subarray(1 + nonceBytes) as BufferSource)
    // The seal covers the version, so only a member can claim a later one.
    if ((bytes[0] ?? 0) > copyVersion) return 'newer'
    const plain = await unpack(new Uint8Array(packed), contentBytesMax)
    if (!plain) return 'too-large'
    const read = decode(plain, itemsMax)
    return bytes[0] === 2 ? (fitting(changeShape, read) ?? partShape(read)) : contentShape(read)
  } catch {
    return 'damaged'
  }
}

function algorithmOf(head: Uint8Array): AesGcmParams {
  return { name: 'AES-GCM', additionalData: head.slice(0, 1), iv: head.slice(1, 1 + nonceBytes) }
}

/** A ticket as text, and the names that follow from it (U2, U4, U5). Runs in pages and in Node. */
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, concatBytes, utf8ToBytes } from '@noble/hashes/utils.js'
import { typeOf } from '../client/arguments.js'
import { IncompatiblePeerError } from '../client/errors.js'
import type { RoomKeys } from '../shared/secret.js'
import { TicketError } from './errors.js'
import { type KeyPair, keyBytes, keyPairOf } from './noise.js'

/** The length of a ticket's secret, and of the secret of a guest's browser, bytes: too much to guess. */
export const secretBytes = 16
/** The length of a ticket's check, bytes: one mistyped ticket in four billion passes it. */
const checkBytes = 4
/** The length of a ticket after `guest1`, digits: key, secret and check, at five bits a digit. */
const bodyDigits = 84
/** Base 32 of RFC 4648, so that case does not count and no chat drops a sign. */
const digits = 'abcdefghijklmnopqrstuvwxyz234567'

export interface TicketParts {
  /** The members' key. */
  readonly publicKey: Uint8Array
  readonly secret: Uint8Array
}

/** The key pair that all members of a private room share. It reveals nothing of the room's other keys. */
export function membersKeyOf({ linkKey }: RoomKeys): KeyPair {
  return keyPairOf(digest('key', linkKey))
}

export function newSecret(): Uint8Array {
  return crypto.getRandomValues(new Uint8Array(secretBytes))
}

/** `guest1` and 84 digits. */
export function writeTicket({ publicKey, secret }: TicketParts): string {
  const bytes = concatBytes(publicKey, secret, digest('check', publicKey, secret).subarray(0, checkBytes))
  const bits = Array.from(bytes, (byte) => byte.toString(2).padStart(8, '0')).join('')
  return `guest1${bits.replace(/.{1,5}/g, (five) => digits[Number.parseInt(five.padEnd(5, '0'), 2)] ?? '')}`
}

/**
 * Finds the ticket in a text, such as a whole link, its `#` part, or a link that a mail program has wrapped in its own.
 * Case does not count. Throws `TypeError`, `TicketError` and `IncompatiblePeerError`.
 */
export function readTicket(given: unknown): TicketParts {
  if (typeof given !== 'string')
    throw new TypeError(`ticket: expected the text of guests.invite(), got ${typeOf(given)}`)
  const words = given.toLowerCase().split(/%[0-9a-f]{2}|[^0-9a-z]/)
  const texts = words.filter((word) => /^guest\d.{40}/.test(word))
  const parts = texts.map(partsOf).find(Boolean)
  if (parts) return parts
  if (texts.length === 0 && words.some((word) => /^[0-9a-f]{40}$/.test(word))) throw new TicketError('secret')
  // A ticket of this release with a mistyped number is a damaged one.
  if (texts.some((text) => /^guest[2-9]/.test(text) && !partsOf(`guest1${text.slice(-bodyDigits)}`)))
    throw new IncompatiblePeerError('a later release of Comity has made this ticket: reload this page')
  throw new TicketError('damaged')
}

/** Null unless `writeTicket` gives exactly this text. */
function partsOf(text: string): TicketParts | null {
  const body = text.slice(-bodyDigits)
  const bits = Array.from(body, (digit) => (digits.indexOf(digit) & 31).toString(2).padStart(5, '0')).join('')
  const bytes = Uint8Array.from(bits.match(/.{8}/g) ?? [], (eight) => Number.parseInt(eight, 2))
  const parts = { publicKey: bytes.slice(0, keyBytes), secret: bytes.slice(keyBytes, keyBytes + secretBytes) }
  return parts.secret.length === secretBytes && writeTicket(parts) === text ? parts : null
}

/** The name of a ticket in the store and in the lists: 32 hex digits, from which its text cannot be made. */
export function ticketIdOf({ publicKey, secret }: TicketParts): string {
  return nameOf('ticket', publicKey, secret)
}

/** Where guests and members meet: 32 hex digits. */
export function addressOf(publicKey: Uint8Array): string {
  return nameOf('address', publicKey)
}

/** The `user` of a guest whose ticket names none. */
export function userOf(publicKey: Uint8Array, browserSecret: Uint8Array): string {
  return `guest:${nameOf('user', publicKey, browserSecret)}`
}

function nameOf(purpose: string, ...parts: readonly Uint8Array[]): string {
  return bytesToHex(digest(purpose, ...parts).subarray(0, 16))
}

function digest(purpose: string, ...parts: readonly Uint8Array[]): Uint8Array {
  return sha256(concatBytes(utf8ToBytes(`comity guest ${purpose} 1`), ...parts))
}

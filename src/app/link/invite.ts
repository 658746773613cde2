/**
 * An invite as text: `SECRET`, or `SECRET-PASS` once a member has replaced the room's first link. Mail programs change
 * the dash, break the digits into lines and cut them off, so the reader takes more forms than the writer makes.
 */
import { hexOf } from '../../shared/hex.js'

export interface Invite {
  /** 40 hex digits. Its checksum tells to which name of rooms it belongs. */
  readonly secret: string
  /** 32 hex digits, or empty for the room's first link. */
  readonly pass: string
}

export interface ParsedInvite extends Invite {
  /** True if only the beginning of a pass follows the secret. `pass` is empty then, and the invite opens no room. */
  readonly isCut: boolean
  /** The part of the parsed text that spells `secret` and `pass`. */
  readonly spelling: string
}

const [secretDigits, passDigits] = [40, 32]
/** The most places of a text at which an invite is looked for. A check derives keys, and a wrapped link has a few. */
const placesMax = 500

const digit = '[\\da-f]'
/** A pattern for enough digits to stand for an invite, whole or not. They are more than `#face` or `#2027` has. */
export const manyDigits = `${digit}{16}`
/** Finds the digits of a secret as this file writes them. */
export const wholeSecret = /* @__PURE__ */ new RegExp(`${digit}{${secretDigits}}`, 'i')

/** A blank, a line break, a quote mark, a hyphen or a byte beyond ASCII, as a link or a link in a link encodes it. */
const encodedGap = `%(?:25)*(?:0[9ad]|2[0bd]|3[de]|7c|[89a-f]${digit})`
/** Between two digits, each mark is a gap unless it ends a part of an address. */
const gap = `(?:${encodedGap}|[^\\da-z%/?&#])`
/** Fewer marks can stand for the dash, since an app may put an id of its own behind the secret. */
const separator = `(?:${encodedGap}|[\\s>|=+-]|[^\\0-\\x7f])*`
const dash = '(?:[-\\u2010-\\u2015\\u2212]|%(?:25)*2d|%e2%80%9[0-5]|%e2%88%92)'
const spaced = (count: number): string => `${digit}(?:${gap}*${digit}){${count - 1}}`

const secretForm = `^\\s*${spaced(secretDigits)}`
/** A pass with gaps has to end with its word, or the `a` of a following "and" would complete a cut one. */
const passForm = `^${separator}(${digit}{${passDigits}}|${spaced(passDigits)}(?![\\da-z]))`
/** Half a pass, or less that hangs on the secret and is no word. */
const cutForm = `^(?:${separator}${spaced(passDigits / 2)}|(?:${dash}|${digit})+(?![\\da-z]|${dash}))`

const match = (form: string, text: string): RegExpExecArray | null => new RegExp(form, 'i').exec(text)
const digitsOf = (text: string): string => text.replace(new RegExp(gap, 'gi'), '').toLowerCase()

export function formatInvite({ secret, pass }: Invite): string {
  return pass ? `${secret}-${pass}` : secret
}

/** The invite with which the text begins. Undefined if the text lacks the digits of a whole secret. */
export function parseInvite(text: string): ParsedInvite | undefined {
  const [secret] = match(secretForm, text) ?? []
  if (!secret) return undefined
  const rest = text.slice(secret.length)
  const [tail = '', pass = ''] = match(passForm, rest) ?? []
  const isCut = !pass && match(cutForm, rest) !== null
  return { secret: digitsOf(secret), pass: digitsOf(pass), isCut, spelling: secret + tail }
}

/** What could be an invite at each place of any text. Only its secret's checksum tells whether it is one. */
export function invitesIn(text: string): ParsedInvite[] {
  const found: ParsedInvite[] = []
  for (const { index } of text.matchAll(new RegExp(`(?=${spaced(secretDigits)})`, 'gi')))
    if (found.push(parseInvite(text.slice(index)) as ParsedInvite) === placesMax) break
  return found
}

/** The first invite to that room in any text. */
export function inviteIn(text: string, secret: string): ParsedInvite | undefined {
  return invitesIn(text).find((invite) => invite.secret === secret)
}

export function newPass(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(passDigits / 2))
  return hexOf(bytes)
}

/** An invite to no room, with which to try an app's function. */
export const sampleInvite = /* @__PURE__ */ 'c0ffee'.padEnd(secretDigits, '0')

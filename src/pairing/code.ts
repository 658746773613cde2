/**
 * The text that people scan or paste. It is base64url of a version (1 byte), a kind (1), the
 * invitation's id (6), a deflated session description, and the beginning of their SHA-256 (4).
 * Every version keeps the first byte and the check.
 */
import { fromBase64UrlEncoded, fromHexString, toBase64UrlEncoded, toHexString } from 'lib0/buffer'
import { digest } from 'lib0/hash/sha256'
import { typeOf } from '../client/arguments.js'
import { PairingError } from './error.js'

const kinds = ['invitation', 'answer'] as const
export type Kind = (typeof kinds)[number]

export interface Code {
  readonly kind: Kind
  /** From `newId`. An answer has that of its invitation. */
  readonly id: string
  readonly sdp: string
}

/** The longest code, characters. A phone's camera still reads a QR code of that size from a screen. */
export const codeMax = 900
const version = 1
const idBytes = 6
const headBytes = 2 + idBytes
const checkBytes = 4
/** What mail and chat programs put into a long word: white space, quote marks, soft line breaks and invisible characters. */
const wrapping = /[\s>=\p{Cf}]/gu

export function newId(): string {
  return toHexString(crypto.getRandomValues(new Uint8Array(idBytes)))
}

/** Leaves out candidates until the code has at most `codeMax` characters. Throws `no-network` if none is left. */
export async function writeCode({ kind, id, sdp }: Code): Promise<string> {
  // A browser cannot reach the TCP candidates of another browser.
  const lines = sdp.split('\r\n').filter((line) => !/^a=candidate:\S+ \d+ tcp /i.test(line))
  for (let spare = spareCandidate(lines); spare >= 0; spare = spareCandidate(lines)) {
    const deflated = await through(new CompressionStream('deflate-raw'), lines.join('\r\n'))
    const body = Uint8Array.of(version, kinds.indexOf(kind), ...fromHexString(id), ...deflated)
    const text = toBase64UrlEncoded(Uint8Array.of(...body, ...checkOf(body)))
    if (text.length <= codeMax) return text
    lines.splice(spare, 1)
  }
  throw new PairingError('no-network', 'the browser has no network address for a code: join a Wi-Fi or a hotspot')
}

/** Throws a `PairingError` with the reason `damaged`, `version` or `direction`, and `TypeError` for anything but a string. */
export async function readCode(given: unknown, kind: Kind): Promise<Code> {
  if (typeof given !== 'string') throw new TypeError(`code: expected a string, got ${typeOf(given)}`)
  const text = given.replace(wrapping, '')
  if (text.length > codeMax || text.length % 4 === 1 || !/^[\w-]+$/.test(text)) throw damaged()
  const bytes = fromBase64UrlEncoded(text)
  const body = bytes.slice(0, -checkBytes)
  if (body.length === 0 || checkOf(body).join() !== bytes.subarray(-checkBytes).join()) throw damaged()
  if (body[0] !== version)
    throw new PairingError(
      'version',
      `expected a code of version ${version}, got ${body[0]}: update the app on both devices`,
    )
  if (body[1] !== kinds.indexOf(kind)) {
    const other = kind === 'answer' ? 'invitation' : 'answer'
    throw new PairingError(
      'direction',
      `expected an ${kind}, got an ${other}: one device invites, and the other one answers`,
    )
  }
  try {
    // So few bytes inflate to less than 1 MB.
    const sdp = await through(new DecompressionStream('deflate-raw'), body.slice(headBytes))
    return { kind, id: toHexString(body.subarray(2, headBytes)), sdp: new TextDecoder().decode(sdp) }
  } catch (cause) {
    throw damaged({ cause })
  }
}

export function damaged(options: { cause?: unknown } = {}): PairingError {
  return new PairingError(
    'damaged',
    'the code is cut or altered, or is no pairing code: scan or copy it again',
    options,
  )
}

function checkOf(body: Uint8Array): Uint8Array {
  return digest(body).subarray(0, checkBytes)
}

/** The index of the last candidate of the most frequent type and address family, so that each stays longest. -1 without candidates. */
function spareCandidate(lines: readonly string[]): number {
  const counts = new Map<string, number>()
  let spare = { index: -1, count: 0 }
  for (const [index, line] of lines.entries()) {
    if (!line.startsWith('a=candidate:')) continue
    const [, , , , address = '', , , type] = line.split(' ')
    const sort = `${type} ${address.includes(':')}`
    const count = (counts.get(sort) ?? 0) + 1
    counts.set(sort, count)
    if (count >= spare.count) spare = { index, count }
  }
  return spare.index
}

async function through(stream: CompressionStream | DecompressionStream, input: BlobPart): Promise<Uint8Array> {
  return new Uint8Array(await new Response(new Blob([input]).stream().pipeThrough(stream)).arrayBuffer())
}

/**
 * What varies in the session description of one data channel, as bytes: the DTLS role (1), the ICE user name and
 * password (each a length and 6 bits a character), the SHA-256 fingerprint (32), and the candidates, the best first.
 * A candidate has its type and the form of its address (4 bits each), the address (4 or 16) and the port (2).
 */
import { fromBase64, fromHexString, toBase64, toHexString } from 'lib0/buffer'
import { addressForms } from './address.js'

const roles = ['actpass', 'active', 'passive']
/** With the preferences that RFC 8445 recommends. */
const types = [
  { name: 'host', preference: 126 },
  { name: 'srflx', preference: 100 },
  { name: 'relay', preference: 0 },
]
const fingerprintBytes = 32
/** The largest message that an unpacked description allows, bytes. It is the default of RFC 8841, and twice a frame. */
const messageSize = 65_536
/** A length has one byte. */
const credentialPattern = /^[A-Za-z0-9+/]{1,255}$/

/**
 * Returns null unless `unpack` can stand for the description. Other attributes are extensions, which the two devices
 * do not use when one does not hear of them.
 */
export function pack(sdp: string): Uint8Array | null {
  const all = (start: string): string[] =>
    sdp.split('\r\n').flatMap((line) => (line.startsWith(start) ? [line.slice(start.length)] : []))
  // No pattern below matches the values of several lines.
  const value = (start: string): string => all(start).join('\n')
  const size = Number(value('a=max-message-size:'))
  const isUsual =
    /^application \d+ UDP\/DTLS\/SCTP webrtc-datachannel$/.test(value('m=')) &&
    value('a=mid:') === '0' &&
    value('a=sctp-port:') === '5000' &&
    (size === 0 || size >= messageSize) &&
    all('a=ice-lite').length === 0
  const role = roles.indexOf(value('a=setup:'))
  const [, fingerprint] = /^sha-256 ((?:[0-9a-f]{2}:){31}[0-9a-f]{2})$/i.exec(value('a=fingerprint:')) ?? []
  if (!isUsual || role < 0 || fingerprint === undefined) return null
  const candidates = all('a=candidate:').map((line) => line.split(' '))
  const parts = [
    packCredential(value('a=ice-ufrag:')),
    packCredential(value('a=ice-pwd:')),
    [...fromHexString(fingerprint.replaceAll(':', ''))],
    ...candidates.sort((a, b) => Number(b[3]) - Number(a[3])).map(packCandidate),
  ]
  return parts.every((part) => part !== null) ? Uint8Array.of(role, ...parts.flat()) : null
}

/** Returns a whole session description. Throws `RangeError` for bytes that `pack` has not made. */
export function unpack(bytes: Uint8Array): string {
  const reader = new Reader(bytes)
  const role = known(roles[reader.byte()])
  const [user, password] = [unpackCredential(reader), unpackCredential(reader)]
  const fingerprint = toHexString(reader.take(fingerprintBytes)).toUpperCase().replace(/..\B/g, '$&:')
  const candidates: string[] = []
  do candidates.push(unpackCandidate(reader, candidates.length))
  while (!reader.isAtEnd)
  return [
    'v=0',
    'o=- 1 1 IN IP4 0.0.0.0',
    's=-',
    't=0 0',
    'a=group:BUNDLE 0',
    'm=application 9 UDP/DTLS/SCTP webrtc-datachannel',
    'c=IN IP4 0.0.0.0',
    'a=mid:0',
    'a=sctp-port:5000',
    `a=max-message-size:${messageSize}`,
    'a=ice-options:trickle',
    `a=ice-ufrag:${user}`,
    `a=ice-pwd:${password}`,
    `a=fingerprint:sha-256 ${fingerprint}`,
    `a=setup:${role}`,
    ...candidates,
    '',
  ].join('\r\n')
}

/** ICE allows the characters of base64. */
function packCredential(text: string): number[] | null {
  if (!credentialPattern.test(text)) return null
  return [text.length, ...fromBase64(text.padEnd(Math.ceil(text.length / 4) * 4, 'A'))]
}

function unpackCredential(reader: Reader): string {
  const length = reader.byte()
  return toBase64(reader.take(Math.ceil(length / 4) * 3)).slice(0, length)
}

function packCandidate([, component, protocol, , address = '', port, , typeName]: string[]): number[] | null {
  const type = types.findIndex(({ name }) => name === typeName)
  if (component !== '1' || protocol?.toLowerCase() !== 'udp' || type < 0) return null
  for (const [index, form] of addressForms.entries()) {
    const bytes = form.pack(address)
    if (bytes) return [(type << 4) | index, ...bytes, Number(port) >> 8, Number(port) & 0xff]
  }
  return null
}

/** `rank` counts from 0, the best candidate. */
function unpackCandidate(reader: Reader, rank: number): string {
  const head = reader.byte()
  const [{ name, preference }, form] = [known(types[head >> 4]), known(addressForms[head & 0xf])]
  const address = form.unpack(reader.take(form.size))
  const port = (reader.byte() << 8) | reader.byte()
  const priority = (preference << 24) | ((0xffff - rank) << 8) | 0xff
  // The grammar asks for a related address, and ICE does not use it.
  const related = name === 'host' ? '' : ' raddr 0.0.0.0 rport 0'
  return `a=candidate:${rank} 1 udp ${priority} ${address} ${port} typ ${name}${related}`
}

function known<T>(value: T | undefined): T {
  if (value === undefined) throw new RangeError('the packed description has an unknown value')
  return value
}

class Reader {
  #rest: Uint8Array

  constructor(bytes: Uint8Array) {
    this.#rest = bytes
  }

  get isAtEnd(): boolean {
    return this.#rest.length === 0
  }

  take(count: number): Uint8Array {
    if (count > this.#rest.length) throw new RangeError('the packed description ends too early')
    const taken = this.#rest.slice(0, count)
    this.#rest = this.#rest.subarray(count)
    return taken
  }

  byte(): number {
    return known(this.take(1)[0])
  }
}

/** The answer to a STUN binding request (RFC 8489), without authentication. No other method is known. */
import { isIPv4 } from 'node:net'

const headerBytes = 20
const magicCookie = 0x2112a442
const messageTypes = { request: 0x0001, success: 0x0101, error: 0x0111 } as const
const attributeTypes = { errorCode: 0x0009, unknownAttributes: 0x000a, xorMappedAddress: 0x0020 } as const
/** Attributes from this type on may be ignored. */
const optionalFrom = 0x8000
/** The lower types that RFC 8489 defines. None changes the answer of a server without authentication. */
const knownTypes: ReadonlySet<number> = new Set([0x01, 0x06, 0x08, 0x09, 0x0a, 0x14, 0x15, 0x1c, 0x1d, 0x1e, 0x20])
/** The largest request, bytes: the smallest MTU of IPv6. Browsers send 20 to 28. */
const requestBytesMax = 1280

/** The datagram that tells the sender its address and port. Null for anything but a binding request. */
export function answerBinding(
  request: Buffer,
  from: { readonly address: string; readonly port: number },
): Buffer | null {
  const types = attributesOf(request)
  if (!types) return null
  const unknown = types.filter((type) => type < optionalFrom && !knownTypes.has(type))
  if (unknown.length > 0) {
    return response(messageTypes.error, request, [
      // 420, Unknown Attribute.
      attribute(attributeTypes.errorCode, Buffer.of(0, 0, 4, 20)),
      attribute(attributeTypes.unknownAttributes, words(unknown)),
    ])
  }
  // The mask is the cookie and then the transaction id.
  const address = addressBytes(from.address).map((byte, i) => byte ^ request.readUInt8(4 + i))
  const head = words([address.length === 4 ? 1 : 2, from.port ^ (magicCookie >>> 16)])
  return response(messageTypes.success, request, [
    attribute(attributeTypes.xorMappedAddress, Buffer.concat([head, address])),
  ])
}

/** The types of the attributes, or null if this is no well-formed binding request. */
function attributesOf(request: Buffer): number[] | null {
  const { length } = request
  if (length < headerBytes || length > requestBytesMax || length % 4 !== 0) return null
  if (request.readUInt16BE(0) !== messageTypes.request || request.readUInt32BE(4) !== magicCookie) return null
  if (request.readUInt16BE(2) !== length - headerBytes) return null
  const types: number[] = []
  let at = headerBytes
  while (at < length) {
    types.push(request.readUInt16BE(at))
    at += 4 + padded(request.readUInt16BE(at + 2))
  }
  return at === length ? types : null
}

function response(type: number, request: Buffer, attributes: readonly Buffer[]): Buffer {
  const body = Buffer.concat(attributes)
  return Buffer.concat([words([type, body.length]), request.subarray(4, headerBytes), body])
}

function attribute(type: number, value: Buffer): Buffer {
  return Buffer.concat([words([type, value.length]), value], 4 + padded(value.length))
}

function padded(bytes: number): number {
  return Math.ceil(bytes / 4) * 4
}

function words(values: readonly number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 255]))
}

/** 4 or 16 bytes. A socket for both families shows an IPv4 sender as `::ffff:a.b.c.d`. */
function addressBytes(address: string): Uint8Array {
  const plain = address.replace(/^::ffff:(?=\d+\.)|%.*$/g, '')
  if (isIPv4(plain)) return Uint8Array.from(plain.split('.'), Number)
  const [head = [], tail = []] = plain.split('::').map((part) => (part ? part.split(':') : []))
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail]
  return words(groups.map((group) => Number.parseInt(group, 16)))
}

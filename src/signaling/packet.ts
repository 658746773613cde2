/**
 * The binary frames that a server relays between two peers: one byte for the lane, two for the
 * length of a peer's id, the id in UTF-8, and an opaque body. Runs in pages and in Node.
 */
const lanes = ['control', 'bulk', 'goodbye'] as const
const headBytes = 3
// Made at first use, so that this module loads in Jest's jsdom, which has neither.
let encoder: InstanceType<typeof TextEncoder> | undefined
let decoder: InstanceType<typeof TextDecoder> | undefined

export interface Packet {
  /** The receiver on the way to the server, and the sender on the way from it. */
  readonly peerId: string
  readonly lane: (typeof lanes)[number]
  readonly body: Uint8Array
}

export interface RoutedPacket extends Packet {
  /** Names one socket of this page together with one of that peer. */
  readonly route: string
}

/** The frame of a packet. */
export function writePacket({ peerId, lane, body }: Packet): Uint8Array<ArrayBuffer> {
  encoder ??= new TextEncoder()
  const id = encoder.encode(peerId)
  const frame = new Uint8Array(headBytes + id.length + body.length)
  frame.set([lanes.indexOf(lane), id.length >> 8, id.length & 255])
  frame.set(id, headBytes)
  frame.set(body, headBytes + id.length)
  return frame
}

/** Null if the bytes are no packet. The body is a view of `frame`. */
export function readPacket(frame: Uint8Array): Packet | null {
  const [number = -1, high = 0, low = 0] = frame
  const lane = lanes[number]
  const bodyAt = headBytes + (high << 8) + low
  if (!lane || bodyAt === headBytes || bodyAt >= frame.length) return null
  // Strict, so that no id is read as another one: by default a BOM is dropped, and bad bytes are replaced.
  decoder ??= new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })
  try {
    return { peerId: decoder.decode(frame.subarray(headBytes, bodyAt)), lane, body: frame.subarray(bodyAt) }
  } catch {
    return null
  }
}

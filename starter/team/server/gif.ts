import { Refusal } from './refusals.ts'

const colorTableBytes = (flags = 0): number => (flags & 0x80 ? 6 << (flags & 7) : 0)

/** Copies a GIF's frames, delays and loop count, and nothing else. It decodes none. Refuses with `not-a-photo`. */
export function framesOf(gif: Buffer): Buffer {
  const copy = Buffer.alloc(gif.length + 1)
  let at = 13 + colorTableBytes(gif[10])
  let size = gif.copy(copy, 0, 0, at)
  let hasFrame = false
  // A frame begins with 0x2c, and an extension with 0x21. Each ends with chunks whose first byte is their length.
  while (gif[at] === 0x2c || gif[at] === 0x21) {
    const [start, isFrame] = [at, gif[at] === 0x2c]
    at += isFrame ? 11 + colorTableBytes(gif[at + 9]) : 2
    while (gif[at]) at += gif.readUInt8(at) + 1
    if (++at > gif.length) break
    const isLoop = at - start === 19 && gif.toString('latin1', start + 3, start + 14) === 'NETSCAPE2.0'
    if (isFrame || isLoop || gif[start + 1] === 0xf9) size += gif.copy(copy, size, start, at)
    hasFrame ||= isFrame
  }
  if (!hasFrame) throw new Refusal('not-a-photo')
  return copy.subarray(0, copy.writeUInt8(0x3b, size))
}

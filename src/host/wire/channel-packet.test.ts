import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { changed, cut } from '../../../test/damage.js'
import { assertEnd, readerOf, written } from '../../shared/bytes.js'
import { channelNameMax, messageBytesMax } from '../../shared/channel.js'
import { type Body, type Packet, pieceMax, readPacket, writePacket } from './channel-packet.js'
import { packet } from './test-packets.js'

const encode = (one: Packet) => written((writer) => writePacket(writer, one)).slice()

function decode(bytes: Uint8Array): Packet | null {
  try {
    const reader = readerOf(bytes)
    const one = readPacket(reader)
    assertEnd(reader)
    return one
  } catch {
    return null
  }
}

it('reads what was written', async () => {
  await fc.assert(fc.property(packet, (one) => void expect(decode(encode(one))).toEqual(one)))
})

it('refuses a packet that is cut off', async () => {
  await fc.assert(fc.property(cut(packet.map(encode)), (bytes) => void expect(decode(bytes)).toBeNull()))
})

it('refuses a changed packet, or reads one that can be passed on', async () => {
  await fc.assert(
    fc.property(changed(packet.map(encode)), (bytes) => {
      const read = decode(bytes)
      if (read) expect(decode(encode(read))).toEqual(read)
    }),
    { numRuns: 2_000 },
  )
})

it.each<[string, Body]>([
  ['a long name', { type: 'listen', stream: 1, name: 'n'.repeat(channelNameMax + 1) }],
  ['a large message', { type: 'piece', stream: 1, size: messageBytesMax + 1, data: new Uint8Array(1) }],
  ['a large piece', { type: 'piece', stream: 1, size: messageBytesMax, data: new Uint8Array(pieceMax + 1) }],
  ['a piece larger than its message', { type: 'piece', stream: 1, size: 1, data: new Uint8Array(2) }],
  ['an empty piece', { type: 'piece', stream: 1, size: 1, data: new Uint8Array() }],
])('refuses %s', (_what, body) => {
  expect(decode(encode({ association: 1, sent: 0, received: 0, body }))).toBeNull()
})

/** Random packets, for the tests of channels and of frames. */
import * as fc from 'fast-check'
import { channelNameMax, messageBytesMax, streamEnds } from '../../shared/channel.js'
import type { Body, Packet } from './channel-packet.js'

const count = fc.oneof(fc.nat(3), fc.maxSafeNat())
/** With lone surrogates and byte order marks. */
const name = fc
  .array(fc.oneof(fc.nat(0xffff), fc.constantFrom(0xfeff, 0xd800)), { maxLength: channelNameMax })
  .map((units) => String.fromCharCode(...units))
const data = fc.uint8Array({ minLength: 1, maxLength: 40 })

const body: fc.Arbitrary<Body> = fc.oneof(
  fc.constantFrom<Body>({ type: 'open' }, { type: 'ack' }, { type: 'probe' }),
  fc.constantFrom(...streamEnds).map((reason): Body => ({ type: 'reset', reason })),
  fc.tuple(fc.constantFrom('unlisten', 'cancel', 'taken'), count).map(([type, stream]): Body => ({ type, stream })),
  fc.tuple(count, name).map(([stream, name]): Body => ({ type: 'listen', stream, name })),
  fc
    .tuple(count, data, fc.oneof(fc.nat(1), fc.nat(messageBytesMax - 40)))
    .map(([stream, data, rest]): Body => ({ type: 'piece', stream, size: data.length + rest, data })),
)

export const packet: fc.Arbitrary<Packet> = fc
  .tuple(count, count, count, body)
  .map(([association, sent, received, body]) => ({ association, sent, received, body }))

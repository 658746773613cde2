/** The parsers of this folder on changed and cut input: a refusal of their own type, in bounded time and memory. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { changed, cut, shortestTime, weight } from '../../../test/damage.js'
import { addressKey } from '../address.js'
import { readPacket, writePacket } from '../packet.js'
import {
  type ClientMessage,
  frameBytesMax,
  messageLengthMax,
  parseClientMessage,
  parseServerMessage,
  type ServerMessage,
  tokenLengthMax,
} from '../protocol.js'
import { readControl, readStreamPrefix, streamMax, writeControl, writeStreamFrame } from '../stream-frame.js'
import { answerBinding } from '../stun/stun-message.js'
import { enterMessage } from '../test-kit.js'
import { createToken, requireToken } from './token.js'

const runs = { numRuns: 1_000 }
const id = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 8 })
const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString()
const damaged = (valid: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array> => fc.oneof(changed(valid), cut(valid))

/** How many times as long as a valid input of the largest size another input takes. */
function costRatio<T>(read: (input: T) => unknown, input: T, valid: T, repeats: number): number {
  const timeOf = (given: T): number =>
    shortestTime(() => {
      for (let count = 0; count < repeats; count += 1) read(given)
    })
  return timeOf(input) / timeOf(valid)
}

describe('frames of a shared socket', () => {
  const stream = fc.integer({ min: 1, max: streamMax })
  const control = fc.oneof(
    fc.record({ type: fc.constant('shared' as const), rooms: fc.integer({ min: 1 }) }),
    fc.record({ type: fc.constant('close' as const), code: fc.nat(4_999), reason: id }),
  )

  it('reads what was written', async () => {
    await fc.assert(
      fc.property(stream, control, fc.uint8Array(), (stream, message, bytes) => {
        const text = writeStreamFrame(stream, writeControl(message)) as string
        const prefix = readStreamPrefix(text)
        expect([prefix.stream, readControl(text.slice(prefix.bodyAt))]).toEqual([stream, { ...message }])
        const frame = writeStreamFrame(stream, bytes) as Uint8Array
        const { stream: read, bodyAt } = readStreamPrefix(frame)
        expect([read, frame.subarray(bodyAt)]).toEqual([stream, bytes])
      }),
      runs,
    )
  })

  it('finds a valid stream and a body within any damaged frame', async () => {
    const frames = fc
      .tuple(stream, fc.oneof(control.map(writeControl), fc.uint8Array({ minLength: 1 })))
      .map(([stream, body]) => Buffer.from(writeStreamFrame(stream, body)))
    await fc.assert(
      fc.property(damaged(frames), (bytes) => {
        for (const frame of [bytes, textOf(bytes)]) {
          const { stream, bodyAt } = readStreamPrefix(frame)
          expect(Number.isInteger(stream) && stream >= 0 && stream <= streamMax).toBe(true)
          expect(bodyAt).toBeLessThanOrEqual(frame.length)
          if (typeof frame === 'string') expect(weight(readControl(frame.slice(bodyAt)))).toBeLessThan(200)
        }
      }),
      runs,
    )
  })

  it('reads no further than nine digits, and parses no deep or long control message', () => {
    expect(readStreamPrefix('9'.repeat(frameBytesMax))).toEqual({ stream: streamMax, bodyAt: 9 })
    const nested = '['.repeat(frameBytesMax / 4) + ']'.repeat(frameBytesMax / 4)
    expect(readControl(`{"type":"close","code":1000,"reason":"","more":${nested}}`)).toBeNull()
  })
})

describe('STUN', () => {
  const attribute = fc.tuple(fc.nat(0xffff), fc.uint8Array({ maxLength: 12 }))
  function requestOf(attributes: readonly (readonly [type: number, value: Uint8Array])[]): Buffer {
    const body = Buffer.concat(
      attributes.map(([type, value]) =>
        Buffer.concat([Buffer.of(type >> 8, type, 0, value.length), value], 4 + Math.ceil(value.length / 4) * 4),
      ),
    )
    return Buffer.concat([
      Buffer.of(0, 1, body.length >> 8, body.length),
      Buffer.from('2112a442', 'hex'),
      Buffer.alloc(12, 7),
      body,
    ])
  }
  const request = fc.array(attribute, { maxLength: 6 }).map(requestOf)
  const from = fc.record({ address: fc.oneof(fc.ipV4(), fc.ipV6()), port: fc.nat(0xffff) })
  const answer = (bytes: Uint8Array, sender = { address: '::1', port: 1 }): Buffer | null =>
    answerBinding(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), sender)

  it('answers each whole request, and no cut one', async () => {
    await fc.assert(
      fc.property(request, from, (bytes, sender) => answer(bytes, sender) !== null),
      runs,
    )
    await fc.assert(
      fc.property(cut(request), (bytes) => answer(bytes) === null),
      runs,
    )
  })

  it('drops a changed request, or answers it with at most 24 bytes more', async () => {
    const check = (bytes: Uint8Array, sender: { address: string; port: number }): void => {
      const response = answer(bytes, sender)
      if (response === null) return
      expect(response.length).toBeLessThanOrEqual(bytes.length + 24)
      expect([response.readUInt16BE(2), ...response.subarray(4, 20)]).toEqual([
        response.length - 20,
        ...bytes.subarray(4, 20),
      ])
    }
    await fc.assert(fc.property(changed(request), from, check), runs)
  })

  it('drops the largest datagram sooner than it answers a request', () => {
    const of = (count: number): Buffer => requestOf(Array(count).fill([0x7000, new Uint8Array()]))
    expect(costRatio(answer, of(16_000), of(300), 100)).toBeLessThan(1)
  })
})

describe('tokens', () => {
  const key = 'k'.repeat(32)
  const authorize = requireToken(key)
  const allows = (token: string): unknown => authorize({ url: '/', headers: {}, token }, 'room')
  const token = createToken({ key, room: 'room', ttl: 86_400_000 })

  it('refuses each changed or cut token', async () => {
    expect(allows(token)).toBe(true)
    const letter = fc.constantFrom(...'AQgw09-_.=+/ \n')
    const retyped = fc
      .tuple(fc.nat(token.length), letter)
      .map(([at, typed]) => token.slice(0, at) + typed + token.slice(at + 1))
    const texts = fc.oneof(damaged(fc.constant(Buffer.from(token))).map(textOf), retyped)
    await fc.assert(
      fc.property(texts, (text) => allows(text) === (text === token)),
      { numRuns: 5_000 },
    )
  })

  it.each(['a', '.', 'a.'])('refuses a long run of "%s" at about the cost of a signature', (unit) => {
    const longest = token.padStart(tokenLengthMax, 'a')
    for (const length of [tokenLengthMax, 1_000 * tokenLengthMax]) {
      expect(allows(''.padEnd(length, unit))).toBe(false)
      expect(costRatio(allows, ''.padEnd(length, unit), longest, 200)).toBeLessThan(50)
    }
  })
})

describe('messages', () => {
  const peer = fc.record({ peerId: id, browserId: id })
  const ice = { stunPort: 3478, servers: [{ urls: ['turn:127.0.0.1'], username: 'u', credential: 'c' }] }
  const ofClient = fc.oneof(
    fc
      .tuple(id, id, fc.nat())
      .map(([room, peerId, incarnation]) => enterMessage(room, peerId, { incarnation, token: 'a.b.c' })),
    id.map((roomId): ClientMessage => ({ type: 'register', roomId, existing: true })),
    id.map((to): ClientMessage => ({ type: 'signal', to, data: to })),
  )
  const ofServer = fc.oneof(
    fc
      .array(peer, { maxLength: 3 })
      .map((peers): ServerMessage => ({ type: 'entered', serverId: 's', roomId: null, peers, ice })),
    fc.nat(60_000).map((ms): ServerMessage => ({ type: 'wait', ms })),
    id.map((from): ServerMessage => ({ type: 'signal', from, data: from })),
    id.map((code): ServerMessage => ({ type: 'error', code, message: code, max: 1 })),
  )

  describe.each([
    ['a client', ofClient as fc.Arbitrary<object>, parseClientMessage],
    ['a server', ofServer, parseServerMessage],
  ])('of %s', (_name, messages, parse) => {
    const frames = messages.map((message) => Buffer.from(JSON.stringify(message)))

    it('are read whole, and refused when cut', async () => {
      await fc.assert(
        fc.property(messages, (message) => void expect(parse(JSON.stringify(message))).toEqual({ ok: true, message })),
      )
      await fc.assert(
        fc.property(cut(frames), (bytes) => !parse(textOf(bytes)).ok),
        runs,
      )
    })

    it('are refused with a short reason when changed, or give no more than their text holds', async () => {
      const retyped = fc.tuple(messages, fc.nat(), fc.jsonValue()).map(([message, at, value]) => {
        const keys = Object.keys(message)
        return JSON.stringify({ ...message, [keys[at % keys.length] ?? '']: value })
      })
      const check = (text: string): void => {
        const parsed = parse(text)
        if (parsed.ok) expect(weight(parsed.message)).toBeLessThanOrEqual(text.length)
        else {
          expect(['malformed', 'version', 'too-large']).toContain(parsed.code)
          expect(parsed.reason.length).toBeLessThan(messageLengthMax)
        }
      }
      await fc.assert(fc.property(fc.oneof(changed(frames).map(textOf), retyped), check), runs)
    })

    it.each([
      ['', '[', ''],
      ['', '{"type":', ''],
      ['{"type":"entered","serverId":"s","peers":[', '{},', '{}]}'],
      ['{"type":"signal","to":"a","from":"a","data":"', 'ü', '"}'],
    ])('cost in proportion to their length: %s%s', (head, unit, tail) => {
      const of = (length: number): string => head + unit.repeat(length / unit.length) + tail
      expect(parse(of(frameBytesMax)).ok).toBe(false)
      // 16 times the length: a quadratic parser would take 256 times as long.
      const [long, short] = [of(frameBytesMax), of(frameBytesMax / 16)]
      const sixteenShort = shortestTime(() => Array.from({ length: 16 }, () => parse(short)))
      const best = Math.min(...[1, 2, 3, 4].map(() => shortestTime(() => parse(long))))
      expect(best / sixteenShort).toBeLessThan(10)
    })
  })
})

describe('packets', () => {
  const lane = fc.constantFrom('control' as const, 'bulk' as const, 'goodbye' as const)
  const packets = fc.record({ peerId: id, lane, body: fc.uint8Array({ minLength: 1, maxLength: 40 }) })

  it('are read as they were written', async () => {
    const withMark = packets.map((packet) => ({ ...packet, peerId: `\uFEFF${packet.peerId}` }))
    await fc.assert(
      fc.property(
        fc.oneof(packets, withMark),
        (packet) => void expect(readPacket(writePacket(packet))).toEqual(packet),
      ),
      runs,
    )
  })

  it('are null when damaged, or say exactly what the frame says, without a copy of the body', async () => {
    const check = (frame: Uint8Array): void => {
      const packet = readPacket(frame)
      if (packet === null) return
      expect(packet.body.buffer).toBe(frame.buffer)
      expect(writePacket(packet)).toEqual(frame)
    }
    await fc.assert(fc.property(damaged(packets.map(writePacket)), check), runs)
  })
})

it('a damaged entry of X-Forwarded-For is null, an IPv4 address or a /64', async () => {
  const entries = fc.oneof(
    fc.ipV4(),
    fc.ipV6(),
    fc.ipV6().map((address) => `[${address}%eth0]:443`),
  )
  await fc.assert(
    fc.property(entries, (entry) => addressKey(entry) !== null),
    runs,
  )
  const check = (bytes: Uint8Array): boolean =>
    /^(null|[\d.]{7,15}|([\da-f]{1,4}:){4}:\/64)$/.test(String(addressKey(textOf(bytes))))
  await fc.assert(fc.property(damaged(entries.map((entry) => Buffer.from(entry))), check), runs)
})

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import type { Configuration } from '../../raft/entry.js'
import type { Message } from '../../raft/message.js'
import { noop as noopAt } from '../../raft/test-cluster.js'
import { type ByteWriter, writeByte, written } from '../../shared/bytes.js'
import { decodeFrame, emptyHeadCache, encodeFrame, type Frame, type Item, protocolVersion } from './frame.js'
import { greetingVersion, type HelloItem } from './greeting.js'

const noop = (index: number) => noopAt(1, index)
const incarnation = { counter: 3, nonce: 'nonce' }
const configuration: Configuration = {
  voters: ['ann', 'bob'],
  outgoing: ['ann'],
  learners: ['cid'],
  learnersNext: [],
  incarnations: { ann: incarnation },
}
const items: readonly Item[] = [
  {
    type: 'raft',
    group: 0,
    message: {
      type: 'append',
      from: 'ann',
      to: 'bob',
      term: 4,
      previous: { term: 3, index: 7 },
      entries: [
        { term: 4, index: 8, time: 12.5, type: 'noop' },
        { term: 4, index: 9, time: 13, type: 'command', data: Uint8Array.of(1, 2, 3) },
        { term: 4, index: 10, time: 13, type: 'configuration', configuration },
      ],
      commitIndex: 7,
    },
  },
  {
    type: 'raft',
    group: 0,
    message: {
      type: 'appendReply',
      from: 'ann',
      to: 'bob',
      term: 4,
      rejected: true,
      index: 7,
      hint: { term: 2, index: 5 },
    },
  },
  { type: 'submit', instructions: [Uint8Array.of(), Uint8Array.of(9)] },
  { type: 'alive', session: 5, monotonic: 1234.5, wall: 1.7e12 },
  { type: 'echo', session: 5, monotonic: -1.5, wall: 0, clusterTime: 99, commitIndex: 12 },
  { type: 'admit', learnerOnly: true },
  { type: 'goodbye', session: 5, lastNumber: 17, vote: null },
  { type: 'goodbye', session: 5, lastNumber: 17, vote: null, heir: 'bob' },
  { type: 'departed', peerId: 'bob', incarnation, proof: 'death', lastNumber: Number.MAX_SAFE_INTEGER },
  { type: 'ping', time: 1.25 },
  { type: 'pong', time: 1.25 },
  { type: 'yield', vote: 8 },
  {
    type: 'condition',
    ...{ visible: false, phone: true, frozen: false, learnerOnly: true },
    ...{ stayed: 5.5, fitFor: 0, rtt: 12.5 },
  },
  {
    type: 'condition',
    ...{ visible: true, phone: false, frozen: true, learnerOnly: false },
    ...{ stayed: 0, fitFor: 0, rtt: null },
  },
  { type: 'wake' },
]
const frame: Frame = {
  version: protocolVersion,
  lineage: { roomId: 'room', epoch: 0, forkId: '' },
  from: 'ann',
  fromIncarnation: incarnation,
  to: 'bob',
  toIncarnation: { counter: 1, nonce: '' },
  items,
}

it('decodes a frame to what was encoded', () => {
  expect(decodeFrame(encodeFrame(frame))).toEqual({ ok: true, frame })
})

it('uses the cached head of a link for frames with that head only', () => {
  const [sent, received] = [emptyHeadCache(), emptyHeadCache()]
  const moved: Frame = { ...frame, fromIncarnation: { counter: 4, nonce: 'nonce' } }
  const whole = encodeFrame(frame, sent)
  for (const one of [frame, frame, moved, { ...moved, items: [] }, frame]) {
    expect(decodeFrame(encodeFrame(one, sent), received)).toEqual({ ok: true, frame: one })
    expect(encodeFrame(one, sent), 'the same bytes with and without a cached head').toEqual(encodeFrame(one))
  }
  expect(decodeFrame(whole.subarray(0, 20), received)).toEqual({ ok: false, reason: 'malformed' })
  expect(decodeFrame(whole, received)).toEqual({ ok: true, frame })
})

it('a frame is not changed by those that are encoded after it', () => {
  const frames = Array.from({ length: 300 }, (_, i): Frame => {
    const instructions = [new Uint8Array((i * i) % 12_000).fill(i)]
    return { ...frame, items: [{ type: 'submit', instructions }] }
  })
  const bytes = frames.map((one) => encodeFrame(one))
  bytes.forEach((one, i) => {
    const decoded = decodeFrame(one)
    const item = decoded.ok ? decoded.frame.items[0] : undefined
    const [instruction] = item?.type === 'submit' ? item.instructions : []
    expect(Buffer.compare(instruction ?? new Uint8Array(1), new Uint8Array((i * i) % 12_000).fill(i))).toBe(0)
  })
})

it('refuses to encode a number that no peer can decode, and then encodes the next frame', () => {
  for (const session of [-1, 1.5, Number.NaN, 2 ** 53]) {
    expect(() => encodeFrame({ ...frame, items: [{ type: 'alive', session, monotonic: 0, wall: 0 }] })).toThrow(
      RangeError,
    )
    expect(decodeFrame(encodeFrame(frame))).toEqual({ ok: true, frame })
  }
})

it('does not cache a head that cannot be encoded, so no frame is sent with the old head', () => {
  const sent = emptyHeadCache()
  encodeFrame(frame, sent)
  const impossible: Frame = { ...frame, fromIncarnation: { counter: -1, nonce: 'nonce' } }
  expect(() => encodeFrame(impossible, sent)).toThrow(RangeError)
  expect(() => encodeFrame(impossible, sent)).toThrow(RangeError)
  expect(decodeFrame(encodeFrame(frame, sent))).toEqual({ ok: true, frame })
})

it('a decoded frame does not depend on the bytes that it was read from', () => {
  const data = encodeFrame(frame).slice()
  const known = emptyHeadCache()
  const decoded = decodeFrame(data, known)
  data.fill(255)
  expect(decoded).toEqual({ ok: true, frame })
  expect(decodeFrame(encodeFrame(frame), known), 'nor does the cached head').toEqual({ ok: true, frame })
})

it('caches the head of a malformed frame correctly', () => {
  const known = emptyHeadCache()
  const other: Frame = { ...frame, fromIncarnation: { counter: 9, nonce: 'another' }, items: [] }
  const spoilt = encodeFrame(other).slice()
  spoilt[spoilt.length - 1] = 7
  expect(decodeFrame(spoilt, known), 'it announces items that are not there').toEqual({
    ok: false,
    reason: 'malformed',
  })
  for (const one of [frame, other, frame]) {
    expect(decodeFrame(encodeFrame(one), known)).toEqual({ ok: true, frame: one })
  }
})

it('decodes a frame inside a larger buffer, and reads nothing outside of it', () => {
  const inner = encodeFrame(frame)
  for (let begin = 0; begin < 20; begin += isThorough ? 1 : 7) {
    const outer = new Uint8Array(inner.length + 40).fill(1)
    outer.set(inner, begin)
    expect(decodeFrame(outer.subarray(begin, begin + inner.length))).toEqual({ ok: true, frame })
    for (let cut = 0; cut < inner.length; cut++) {
      expect(decodeFrame(outer.subarray(begin, begin + cut))).toEqual({ ok: false, reason: 'malformed' })
    }
  }
})

it('decodes a frame without a room and without a life of the receiver', () => {
  const first = { ...frame, lineage: null, toIncarnation: null, items: [] }
  expect(decodeFrame(encodeFrame(first))).toEqual({ ok: true, frame: first })
})

const hello: HelloItem = {
  ...{
    type: 'hello',
    speaks: { oldest: 3, newest: 4 },
    browserId: 'browser',
    founded: true,
    joined: true,
    resident: false,
  },
  ...{ canApply: 2, roomVersion: 1 },
}
function greeting(change: Partial<HelloItem> = {}): Frame {
  return { ...frame, version: greetingVersion, items: [{ ...hello, ...change }] }
}

describe('[F1] a greeting', () => {
  it('decodes to what was encoded, with and without a cached head', () => {
    const [sent, received] = [emptyHeadCache(), emptyHeadCache()]
    for (const one of [greeting(), frame, greeting({ founded: false }), frame]) {
      expect(decodeFrame(encodeFrame(one, sent), received)).toEqual({ ok: true, frame: one })
    }
  })

  it('has a layout that is the same in all versions', () => {
    const lone = { ...greeting(), lineage: null, from: 'a', fromIncarnation: { counter: 1, nonce: '' }, to: 'b' }
    const bytes = encodeFrame({ ...lone, toIncarnation: null, items: [{ ...hello, browserId: 'c' }] })
    expect([...bytes]).toEqual([0, 3, 4, 8, 0, 1, 97, 1, 0, 1, 98, 0, 1, 99, 1, 1, 0, 2, 1])
  })

  it('may have additional fields from a later version, which are skipped', () => {
    for (const knownLife of [null, { counter: 4, nonce: 'n' }]) {
      const whole = { ...greeting(), items: [{ ...hello, knownLife, standing: [1, 2, 3, 400, 2 ** 40, 0] as const }] }
      expect(decodeFrame(Uint8Array.from([...encodeFrame(whole), 1, 2, 3]))).toEqual({ ok: true, frame: whole })
    }
  })

  it('has exactly one item, a hello, and no other frame has a hello', () => {
    expect(() => encodeFrame({ ...greeting(), items: [hello, hello] })).toThrow(RangeError)
    expect(() => encodeFrame({ ...greeting(), items: frame.items })).toThrow(RangeError)
    expect(() => encodeFrame({ ...frame, items: [hello] })).toThrow(RangeError)
  })
})

describe('[F1] a frame of another version', () => {
  it.each([1, 2, 99])('is reported with its version, and not as malformed: %i', (version) => {
    expect(() => encodeFrame({ ...frame, version })).toThrow(RangeError)
    expect(decodeFrame(Uint8Array.of(version, 0xff, 0xff))).toEqual({ ok: false, reason: 'version', version })
  })
})

const withItem = (...items: readonly Item[]): Frame => ({ ...frame, items })
const withMessage = (message: MessageBody): Frame =>
  withItem({ type: 'raft', group: 0, message: { from: 'ann', to: 'bob', term: 1, ...message } as Message })
type MessageBody = { readonly type: Message['type'] } & Record<string, unknown>
const heartbeat = { type: 'heartbeat', commitIndex: 0, round: 1, electionTicks: 150 } as const
const append = { type: 'append', previous: { term: 1, index: 1 }, commitIndex: 0, entries: [] } as const
const chunk = {
  type: 'snapshot',
  meta: { term: 1, index: 1, time: 0, configuration },
  ...{ size: 3, checksum: 2 ** 32 - 1 },
  ...{ offset: 0, data: new Uint8Array(3) },
} as const
const configured = (change: Partial<Configuration>) => ({
  ...append,
  entries: [{ term: 1, index: 2, time: 0, type: 'configuration', configuration: { ...configuration, ...change } }],
})

it('decodes the snapshot chunk that later tests damage', () => {
  expect(decodeFrame(encodeFrame(withMessage(chunk)))).toMatchObject({ ok: true })
})

describe('reports as malformed', () => {
  it.each<[string, Frame]>([
    ['a lineage without an id', { ...frame, lineage: { roomId: '', epoch: 0, forkId: '' } }],
    ['a lineage too long', { ...frame, lineage: { roomId: 'r'.repeat(65), epoch: 0, forkId: '' } }],
    ['a fork too long', { ...frame, lineage: { roomId: 'r', epoch: 0, forkId: 'f'.repeat(65) } }],
    ['an empty sender', { ...frame, from: '' }],
    ['a sender with a control character', { ...frame, from: 'ann\0' }],
    ['a sender too long', { ...frame, from: 'a'.repeat(65) }],
    ['a sender with an umlaut', { ...frame, from: '\u00fc' }],
    ['a sender whose name is a property of every object', { ...frame, from: 'constructor' }],
    ['a nonce too long', { ...frame, fromIncarnation: { counter: 1, nonce: 'n'.repeat(65) } }],
    ['too many items', withItem(...Array<Item>(4097).fill({ type: 'admit', learnerOnly: true }))],
    ['a greeting with a browser id that is too long', greeting({ browserId: 'b'.repeat(65) })],
    ['a greeting with version 0', greeting({ speaks: { oldest: 0, newest: 3 } })],
    ['a greeting with a reversed range of versions', greeting({ speaks: { oldest: 4, newest: 3 } })],
    ['a ping whose time is not a number', withItem({ type: 'ping', time: Number.NaN })],
    ['a ping whose time is infinite', withItem({ type: 'ping', time: Number.POSITIVE_INFINITY })],
    ['too many instructions', withItem({ type: 'submit', instructions: Array(1025).fill(Uint8Array.of()) })],
    [
      'a departure without a peer id',
      withItem({ type: 'departed', peerId: '', incarnation, proof: 'death', lastNumber: 0 }),
    ],
    ['an election time-out of 0', withMessage({ ...heartbeat, electionTicks: 0 })],
    ['an election time-out above the limit', withMessage({ ...heartbeat, electionTicks: 600_001 })],
    ['an heir that is not a peer id', withMessage({ ...heartbeat, heir: 'n\u00f6' })],
    [
      'entries with an index above 2^53 - 1',
      withMessage({ ...append, previous: { term: 1, index: 2 ** 53 - 1 }, entries: [noop(2)] }),
    ],
    ['too many entries', withMessage({ ...append, entries: Array.from({ length: 16_385 }, (_, i) => noop(i + 2)) })],
    ['an entry whose time is not a number', withMessage({ ...append, entries: [{ ...noop(2), time: Number.NaN }] })],
    ['a chunk that ends after its snapshot', withMessage({ ...chunk, size: 2 })],
    ['a checksum of 33 bits', withMessage({ ...chunk, checksum: 2 ** 32 })],
    ['a voter that is not a peer id', withMessage(configured({ voters: ['n\u00f6'] }))],
    ['voters that are not a list', withMessage(configured({ voters: 'ann' as never }))],
    ['a configuration with an unknown field', withMessage(configured({ more: 1 } as never))],
    ['a configuration without voters', withMessage(configured({ voters: [], outgoing: [] }))],
    ['a voter that is listed twice', withMessage(configured({ voters: ['ann', 'ann'] }))],
    ['voters that are not sorted', withMessage(configured({ voters: ['bob', 'ann'] }))],
    ['a voter that is also a learner', withMessage(configured({ learners: ['ann'] }))],
    ['a future learner that remains a voter', withMessage(configured({ learnersNext: ['ann'] }))],
    ['a future learner that is not an outgoing voter', withMessage(configured({ learnersNext: ['dan'] }))],
    [
      'a thousand voters',
      withMessage(configured({ voters: Array.from({ length: 1_000 }, (_, i) => `v${1_000 + i}`) })),
    ],
    ['too many learners', withMessage(configured({ learners: Array.from({ length: 257 }, (_, i) => `l${i}`) }))],
  ])('%s', (_title, frame) => {
    expect(decodeFrame(encodeFrame(frame))).toEqual({ ok: false, reason: 'malformed' })
  })

  const head = (writer: ByteWriter) => {
    for (const byte of [0, 1, 97, 1, 0, 1, 98, 0]) writeByte(writer, byte)
  }
  const headBytes = written(head).slice()
  const [raft, group, term] = [0, 0, 1]
  it.each<[string, readonly number[]]>([
    ['an unknown item type', [200]],
    ['a flag that is neither 0 nor 1', [5, 2]],
    ['an unknown message type', [raft, group, 200, term]],
    ['an unknown entry type', [raft, group, 4, term, 1, 1, 0, 1, 3]],
    ['an entry with unknown flags', [raft, group, 4, term, 1, 1, 0, 1, 16]],
    ['a length beyond the end of the frame', [raft, group, 4, term, 1, 1, 0, 1, 0, 100]],
    ['a number above 2^53 - 1', [raft, group, 12, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f, 0]],
    ['a number without an end', [raft, group, 12, ...Array<number>(30).fill(0x80), 0]],
    ['an empty configuration', [raft, group, 4, term, 1, 1, 0, 1, 1, 0]],
  ])('%s', (_title, item) => {
    const fine = [protocolVersion, headBytes.length, ...headBytes, 1, 5, 1]
    expect(decodeFrame(Uint8Array.from(fine)), 'the same frame with a valid item').toMatchObject({ ok: true })
    const bytes = Uint8Array.from([...fine.slice(0, -2), ...item])
    expect(decodeFrame(bytes)).toEqual({ ok: false, reason: 'malformed' })
  })

  it.each<[string, readonly number[]]>([
    ['no bytes', []],
    ['a version without the rest', [protocolVersion]],
    ['a head with additional bytes', [protocolVersion, headBytes.length + 1, ...headBytes, 0, 0]],
    ['a head that is longer than the frame', [protocolVersion, 100, ...headBytes, 0]],
    [
      'a name that is not UTF-8',
      [protocolVersion, headBytes.length, ...headBytes.map((byte) => (byte === 97 ? 0xff : byte)), 0],
    ],
  ])('%s', (_title, bytes) => {
    expect(decodeFrame(Uint8Array.from(bytes))).toEqual({ ok: false, reason: 'malformed' })
  })

  it('bytes after the frame', () => {
    const bytes = encodeFrame(frame)
    expect(decodeFrame(new Uint8Array([...bytes, 0]))).toEqual({ ok: false, reason: 'malformed' })
  })

  it('a frame that is cut at any byte', () => {
    const bytes = encodeFrame(frame)
    for (let length = 0; length < bytes.length; length += 1) {
      expect(decodeFrame(bytes.slice(0, length)).ok).toBe(false)
    }
  })

  it('a record with the key `__proto__` does not change a prototype', () => {
    const incarnations = JSON.parse('{"__proto__":{"counter":1,"nonce":"n"}}')
    const bytes = encodeFrame(withMessage(configured({ incarnations })))
    expect(() => decodeFrame(bytes)).not.toThrow()
    expect(({} as { counter?: number }).counter).toBeUndefined()
  })

  it('more entries in all items together than the limit', () => {
    const many = withMessage({ ...append, entries: Array.from({ length: 16_384 }, (_, i) => noop(i + 2)) })
    const [item] = many.items
    if (!item) throw new Error('no item')
    expect(decodeFrame(encodeFrame({ ...frame, items: Array<Item>(16).fill(item) })).ok).toBe(true)
    expect(decodeFrame(encodeFrame({ ...frame, items: Array<Item>(17).fill(item) })).ok).toBe(false)
  })

  it('more instructions in all items together than the limit, though empty ones take one byte each', () => {
    const submit: Item = { type: 'submit', instructions: Array<Uint8Array>(1024).fill(new Uint8Array()) }
    expect(decodeFrame(encodeFrame({ ...frame, items: Array<Item>(256).fill(submit) })).ok).toBe(true)
    expect(decodeFrame(encodeFrame({ ...frame, items: Array<Item>(257).fill(submit) })).ok).toBe(false)
  })
})

describe('decoding never throws', () => {
  it('on random bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 400 }), (bytes) => {
        expect(['malformed', 'version', undefined]).toContain((decodeFrame(bytes) as { reason?: string }).reason)
      }),
      { numRuns: 1000 },
    )
  })

  it('on a frame with changed bytes: the result is malformed or can be encoded again', async () => {
    const bytes = encodeFrame(frame)
    const change = fc.array(fc.tuple(fc.nat(bytes.length - 1), fc.nat(255)), { minLength: 1, maxLength: 4 })
    await fc.assert(
      fc.property(change, (changes) => {
        const changed = bytes.slice()
        for (const [at, byte] of changes) changed[at] = byte
        const decoded = decodeFrame(changed)
        if (decoded.ok) expect(decodeFrame(encodeFrame(decoded.frame))).toEqual(decoded)
      }),
      { numRuns: 1000 },
    )
  })
})

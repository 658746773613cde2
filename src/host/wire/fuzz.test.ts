/**
 * Property tests of the encoding: any frame that a host may send, and damaged or invented bytes.
 */
import * as fc from 'fast-check'
import * as v from 'valibot'
import { describe, expect, it } from 'vitest'
import { arrayHead, changed, repeated, shortestTime, weight } from '../../../test/damage.js'
import type { Configuration, Entry } from '../../raft/entry.js'
import type { Message } from '../../raft/message.js'
import { Cluster } from '../../raft/test-cluster.js'
import { writeBytes, written } from '../../shared/bytes.js'
import { decode, encode } from '../../shared/codec.js'
import { decodeFrame, emptyHeadCache, encodeFrame, type Frame, protocolVersion } from './frame.js'
import { frame } from './test-frames.js'

/** An equal value whose object keys are in reverse order. */
function reordered<T>(value: T): T {
  if (Array.isArray(value)) return value.map(reordered) as T
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value
  const entries = Object.entries(value).reverse()
  return Object.fromEntries(entries.map(([key, item]) => [key, reordered(item)])) as T
}

describe('any frame that a host may send', () => {
  it('decodes to what was encoded, and equal frames have equal bytes', async () => {
    const [sent, received] = [emptyHeadCache(), emptyHeadCache()]
    await fc.assert(
      fc.property(frame, (frame) => {
        const bytes = encodeFrame(frame)
        const decoded = decodeFrame(bytes)
        expect(decoded).toEqual({ ok: true, frame })
        if (!decoded.ok) return
        expect(Buffer.compare(encodeFrame(decoded.frame), bytes)).toBe(0)
        expect(Buffer.compare(encodeFrame(reordered(frame)), bytes)).toBe(0)
        expect(decodeFrame(encodeFrame(frame, sent), received)).toEqual(decoded)
      }),
      { numRuns: 200 },
    )
  })

  it('decodes all messages of a running Raft cluster', () => {
    const cluster = new Cluster({ voters: ['a', 'b', 'c'], learners: ['d'], newcomers: ['e'] })
    const said = new Set<string>()
    cluster.filter = (message) => {
      const incarnation = { counter: 1, nonce: 'n' }
      const frame: Frame = {
        ...{ version: protocolVersion, lineage: null, from: message.from, fromIncarnation: incarnation },
        ...{ to: message.to, toIncarnation: null, items: [{ type: 'raft', group: 0, message }] },
      }
      expect(decodeFrame(encodeFrame(frame))).toEqual({ ok: true, frame })
      said.add(message.type)
      return true
    }
    const { raft } = cluster.elect()
    for (let i = 0; i < 20; i++) raft.propose(i, [new Uint8Array(i)])
    cluster.run(100)
    for (const node of cluster.nodes.values()) node.raft.read(1)
    for (const node of cluster.nodes.values()) node.compact(2)
    raft.proposeConfiguration(30, { ...raft.configuration, learners: ['d', 'e'] })
    cluster.run(150)
    raft.transferLeadership(raft.configuration.voters.find((peerId) => peerId !== raft.leader) ?? '')
    cluster.run(300)
    expect([...said]).toEqual(expect.arrayContaining(['append', 'snapshot', 'timeoutNow', 'readIndex', 'vote']))
  })

  it('is refused when a peer id is the name of a property that every object has', () => {
    const named = {
      ...emptyNamed,
      incarnations: { constructor: { counter: 1, nonce: '' } },
    } as unknown as Configuration
    const sent = frameOf({ term: 1, index: 1, time: 0, type: 'configuration', configuration: named })
    expect(decodeFrame(encodeFrame(sent))).toEqual({ ok: false, reason: 'malformed' })
  })
})

const emptyNamed = { voters: ['constructor'], outgoing: [], learners: [], learnersNext: [] }
function frameOf(entry: Entry): Frame {
  const { term } = entry
  const previous = { term, index: entry.index - 1 }
  const message: Message = { type: 'append', from: 'a', to: 'b', term, previous, entries: [entry], commitIndex: 0 }
  return {
    ...{ version: protocolVersion, lineage: null, from: 'a', fromIncarnation: { counter: 1, nonce: '' }, to: 'b' },
    ...{ toIncarnation: null, items: [{ type: 'raft', group: 0, message }] },
  }
}

/** Decodes the bytes, and checks that the result is not much larger than they are. */
function take(bytes: Uint8Array): ReturnType<typeof decodeFrame> {
  const decoded = decodeFrame(bytes)
  if (decoded.ok) {
    expect(weight(decoded.frame)).toBeLessThan(32 * bytes.length + 400)
    expect(decodeFrame(encodeFrame(decoded.frame))).toEqual(decoded)
  }
  try {
    expect(weight(decode(bytes))).toBeLessThanOrEqual(2 * bytes.length + 2)
  } catch (error) {
    if (error instanceof Error && error.name === 'AssertionError') throw error
  }
  return decoded
}

/** A frame with one configuration entry, whose CBOR is replaced by these bytes. */
function aroundConfiguration(bytes: Uint8Array): Uint8Array {
  const frame: Frame = {
    ...{ version: protocolVersion, lineage: null, from: 'a', fromIncarnation: { counter: 1, nonce: '' } },
    ...{ to: 'b', toIncarnation: null, items: [{ type: 'submit', instructions: [bytes] }] },
  }
  // The bytes of an instruction and of a configuration are encoded in the same way. So it is enough
  // to replace what is before them with the beginning of an append of one entry.
  const whole = encodeFrame(frame)
  const tail = written((writer) => writeBytes(writer, bytes))
  const submit = [2, 1]
  const append = [0, 0, 4, 1, 1, 1, 0, 1, 1]
  const headLength = whole.length - tail.length - submit.length
  return Uint8Array.from([...whole.subarray(0, headLength), ...append, ...tail])
}

/** The first bytes of a CBOR item: its type and the length that it announces. */
const head = fc
  .tuple(fc.nat(7), fc.constantFrom(24, 25, 26, 27), fc.uint8Array({ minLength: 8, maxLength: 8 }))
  .map(([major, minor, length]) => [(major << 5) | minor, ...length.slice(0, 2 ** (minor - 24))])

it('puts given bytes in the place of a configuration, which the tests below rely on', () => {
  const configuration = { voters: ['a'], outgoing: [], learners: [], learnersNext: [], incarnations: {} }
  const decoded = decodeFrame(aroundConfiguration(encode(configuration)))
  const entry = { type: 'configuration', term: 1, index: 2, time: 0, configuration }
  expect(decoded).toMatchObject({ ok: true, frame: { items: [{ message: { type: 'append', entries: [entry] } }] } })
})

describe('damaged and invented bytes', () => {
  it('a frame that was cut, or has changed bits', async () => {
    const flips = fc.array(fc.tuple(fc.nat(), fc.nat(7)), { minLength: 1, maxLength: 6 })
    await fc.assert(
      fc.property(frame, flips, fc.nat(), (frame, flips, cut) => {
        const bytes = encodeFrame(frame)
        expect(take(bytes.subarray(0, cut % bytes.length)).ok).toBe(false)
        for (const [at, bit] of flips) bytes[at % bytes.length] = (bytes[at % bytes.length] ?? 0) ^ (1 << bit)
        take(bytes)
      }),
      { numRuns: 200 },
    )
  })

  it('a frame in which bytes were removed or added, or that announces huge lengths', async () => {
    const valid = frame.map((frame) => encodeFrame(frame))
    await fc.assert(
      fc.property(changed(valid), (bytes) => void take(bytes)),
      { numRuns: 300 },
    )
  })

  it('a configuration of empty items costs about as much as one of a single item of that size', () => {
    const size = 2 ** 18
    const [flood, single] = [repeated(arrayHead(size), [0x40], size), encode(new Uint8Array(size))]
    const timeOf = (frame: Uint8Array) => shortestTime(() => decodeFrame(frame))
    expect(timeOf(aroundConfiguration(flood)) / timeOf(aroundConfiguration(single))).toBeLessThan(50)
  })

  it('nested CBOR items that announce any length', async () => {
    const parts = fc.array(fc.oneof({ weight: 3, arbitrary: head }, fc.array(fc.nat(255), { maxLength: 6 })))
    await fc.assert(
      fc.property(parts, fc.nat(40), fc.constantFrom(0x81, 0xa1, 0xc1, 0x82, 0xd8), (parts, depth, open) => {
        const bytes = Uint8Array.from([...Array<number>(depth).fill(open), ...parts.flat()])
        take(bytes)
        take(aroundConfiguration(bytes))
      }),
      { numRuns: 1000 },
    )
  })

  it.each([
    ['arrays', [0x81]],
    ['maps', [0xa1, 0x61, 0x61]],
    ['raw strings', [0xd9, 0xa0, 0x28]],
    ['arrays without a length', [0x9f]],
  ])('refuses %s that are nested too deeply for the stack', (_what, open) => {
    const bytes = Uint8Array.from({ length: 300_000 }, (_, i) => open[i % open.length] ?? 0)
    expect(decodeFrame(aroundConfiguration(bytes))).toEqual({ ok: false, reason: 'malformed' })
  })

  it('validation stops at the first problem', () => {
    let problems = 0
    // Valibot calls this for each problem that it finds.
    v.setGlobalMessage(() => {
      problems += 1
      return 'fault'
    })
    try {
      const voters = Array.from({ length: 200 }, () => [])
      const bytes = aroundConfiguration(encode({ ...emptyNamed, incarnations: {}, voters }))
      expect(decodeFrame(bytes)).toEqual({ ok: false, reason: 'malformed' })
    } finally {
      v.deleteGlobalMessage()
    }
    expect(problems).toBeGreaterThan(0)
    expect(problems).toBeLessThan(10)
  })
})

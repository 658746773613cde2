import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import type { Direct } from './direct.js'
import { Link } from './link.js'
import type { GuestPlatform } from './platform.js'

type Side = 'guest' | 'member'
const sides = ['guest', 'member'] as const
const otherOf = { guest: 'member', member: 'guest' } as const

/** Both ends of a link. Each of its four ways keeps its order, and carries a frame only when the test says so. */
function createPair() {
  const keys = { guest: new Uint8Array(32).fill(1), member: new Uint8Array(32).fill(2) }
  const timers = new Set<{ at: number; run(): void }>()
  let now = 0
  const platform = {
    now: () => now,
    setTimer(run, ms) {
      const timer = { at: now + ms, run }
      timers.add(timer)
      return () => void timers.delete(timer)
    },
  } as GuestPlatform

  function createEnd(side: Side) {
    const out = { relay: [] as Uint8Array[], direct: [] as Uint8Array[] }
    const heard = { messages: [] as Uint8Array[], events: [] as string[] }
    const direct = { events: null, buffered: 0, send: (frame) => void out.direct.push(frame), close() {} } as Direct
    const link = new Link({
      side,
      platform,
      keys: { sending: keys[side], receiving: keys[otherOf[side]] },
      direct,
      relay: (frame) => out.relay.push(frame),
      events: {
        confirmed: () => heard.events.push('confirmed'),
        message: (bytes) => heard.messages.push(bytes),
        direct: () => heard.events.push('direct'),
        candidate: () => {},
        ended: (reason) => heard.events.push(reason),
      },
    })
    return { link, direct, out, ...heard, sent: [] as Uint8Array[] }
  }

  const ends = { guest: createEnd('guest'), member: createEnd('member') }

  function carry(from: Side, way: 'relay' | 'direct', count: number, change = (frame: Uint8Array) => [frame]): void {
    const to = ends[otherOf[from]]
    for (const frame of ends[from].out[way].splice(0, count).flatMap(change)) {
      // An end that has moved has left the server.
      if (way === 'direct') to.direct.events?.frame(frame)
      else if (!to.events.includes('direct')) to.link.receive(frame)
    }
  }

  function send(from: Side, size: number): void {
    const { link, sent } = ends[from]
    const message = new Uint8Array(size)
    for (let at = 0; at < size; at += 1_000) message[at] = sent.length + at / 1_000
    sent.push(message)
    link.send(message)
  }

  /** Carries all frames, while 4 s pass: more than the relay's head start. */
  function settle(): void {
    for (const end = now + 4_000; now < end; now += 100) {
      for (const timer of timers) if (timer.at <= now && timers.delete(timer)) timer.run()
      for (const side of sides) for (const way of ['direct', 'relay'] as const) carry(side, way, 1_000)
    }
  }

  return { ends, carry, send, settle }
}

const side = fc.constantFrom(...sides)
const size = fc.oneof(fc.nat(40), fc.constantFrom(16_383, 16_384, 16_385, 32_768, 150_000))
const step = fc.oneof(
  { weight: 3, arbitrary: fc.record({ side, size }) },
  { weight: 4, arbitrary: fc.record({ side, way: fc.constantFrom('relay', 'direct'), count: fc.nat(6) }) },
  { weight: 1, arbitrary: fc.record({ side }) },
)
const isPrefix = (some: Uint8Array[], all: Uint8Array[]): boolean =>
  some.every((message, i) => all[i] && Buffer.compare(message, all[i]) === 0)

it('[U5] messages arrive whole and in order, whenever the data channel opens and overtakes the relay', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30, size: 'max' }), (steps) => {
      const { ends, carry, send, settle } = createPair()
      for (const step of steps) {
        if ('size' in step) send(step.side, step.size)
        else if ('way' in step) carry(step.side, step.way, step.count)
        else ends[step.side].direct.events?.opened()
      }
      settle()

      const hasOpened = steps.some((step) => !('size' in step || 'way' in step))
      for (const side of sides) {
        const [{ messages, events }, { sent }] = [ends[side], ends[otherOf[side]]]
        expect(events).toEqual(hasOpened ? ['confirmed', 'direct'] : ['confirmed'])
        expect([messages.length, isPrefix(messages, sent)]).toEqual([sent.length, true])
      }
    }),
  )
})

it('[U3] a frame that is changed, cut, repeated or left out ends the link, and gives no wrong message', async () => {
  const change = fc.oneof(
    fc.nat().map((at) => (frame: Uint8Array) => [frame.map((byte, i) => byte ^ Number(i === at % frame.length))]),
    fc.nat().map((at) => (frame: Uint8Array) => [frame.subarray(0, at % frame.length)]),
    fc.constantFrom<(frame: Uint8Array) => Uint8Array[]>(
      (frame) => [frame, frame],
      () => [],
    ),
  )
  await fc.assert(
    fc.property(side, fc.nat(3), change, (from, before, change) => {
      const { ends, carry, send, settle } = createPair()
      carry('guest', 'relay', 1)
      for (const size of [10, 20_000, 10, 10]) send(from, size)
      carry(from, 'relay', before)
      carry(from, 'relay', 1, change)
      settle()

      const { events, messages } = ends[otherOf[from]]
      expect(events.at(-1)).toBe('protocol')
      expect([messages.length < 4, isPrefix(messages, ends[from].sent)]).toEqual([true, true])
    }),
  )
})

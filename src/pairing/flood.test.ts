import { expect, it, onTestFinished, vi } from 'vitest'
import { SignalingClient } from '../signaling/client/client.js'
import { TransportChannel } from '../signaling/transport/channel.js'
import { type Direct, direct } from '../signaling/transport/direct.js'
import type { SignalingTransport } from '../signaling/transport/transport.js'
import { Flood, type Wire } from './flood.js'

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms)
const { signal } = new AbortController()

function floods(): [Flood, Flood, Flood, Flood] {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  return [new Flood(), new Flood(), new Flood(), new Flood()]
}

function pair(a: Flood, b: Flood): void {
  const wireTo = (flood: Flood, back: () => Wire): Wire => ({
    readyState: 'open',
    bufferedAmount: 0,
    send: (frame: unknown) => void setTimeout(() => flood.receive(frame, back()), 1),
  })
  const there: Wire = wireTo(b, () => back)
  const back: Wire = wireTo(a, () => there)
  a.add(there)
  b.add(back)
}

function enter(peerId: string, flood: Flood) {
  const shown = new Set<string>()
  const transport: SignalingTransport & { [direct]: Direct } = {
    subscribe: (topic, receive, { signal }) => flood.subscribe(topic, receive, signal),
    publish: (topic, message) => flood.publish(topic, message),
    [direct]: flood,
  }
  const client = new SignalingClient({
    urls: [],
    room: 'hall',
    peerId,
    browserId: peerId,
    transports: (settings) => new TransportChannel([transport], null, settings),
    createSocket: () => {
      throw new Error('no route')
    },
    now: Date.now,
    onEvent: (event) => void (event.type === 'peer-entered' && shown.add(event.peerId)),
  })
  client.connect()
  onTestFinished(() => client.close())
  return { client, shown }
}

it('gives each other page a message once, although the pairings form circles', async () => {
  const all = floods()
  for (const [i, a] of all.entries()) for (const b of all.slice(i + 1)) pair(a, b)
  const got = all.map((): string[] => [])
  for (const [i, flood] of all.entries()) flood.subscribe('topic', (message) => got[i]?.push(message), signal)
  for (const topic of ['topic', 'other', 'topic']) all[0].publish(topic, 'a b')
  await pass(100)
  expect(got).toEqual([[], ...Array(3).fill(['a b', 'a b'])])
  expect(vi.getTimerCount()).toBe(0)
})

it('passes on no junk, and nothing into a full wire', () => {
  const [flood] = floods()
  const wire = (bufferedAmount: number) => ({ readyState: 'open' as const, bufferedAmount, send: vi.fn() })
  const [from, free, full] = [wire(0), wire(0), wire(2 ** 21)]
  for (const one of [from, free, full]) flood.add(one)
  free.send.mockClear()
  const frame = '0123456789ab 1 topic text'
  for (const one of ['', 'junk', new ArrayBuffer(8), frame + 'x'.repeat(40_000), frame, frame]) flood.receive(one, from)
  expect([free.send.mock.calls, full.send.mock.calls]).toEqual([[[frame]], []])
})

it('lets a page without pairings found at once, and a paired one adopt the room that exists', async () => {
  const [a, b] = floods()
  const winners: string[] = []
  const found = (flood: Flood, id: string) =>
    enter(id, flood)
      .client.register(id, false)
      .then((winner) => winners.push(winner))
  void found(a, 'first')
  await pass(10)
  expect(winners).toEqual(['first'])
  pair(a, b)
  void found(b, 'second')
  await pass(100)
  expect(winners).toEqual(['first', 'first'])
})

it('makes all peers of two groups meet at once, in the longest pause of their hellos', async () => {
  const all = floods()
  const peers = all.map((flood, i) => enter(`peer ${i}`, flood))
  await pass(10)
  pair(all[0], all[1])
  pair(all[2], all[3])
  await pass(120_000)
  expect(peers.map(({ shown }) => shown.size)).toEqual([1, 1, 1, 1])
  pair(all[1], all[2])
  await pass(100)
  expect(peers.map(({ shown }) => shown.size)).toEqual([3, 3, 3, 3])
})

it('[N12] counts as no answer of signaling, so a room does not reopen by it', async () => {
  const { client } = enter('ann', floods()[0])
  await pass(100)
  expect([client.up, client.answer]).toEqual([true, undefined])
})

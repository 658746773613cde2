import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { SignalSeal } from '../../network/signal-seal.js'
import { Prng } from '../../simulation/doubles/prng.js'
import { SignalingClient, type SignalingEvent } from '../client/client.js'
import { parseSignaling } from '../client/urls.js'
import { dataBytesMax } from '../protocol.js'
import { TransportChannel } from './channel.js'
import { messageMax, topicOf } from './messages.js'
import { Bus } from './test-bus.js'
import type { SignalingTransport } from './transport.js'

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms)
const seal = new SignalSeal(new Uint8Array(32).fill(7))

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

function busOf(seed: string, loss = 0): Bus {
  const prng = new Prng(seed)
  return new Bus({ loss, random: () => prng.between(0, 1) })
}

interface Options {
  isPrivate?: boolean
  urls?: string[]
  incarnation?: number
}

function enter(peerId: string, transports: SignalingTransport | SignalingTransport[], options: Options = {}) {
  const { isPrivate, urls = [], incarnation = 1 } = options
  const events: SignalingEvent[] = []
  const shown = new Set<string>()
  const client = new SignalingClient({
    urls,
    room: 'minutes',
    peerId,
    browserId: `of ${peerId}`,
    incarnation,
    transports: (settings) => new TransportChannel([transports].flat(), isPrivate ? seal : null, settings),
    createSocket: () => {
      throw new Error('no route')
    },
    now: Date.now,
    onEvent: (event) => {
      events.push(event)
      if (event.type === 'up' || event.type === 'down') shown.clear()
      if (event.type === 'up') for (const peer of event.peers) shown.add(peer.peerId)
      if (event.type === 'peer-entered') shown.add(event.peerId)
      if (event.type === 'peer-left') shown.delete(event.peerId)
    },
  })
  client.connect()
  onTestFinished(() => client.close())
  const signals = () => events.flatMap((event) => (event.type === 'signal' ? event.data : []))
  return { client, events, shown, signals }
}

async function found(peer: ReturnType<typeof enter>, roomId: string): Promise<string> {
  const winner = peer.client.register(roomId, false)
  await pass(3_500)
  return winner
}

describe('[N7] transports', () => {
  it.each([false, true])(
    'carry signals once and in order, although a fifth is lost; private: %s',
    async (isPrivate) => {
      const bus = busOf(`signals ${isPrivate}`, 0.2)
      const [ann, bob] = [enter('ann', bus, { isPrivate }), enter('bob', bus, { isPrivate })]
      await pass(5_000)
      const large = ['"'.repeat(dataBytesMax), '\u0000'.repeat(dataBytesMax), 'ü\n'.repeat(dataBytesMax / 4)]
      const sent = [...large, ...Array.from({ length: 200 }, (_, i) => `signal ${i}`)]
      for (const text of sent) {
        expect(ann.client.signal('bob', text)).toBe(true)
        await pass(30)
      }
      await pass(30_000)
      expect(bob.signals()).toEqual(sent)
      for (const { topic, message } of bus.published) {
        expect(topic).toMatch(/^comity-[0-9a-f]{32}$/)
        expect(message.length <= messageMax && /^[ -~]+$/.test(message)).toBe(true)
        if (isPrivate) expect(atob(message)).not.toMatch(/minutes|signal|browserId/)
      }
    },
  )

  it("tell a newcomer the room's id, and that it is forgotten when its last member has gone", async () => {
    const bus = busOf('newcomer')
    const ann = enter('ann', bus)
    expect(await found(ann, 'first')).toBe('first')
    const bob = enter('bob', bus)
    await pass(200)
    expect(bob.events[0]).toEqual({ type: 'up', roomId: 'first', peers: [{ peerId: 'ann', browserId: 'of ann' }] })
    bob.client.expect('first')
    await pass(500)
    ann.client.signal('bob', 'goodbye')
    ann.client.close()
    await pass(200)
    expect(bob.events.map(({ type }) => type)).toContain('forgotten')
    expect([bob.signals(), bob.shown.size, bus.subscriptions]).toEqual([['goodbye'], 0, 1])
  })

  it('let a founder go on when a smaller claim has crashed', async () => {
    const bus = busOf('crash')
    let isCut = false
    const cut = {
      subscribe: bus.subscribe.bind(bus),
      publish: (topic: string, text: string) => void (isCut || bus.publish(topic, text)),
    }
    const [ann, bob] = [enter('ann', cut), enter('bob', bus)]
    await pass(1_000)
    ann.client.register('a', false).catch(() => {})
    expect([ann.client.isClaiming, bob.client.isClaiming]).toEqual([true, false])
    const winner = bob.client.register('b', false)
    await pass(1_000)
    isCut = true
    await pass(5_000)
    expect(await winner).toBe('b')
  })

  it('show the later life of a reloaded peer, and carry its signals', async () => {
    const bus = busOf('reload')
    const mute = { subscribe: bus.subscribe.bind(bus), publish: vi.fn(bus.publish.bind(bus)) }
    const [ann, before] = [enter('ann', bus), enter('bob', mute)]
    await pass(1_000)
    mute.publish.mockImplementation(() => {})
    before.client.close()
    const bob = enter('bob', bus, { incarnation: 2 })
    await pass(1_000)
    ann.client.signal('bob', 'there')
    bob.client.signal('ann', 'back')
    await pass(1_000)
    expect([ann.signals(), bob.signals()]).toEqual([['back'], ['there']])
  })

  it('publish at most two messages a minute for each idle peer, and for a join no more than in step with the peers', async () => {
    const bus = busOf('counts')
    const costs: number[] = []
    const peers = []
    for (let i = 0; i < 20; i++) {
      const before = bus.published.length
      peers.push(enter(`peer ${i}`, bus))
      await pass(3_000)
      costs.push(bus.published.length - before)
      await pass(100_000)
    }
    expect(costs[19]).toBeLessThan(19 * (costs[1] as number))
    const before = bus.published.length
    await pass(600_000)
    expect(bus.published.length - before).toBeLessThanOrEqual(20 * 2 * 10)
    expect(peers.map(({ shown }) => shown.size)).toEqual(Array(20).fill(19))
  })

  it.each([false, true])('take junk and replays for no peer; private: %s', async (isPrivate) => {
    const bus = busOf('junk')
    const [ann, bob] = [enter('ann', bus, { isPrivate }), enter('bob', bus, { isPrivate })]
    await found(ann, 'old')
    const recording = [...bus.published]
    for (const { client } of [ann, bob]) client.close()
    const cat = enter('cat', bus, { isPrivate })
    const junk = ['', 'null', '{"comity":1}', '['.repeat(30_000), 'x'.repeat(5_000_000), null, 7, {}] as string[]
    const replays = setInterval(() => {
      for (const message of [...junk, ...recording.map(({ message }) => message)])
        bus.publish(topicOf('minutes'), message)
    }, 200)
    expect(await found(cat, 'new')).toBe('new')
    clearInterval(replays)
    expect(cat.events).toEqual([{ type: 'up', roomId: null, peers: [] }])
  })

  it('answer a flood of hellos at a bounded rate, and keep their peers', async () => {
    // Fake timers are slow in such numbers.
    const bus = new Bus({ random: () => 0.5, after: (_ms, run) => Promise.resolve().then(run) })
    const [ann, bob] = [enter('ann', bus), enter('bob', bus)]
    await pass(1_000)
    const hello = JSON.parse(bus.published[0]?.message ?? '')
    const before = bus.published.length
    for (let i = 0; i < 5_000; i++)
      bus.publish(topicOf('minutes'), JSON.stringify({ ...hello, from: `p${i}`, life: `l${i}` }))
    ann.client.signal('bob', 'goes on')
    await pass(1_000)
    expect(bus.published.length - before - 5_000).toBeLessThan(300)
    expect([[...ann.shown], bob.signals()]).toEqual([['bob'], ['goes on']])
  })

  it.each<[string, Partial<SignalingTransport>, string]>([
    ['throws', { subscribe: () => JSON.parse('') }, 'failed: Unexpected end'],
    ['refuses to publish', { publish: () => Promise.reject(new Error('blocked: pay first')) }, 'blocked: pay first'],
    ['never resolves', { subscribe: () => new Promise(() => {}) }, 'did not answer within'],
  ])('report one that %s, try it again, and need only one that works', async (title, fault, text) => {
    const bus = busOf(title)
    const sound = { subscribe: bus.subscribe.bind(bus), publish: bus.publish.bind(bus) }
    const faulty = { ...sound, ...fault }
    const [ann, bob] = [enter('ann', faulty), enter('bob', [{ ...faulty }, sound])]
    await pass(16_000)
    expect(ann.events).toMatchObject([
      { type: 'failed', failure: { code: 'signaling', message: expect.stringContaining(text) } },
    ])
    expect(bob.events[0]?.type).toBe('up')
    Object.assign(faulty, sound)
    await pass(40_000)
    expect([[...ann.shown], [...bob.shown]]).toEqual([['bob'], ['ann']])
  })

  it('leave a founding to the server in their list at first, say why it waits, and still show members', async () => {
    const bus = busOf('server')
    const urls = ['ws://127.0.0.1:1/']
    const ann = enter('ann', bus, { urls })
    const winner = vi.fn()
    ann.client.register('new', false).then(winner, () => {})
    await pass(4_000)
    expect([winner.mock.calls, ann.client.objection]).toEqual([[], expect.stringContaining('ws://127.0.0.1:1/')])
    enter('bob', bus, { urls })
      .client.register('old', true)
      .catch(() => {})
    await pass(2_000)
    const cat = enter('cat', bus, { urls })
    await pass(500)
    expect(cat.events[0]).toMatchObject({ type: 'up', roomId: 'old' })
  })

  it('name the room of a member that comes late, while the page waits for its server', async () => {
    const bus = busOf('late')
    const urls = ['ws://127.0.0.1:1/']
    const ann = enter('ann', bus, { urls })
    const found = vi.fn()
    void ann.client.lookUp().then(found)
    await pass(2_000)
    expect([found.mock.calls, ann.client.objection]).toEqual([[], expect.stringContaining('ws://127.0.0.1:1/')])
    enter('bob', bus, { urls })
      .client.register('old', true)
      .catch(() => {})
    await pass(2_000)
    expect([found.mock.calls, ann.client.objection]).toEqual([[['old']], undefined])
  })

  it('are told from URLs, and half of one is refused', () => {
    const bus = new Bus()
    expect(parseSignaling([bus, 'http://a/', bus])).toEqual({ urls: ['ws://a/'], transports: [bus] })
    expect(() => parseSignaling({ publish() {} })).toThrow('subscribe and publish')
    expect(() => parseSignaling([null])).toThrow('expected a ws:')
  })
})

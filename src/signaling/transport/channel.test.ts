import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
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

function busOf(seed: string, loss = 0, delay = 0): Bus {
  const prng = new Prng(seed)
  return new Bus({ loss, delay, random: () => prng.between(0, 1) })
}

interface Options {
  isPrivate?: boolean
  urls?: string[]
  incarnation?: number
  /** The id of the room that the peer has. */
  has?: string
  random?: () => number
}

function enter(peerId: string, transports: SignalingTransport | SignalingTransport[], options: Options = {}) {
  const { isPrivate, urls = [], incarnation = 1, has, random = Math.random } = options
  const events: SignalingEvent[] = []
  const shown = new Set<string>()
  let channel: TransportChannel | undefined
  const client = new SignalingClient({
    urls,
    room: 'minutes',
    peerId,
    browserId: `of ${peerId}`,
    incarnation,
    transports: (settings) => {
      channel = new TransportChannel([transports].flat(), isPrivate ? seal : null, settings)
      return channel
    },
    createSocket: () => {
      throw new Error('no route')
    },
    now: Date.now,
    random,
    onEvent: (event) => {
      events.push(event)
      if (event.type === 'up' || event.type === 'down') shown.clear()
      if (event.type === 'up') for (const peer of event.peers) shown.add(peer.peerId)
      if (event.type === 'peer-entered') shown.add(event.peerId)
      if (event.type === 'peer-left') shown.delete(event.peerId)
    },
  })
  client.connect()
  if (has) client.register(has, true).catch(() => {})
  onTestFinished(() => client.close())
  const signals = () => events.flatMap((event) => (event.type === 'signal' ? event.data : []))
  return { peerId, client, events, shown, signals, channel: channel as TransportChannel }
}

type Peer = ReturnType<typeof enter>

/** Tells the peers that they are linked with each other, as their workers would. The first one leads. */
function link(peers: Peer[], missing: string[] = []): void {
  const ids = peers.map(({ peerId }) => peerId)
  for (const { peerId, channel } of peers)
    channel.setLinks({ linked: ids.filter((id) => id !== peerId), leader: ids[0] ?? null, missing })
}

/** Founds the room or learns its id, as a worker does. */
async function arrive({ peerId, client }: Peer): Promise<string> {
  const roomId = (await client.lookUp()) ?? (await client.register(`room of ${peerId}`, false))
  client.register(roomId, true).catch(() => {})
  return roomId
}

/** The senders of the messages that are published within that time. */
async function sendersWithin(bus: Bus, ms: number): Promise<string[]> {
  const before = bus.published.length
  await pass(ms)
  return bus.published.slice(before).map(({ message }) => JSON.parse(message).from)
}

async function found(peer: ReturnType<typeof enter>, roomId: string): Promise<string> {
  const winner = peer.client.register(roomId, false)
  await pass(3_500)
  return winner
}

/** A transport that passes nothing between `drop` and `reconnect`. */
function lineTo(bus: Bus): SignalingTransport & { drop(): void; reconnect(): void } {
  let isUp = true
  const listeners: ((() => void) | undefined)[] = []
  return {
    subscribe(topic, receive, options) {
      listeners.push(options.onReconnect)
      bus.subscribe(topic, (text) => isUp && receive(text), options)
    },
    publish: (topic, text) => void (isUp && bus.publish(topic, text)),
    drop() {
      isUp = false
    },
    reconnect() {
      isUp = true
      for (const listener of listeners) listener?.()
    },
  }
}

describe('[N7] a linked room whose transport has reconnected', () => {
  async function quietRoom(seed: string) {
    const bus = busOf(seed)
    const line = lineTo(bus)
    link(['ann', 'bob', 'cat'].map((id) => enter(id, line, { has: 'room' })))
    await pass(200_000)
    return { bus, line }
  }

  it.each([500, 1_900, 2_500])('is found by a guest that came %i ms before', async (ms) => {
    const { bus, line } = await quietRoom(`gap ${ms}`)
    line.drop()
    const found = arrive(enter('guest', bus))
    await pass(ms)
    line.reconnect()
    await pass(5_000)
    expect(await found).toBe('room')
  })

  it('meets at once a guest that has founded a room meanwhile', async () => {
    const { bus, line } = await quietRoom('long gap')
    line.drop()
    const guest = enter('guest', bus)
    void arrive(guest)
    await pass(100_000)
    line.reconnect()
    await pass(500)
    expect([...guest.shown]).toEqual(['ann'])
  })

  it('says one hello for all members, and one a minute if the transport keeps reconnecting', async () => {
    const { bus, line } = await quietRoom('counts')
    setTimeout(line.reconnect)
    expect(await sendersWithin(bus, 100_000)).toEqual(['ann'])
    const flapping = setInterval(line.reconnect, 3_000)
    expect((await sendersWithin(bus, 600_000)).length).toBeLessThanOrEqual(12)
    clearInterval(flapping)
  })
})

describe('[N7] transports', () => {
  it.each([false, true])(
    'carry signals once and in order, although a fifth is lost; private: %s',
    async (isPrivate) => {
      const bus = busOf(`signals ${isPrivate}`, 0.2)
      const [ann, bob] = [enter('ann', bus, { isPrivate, has: 'room' }), enter('bob', bus, { isPrivate })]
      await pass(10_000)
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
    await pass(2_500)
    ann.client.register('a', false).catch(() => {})
    expect([ann.client.isClaiming, bob.client.isClaiming]).toEqual([true, false])
    const winner = bob.client.register('b', false)
    await pass(300)
    isCut = true
    await pass(5_000)
    expect(await winner).toBe('b')
  })

  it('show the later life of a reloaded peer, and carry its signals', async () => {
    const bus = busOf('reload')
    const mute = { subscribe: bus.subscribe.bind(bus), publish: vi.fn(bus.publish.bind(bus)) }
    const [ann, before] = [enter('ann', bus, { has: 'room' }), enter('bob', mute)]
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

  it('publish two messages for a founding, and three in the ten minutes alone after it', async () => {
    const bus = busOf('alone')
    const founded = arrive(enter('ann', bus))
    expect(await sendersWithin(bus, 4_000)).toHaveLength(2)
    expect(await founded).toBe('room of ann')
    expect(await sendersWithin(bus, 600_000)).toHaveLength(3)
    expect(await sendersWithin(bus, 600_000)).toHaveLength(1)
  })

  it('let the leader alone answer a newcomer, and speak once in ten minutes for a room that is linked', async () => {
    const bus = busOf('counts')
    const peers = [enter('peer 9', bus, { has: 'room' })]
    await pass(3_000)
    for (let i = 10; i < 29; i++) {
      peers.push(enter(`peer ${i}`, bus))
      void arrive(peers.at(-1) as Peer)
      const senders = await sendersWithin(bus, 500)
      link(peers)
      expect([...senders, ...(await sendersWithin(bus, 20_000))]).toEqual([`peer ${i}`, 'peer 9'])
    }
    expect(await sendersWithin(bus, 600_000)).toEqual(['peer 9'])
  })

  it.each([1, 2])('let another member answer before the newcomer founds a room, if %i are asleep', async (asleep) => {
    const bus = busOf(`asleep ${asleep}`)
    const members = ['a', 'b', 'c', 'd'].slice(asleep).map((id) => enter(id, bus, { has: 'room' }))
    for (const { peerId, channel } of members)
      channel.setLinks({ linked: ['a', 'b', 'c', 'd'].filter((id) => id !== peerId), leader: 'a', missing: [] })
    await pass(5_000)
    const found = arrive(enter('new', bus))
    await pass(3_000)
    expect(await found).toBe('room')
  })

  it('let the next member answer a newcomer whose link with the leader does not come up', async () => {
    const bus = busOf('no link')
    const members = ['ann', 'bob', 'cat'].map((id) => enter(id, bus, { has: 'room' }))
    link(members)
    await pass(5_000)
    const dan = enter('dan', bus)
    await pass(5_000)
    expect([...dan.shown]).toEqual(['ann'])
    await pass(15_000)
    expect([...dan.shown]).toEqual(['ann', 'bob'])
  })

  it('bring two groups together whose links have broken, and look for no member that has said goodbye', async () => {
    const bus = busOf('split')
    const peers = ['ann', 'bob', 'cat', 'dan', 'eve'].map((id) => enter(id, bus, { has: 'room' }))
    link(peers)
    await pass(5_000)
    const [ann, bob, cat, dan, eve] = peers as [Peer, Peer, Peer, Peer, Peer]
    link([ann, bob, cat, dan], ['eve'])
    eve.client.close()
    expect(await sendersWithin(bus, 100_000)).toEqual([])
    link([ann, bob], ['cat', 'dan', 'eve'])
    link([cat, dan], ['ann', 'bob', 'eve'])
    await pass(2_000)
    expect([[...ann.shown], [...cat.shown]]).toEqual([['cat'], ['ann']])
  })

  // Pages that open together miss each other's hellos, and their claims cross. Each then speaks up to twice.
  it.each(
    everyNth(
      [
        [0, 16],
        [30, 14],
        [300, 9],
        [700, 9],
        [1_500, 11],
      ],
      5,
    ),
  )(
    'found one room within 6 s for five pages that open %i ms apart, in at most %i messages on average',
    async (gap, most) => {
      const seeds = 40
      let messages = 0
      for (let seed = 0; seed < seeds; seed++) {
        const [bus, prng] = [busOf(`five ${gap} ${seed}`), new Prng(`lives ${seed}`)]
        const members: Peer[] = []
        const roomIds: string[] = []
        for (let i = 0; i < 5; i++) {
          if (i > 0) await pass(gap)
          const peer = enter(`peer ${i}`, bus, { random: () => prng.between(0, 1) })
          void arrive(peer).then((roomId) => {
            roomIds.push(roomId)
            members.push(peer)
            link(members)
          })
        }
        await pass(6_000)
        expect(roomIds, `seed ${seed}`).toEqual(Array(5).fill(roomIds[0]))
        await pass(10_000)
        messages += bus.published.length
        for (const { client } of members) client.close()
      }
      expect(messages / seeds).toBeLessThanOrEqual(most)
    },
  )

  describe.each(
    everyNth(
      [
        [1_500, true],
        [3_000, true],
        [1_500, false],
      ] as const,
      3,
      2,
    ),
  )('that take %i ms; with an echo: %s', (delay, hasEcho) => {
    const gaps = Array.from({ length: 40 }, (_, i) => (i * delay) / 4)

    it('found one room, whenever the second page comes', async () => {
      for (const [gap, ids] of gaps.flatMap((gap) => ['ab', 'ba'].map((ids) => [gap, ids] as const))) {
        const bus = busOf(`slow ${gap} ${ids}`, 0, delay)
        const found: Promise<string>[] = []
        const peers: Peer[] = []
        for (const id of ids) {
          const subscribe: Bus['subscribe'] = (topic, receive, options) =>
            bus.subscribe(topic, (text) => (hasEcho || JSON.parse(text).from !== id) && receive(text), options)
          peers.push(enter(id, { subscribe, publish: bus.publish.bind(bus) }))
          found.push(arrive(peers.at(-1) as Peer))
          await pass(gap)
        }
        await pass(12 * delay)
        expect(new Set(await Promise.all(found)).size, `${ids} after ${gap} ms`).toBe(1)
        for (const { client } of peers) client.close()
      }
    })
  })

  it('publish nothing while a service pauses them, keep the subscription, and say why', async () => {
    const bus = busOf('paused')
    const refusal = Object.assign(new Error('rate-limited: slow down'), { retryAfter: 60_000 })
    const limited = { subscribe: vi.fn(bus.subscribe.bind(bus)), publish: vi.fn(bus.publish.bind(bus)) }
    const ann = enter('ann', limited, { has: 'room' })
    await pass(5_000)
    limited.publish.mockClear().mockRejectedValueOnce(refusal as never)
    const bob = enter('bob', bus)
    await pass(55_000)
    ann.client.kick()
    expect([limited.publish.mock.calls.length, ann.client.remedy]).toEqual([1, expect.stringContaining('slow down')])
    await pass(10_000)
    expect([[...bob.shown], limited.subscribe.mock.calls.length, ann.client.remedy]).toEqual([['ann'], 1, undefined])
  })

  it('report at once a service that refuses for good', async () => {
    const refusal = Object.assign(new Error('pow: 28 bits'), { retryAfter: Number.POSITIVE_INFINITY })
    const publish = vi.fn(() => Promise.reject(refusal))
    const ann = enter('ann', { subscribe() {}, publish })
    await pass(10)
    expect(ann.events).toMatchObject([{ type: 'failed', failure: { message: expect.stringContaining('pow: 28') } }])
    await pass(600_000)
    expect(publish).toHaveBeenCalledOnce()
  })

  it.each([false, true])('take junk and replays for no room, and cost few messages; private: %s', async (isPrivate) => {
    const bus = busOf('junk')
    const [ann, bob] = [enter('ann', bus, { isPrivate }), enter('bob', bus, { isPrivate })]
    await found(ann, 'old')
    ann.client.signal('bob', 'signal')
    await pass(20_000)
    const recording = [...bus.published]
    for (const { client } of [ann, bob]) client.close()
    const cat = enter('cat', bus, { isPrivate })
    const junk = ['', 'null', '{"comity":1}', '['.repeat(30_000), 'x'.repeat(5_000_000), null, 7, {}] as string[]
    const replays = setInterval(() => {
      for (const message of [...junk, ...recording.map(({ message }) => message)])
        bus.publish(topicOf('minutes'), message)
    }, 200)
    const winner = cat.client.register('new', false)
    await pass(30_000)
    clearInterval(replays)
    expect([await winner, cat.events[0], [...cat.shown]]).toEqual(['new', { type: 'up', roomId: null, peers: [] }, []])
    const copies = new Set([...junk, ...recording.map(({ message }) => message)])
    expect(bus.published.filter(({ message }) => !copies.has(message)).length).toBeLessThan(10)
  })

  it.runIf(isThorough)('answer a flood of hellos at a bounded rate, and keep their peers', async () => {
    // Fake timers are slow in such numbers.
    const bus = new Bus({ random: () => 0.5, after: (_ms, run) => Promise.resolve().then(run) })
    const [ann, bob] = [enter('ann', bus, { has: 'room' }), enter('bob', bus)]
    await pass(1_000)
    const hello = JSON.parse(bus.published[0]?.message ?? '')
    const before = bus.published.length
    for (let i = 0; i < 5_000; i++)
      bus.publish(topicOf('minutes'), JSON.stringify({ ...hello, from: `p${i}`, life: `l${i}` }))
    ann.client.signal('bob', 'goes on')
    await pass(1_000)
    expect(bus.published.length - before - 5_000).toBeLessThan(300)
    expect([ann.shown.has('bob'), ann.shown.size <= 33, bob.signals()]).toEqual([true, true, ['goes on']])
    await pass(30_000)
    expect([...ann.shown]).toEqual(['bob'])
  })

  it.each<[string, Partial<SignalingTransport>, string]>([
    ['throws', { subscribe: () => JSON.parse('') }, 'failed: Unexpected end'],
    ['refuses to publish', { publish: () => Promise.reject(new Error('blocked: pay first')) }, 'blocked: pay first'],
    ['never resolves', { subscribe: () => new Promise(() => {}) }, 'did not answer within'],
  ])('report one that %s, try it again, and need only one that works', async (title, fault, text) => {
    const bus = busOf(title)
    const sound = { subscribe: bus.subscribe.bind(bus), publish: bus.publish.bind(bus) }
    const faulty = { ...sound, ...fault }
    const [ann, bob] = [enter('ann', faulty), enter('bob', [{ ...faulty }, sound], { has: 'room' })]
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

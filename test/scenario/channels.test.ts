import { afterEach, describe, expect, it, vi } from 'vitest'
import { type Channel, ChannelError, type ChannelPeer, LimitExceededError, RoomLeftError } from '../../src/index.js'
import { messageBytesMax, unsettledMax } from '../../src/shared/channel.js'
import { fairWeather } from '../../src/simulation/doubles/network.js'
import type { SimulationOptions } from '../../src/simulation/simulation.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, inTurns, isThorough, range } from '../thorough.js'
import { metricsOf, Story } from './story.js'

type Message = number | string | Uint8Array

/** A page that listens to a channel. */
class User {
  readonly tab: SimTab
  readonly peerId: string
  readonly channel: Channel<Message>
  readonly heard: Message[] = []
  readonly stop: () => void

  constructor(tab: SimTab, name = 'chat') {
    this.tab = tab
    this.peerId = tab.page.peerId
    this.channel = tab.page.room.channel<Message>(name)
    this.stop = this.channel.listen((value) => this.heard.push(value))
  }

  streamTo(other: User): ChannelPeer | undefined {
    return this.channel.peers.current.find(({ peerId }) => peerId === other.peerId)
  }
}

async function meet(story: Story, tabs: readonly SimTab[], name?: string): Promise<[User, User, User]> {
  const users = tabs.map((tab) => new User(tab, name))
  await story.until(() => users.every(({ channel }) => channel.peers.current.length === users.length - 1))
  return users as [User, User, User]
}

/** Three browsers. If `isCarried`, Ann and Bob have no link. */
async function three(seed: string, isCarried = false, options: Partial<SimulationOptions> = {}) {
  const story = new Story(seed, { registrar: true, ...options })
  const tabs = await story.open(1, 1, 1)
  const [first, second, third] = tabs as [SimTab, SimTab, SimTab]
  if (isCarried) story.sim.ether.estrange(second.browser.id, third.browser.id)
  await story.pass(2_000)
  const [ann, bob, eve] = await meet(story, [second, third, first])
  return { story, tabs, ann, bob, eve }
}

const seeds = inTurns([0], range(20), 7)
const bytes = (length: number) => Uint8Array.from({ length }, (_, i) => i % 251)
const isSame = (a: unknown, b: Uint8Array) => a instanceof Uint8Array && Buffer.compare(a, b) === 0

afterEach(() => void vi.unstubAllGlobals())

describe.each(
  everyNth(
    [
      ['direct', false],
      ['through a neighbour', true],
    ] as const,
    2,
    1,
  ),
)('a channel, %s', (way, isCarried) => {
  it('brings messages of any size whole and in order, to the other pages', async () => {
    const { story, ann, bob, eve } = await three(`order ${way}`, isCarried)
    const large = bytes(300_000)
    const sent = await story.settle(Promise.all([1, large, 'three'].map((value) => ann.channel.send(value))))
    for (const { delivered } of sent) expect([...delivered].sort()).toEqual([bob.peerId, eve.peerId].sort())
    for (const { heard } of [bob, eve])
      expect(heard.map((one) => isSame(one, large) || one)).toEqual([1, true, 'three'])
    const to = [bob.peerId, ann.peerId, 'absent']
    expect(await story.settle(ann.channel.send(4, { to }))).toEqual({ delivered: [bob.peerId], unknown: to.slice(1) })
    expect([ann.heard.length, bob.heard.length, eve.heard.length]).toEqual([0, 4, 3])
  })

  it('ends a stream at both ends when a piece is lost, and begins a new one', async () => {
    const { story, ann, bob, eve } = await three(`lost ${way}`, isCarried)
    const streams = [ann.streamTo(bob), bob.streamTo(ann)]
    const sent = ann.channel.send(bytes(4_000_000), { to: bob.peerId })
    const before = metricsOf(bob.tab).bytesReceived
    await story.until(() => metricsOf(bob.tab).bytesReceived > before + 1_000_000)
    story.sim.ether.breakLinks((isCarried ? eve : ann).peerId, bob.peerId)
    expect(await story.settle(sent, 20_000)).toEqual({ delivered: [], unknown: [bob.peerId] })
    await story.until(() => streams.every((one) => one?.signal.aborted) && !!ann.streamTo(bob) && !!bob.streamTo(ann))
    for (const one of streams) expect(one?.signal.reason).toMatchObject({ name: 'ChannelError', reason: 'lost' })
    await story.settle(ann.channel.send('again', { to: bob.peerId }))
    expect(bob.heard).toEqual(['again'])
  })

  it.each(everyNth(['close', 'crash', 'reload'] as const, 3, 1))(
    'ends the stream of a page after a %s',
    async (ending) => {
      const { story, ann, bob } = await three(`${ending} ${way}`, isCarried)
      await story.pass(15_000)
      const stream = ann.streamTo(bob)
      bob.tab[ending]()
      await story.until(() => !ann.streamTo(bob), ending === 'crash' ? 15_000 : 500)
      expect(stream?.signal.reason).toBeInstanceOf(ChannelError)
    },
  )

  it.runIf(isThorough)('lets other channels and heartbeats pass a document on a slow line', async () => {
    const { story, tabs, ann, bob } = await three(`slow ${way}`, isCarried, {
      weather: { ...fairWeather, remoteDelay: 20 },
    })
    const [cursor] = await meet(story, [ann.tab, bob.tab], 'cursor')
    const lock = await story.acquire(bob.tab, 'held')
    const terms = () => tabs.map((tab) => metricsOf(tab).term)
    const before = terms()
    story.sim.ether.narrow(bob.tab.browser.id, 1_000)
    const since = story.now
    const sent = story.watch(ann.channel.send(bytes(2_000_000), { to: bob.peerId }))
    let longest = 0
    while (sent.at === null) {
      const at = story.now
      expect((await story.settle(cursor.channel.send(1))).delivered).toEqual([bob.peerId])
      longest = Math.max(longest, story.now - at)
    }
    expect(sent.value?.delivered).toEqual([bob.peerId])
    expect(sent.at - since, 'the line needs 16 s').toBeLessThan(21_000)
    expect(longest).toBeLessThan(700)
    expect([terms(), lock.state]).toEqual([before, 'held'])
  })

  it.runIf(isThorough).each(seeds)(
    'has no gap and no repeat within a stream while links break, seed %i',
    async (seed) => {
      const { story, ann, bob, eve } = await three(`storm ${seed} ${way}`, isCarried)
      const prng = story.sim.world.prng.fork('storm')
      const streams = new Map<ChannelPeer, { number: number; isDelivered: Promise<boolean> }[]>()
      for (let number = 0; number < 300; number++) {
        const stream = ann.streamTo(bob)
        if (stream) {
          const sent = ann.channel.send(String(number).padEnd(number % 7 ? 0 : 30_000), { to: bob.peerId })
          const isDelivered = sent.then(({ delivered }) => delivered.length > 0)
          streams.set(stream, [...(streams.get(stream) ?? []), { number, isDelivered }])
        }
        const [a, b] = prng.pick([
          [ann, bob],
          [ann, eve],
          [bob, eve],
        ] as const)
        if (number % 25 === 0) story.sim.ether.breakLinks(a.peerId, b.peerId)
        await story.pass(prng.pick([1, 10, 200]))
      }
      await story.pass(15_000)
      const heard = bob.heard.map(Number)
      expect(heard).toEqual([...new Set(heard)].sort((a, b) => a - b))
      expect(heard.length, 'the links are down for much of the time').toBeGreaterThan(25)
      for (const messages of streams.values()) {
        const arrived = messages.map(({ number }) => heard.includes(number))
        expect(arrived).toEqual([...arrived].sort().reverse())
        for (const [i, { isDelivered }] of messages.entries()) if (await isDelivered) expect(arrived[i]).toBe(true)
      }
      expect((await story.settle(ann.channel.send('last'))).delivered).toHaveLength(2)
    },
  )
})

describe('a channel', () => {
  it.runIf(isThorough)('keeps its stream when a direct link comes and goes', async () => {
    const { story, ann, bob, eve } = await three('routes', true)
    const stream = ann.streamTo(bob)
    const passedOn = async () => {
      const before = metricsOf(eve.tab).bytesReceived
      await story.settle(ann.channel.send(bytes(500_000), { to: bob.peerId }))
      await story.pass(3_000)
      return metricsOf(eve.tab).bytesReceived - before > 500_000
    }
    expect(await passedOn()).toBe(true)
    story.sim.ether.reconcile(ann.tab.browser.id, bob.tab.browser.id)
    await story.pass(5_000)
    expect(await passedOn()).toBe(false)
    story.sim.ether.estrange(ann.tab.browser.id, bob.tab.browser.id)
    await story.pass(5_000)
    expect(await passedOn()).toBe(true)
    expect([bob.heard.length, stream?.signal.aborted]).toEqual([3, false])
  })

  it('needs no quorum, and knows the listeners before its first use', async () => {
    const story = new Story('no quorum', { registrar: true })
    const tabs = await story.open(1, 1, 1, 1, 1)
    await story.until(() => story.hostOf(story.leaderOf(tabs)).host.status.configuration.voters.length === 5)
    const [a, b, ...others] = tabs as [SimTab, SimTab, ...SimTab[]]
    for (const tab of others) tab.crash()
    await story.until(() => a.page.room.status === 'no-quorum', 20_000)
    const bob = new User(b, '\ufeffodd \ud800')
    await story.pass(500)
    await story.settle(a.page.room.channel('\ufeffodd \ud800').send('hello'))
    expect(bob.heard).toEqual(['hello'])
  })

  it.runIf(isThorough)(
    'reaches all pages of a crowd whose learners have no links, also after its voters have changed',
    async () => {
      const story = new Story('crowd', { registrar: true })
      const tabs = await story.open(2, ...Array(9).fill(1))
      const { voters } = metricsOf(story.leaderOf(tabs))
      const votes = ({ browser }: SimTab) =>
        tabs.some((tab) => tab.browser === browser && voters.includes(tab.page.peerId))
      const learners = tabs.filter((tab) => !votes(tab))
      expect(learners.length).toBeGreaterThan(1)
      for (const a of learners)
        for (const b of learners) if (a !== b) story.sim.ether.estrange(a.browser.id, b.browser.id)
      // A link that has broken unnoticed loses messages.
      await story.pass(4_000)
      const allHear = async (users: readonly User[]) => {
        const sent = await story.settle(Promise.all(users.map(({ channel }) => channel.send(1))))
        expect(sent.map(({ delivered }) => delivered.length)).toEqual(users.map(() => users.length - 1))
      }
      const users = await meet(story, tabs)
      await allHear(users)
      const closed = tabs.filter(votes).slice(-2)
      for (const tab of closed) tab.close()
      await story.pass(3_000)
      await allHear(users.filter(({ tab }) => !closed.includes(tab)))
    },
  )

  it.runIf(isThorough)('wakes no idle room, and sends nothing while it is silent', async () => {
    const { story, ann, bob, eve } = await three('idle')
    await story.pass(15_000)
    const framesIn10s = async (each: () => unknown) => {
      const before = metricsOf(bob.tab).framesSent
      for (let i = 0; i < 10; i++) await Promise.all([each(), story.pass(1_000)])
      return metricsOf(bob.tab).framesSent - before
    }
    expect(await framesIn10s(() => {})).toBeLessThan(25)
    expect(await framesIn10s(() => ann.channel.send(1)), 'an awake room sends hundreds').toBeLessThan(55)
    expect([bob.heard.length, eve.heard.length]).toEqual([10, 10])
  })

  it('goes on after the back/forward cache, and ends with its listener and its handle', async () => {
    const { story, ann, bob, eve } = await three('cache')
    const own = bob.streamTo(ann)
    bob.tab.putAside()
    await story.until(() => !ann.streamTo(bob))
    bob.tab.comeBack()
    await story.until(() => !!ann.streamTo(bob) && !!bob.streamTo(ann))
    expect(own?.signal.aborted).toBe(true)
    const stream = ann.streamTo(eve)
    eve.stop()
    expect(await story.settle(ann.channel.send(1))).toEqual({ delivered: [bob.peerId], unknown: [eve.peerId] })
    expect(stream?.signal.reason).toMatchObject({ reason: 'stopped', peerId: eve.peerId })
    await story.settle(bob.tab.page.room.leave())
    await story.until(() => ann.channel.peers.current.length === 0)
    expect(bob.channel.peers.current).toEqual([])
    await expect(bob.channel.send(1)).rejects.toThrow(RoomLeftError)
    expect(() => bob.channel.listen(() => {})).toThrow(RoomLeftError)
  })

  it('drops an aborted message, and keeps the stream', async () => {
    const { story, ann, bob } = await three('abort')
    const controller = new AbortController()
    const { signal } = controller
    const sent = [bytes(4_000_000), 'waits'].map((value) => story.watch(ann.channel.send(value, { signal })))
    const last = ann.channel.send('last')
    const before = metricsOf(bob.tab).bytesReceived
    await story.until(() => metricsOf(bob.tab).bytesReceived > before + 100_000)
    controller.abort()
    expect((await story.settle(last)).delivered).toHaveLength(2)
    expect(sent.map(({ error }) => error)).toEqual([signal.reason, signal.reason])
    expect(bob.heard).toEqual(['last'])
  })
})

describe('bad input', () => {
  it('a listener that throws is reported, and the others are called', async () => {
    const { story, ann, bob } = await three('throws')
    const [reportError, later, error] = [vi.fn(), vi.fn(), new Error('broken')]
    vi.stubGlobal('reportError', reportError)
    bob.channel.listen(() => {
      throw error
    })
    bob.channel.listen(later)
    expect((await story.settle(ann.channel.send(1, { to: bob.peerId }))).delivered).toEqual([bob.peerId])
    expect([reportError.mock.calls, later.mock.calls]).toEqual([[[error]], [[1, ann.peerId]]])
  })

  it('bytes that are no value are reported as a ChannelError', async () => {
    const { story, ann, bob } = await three('damaged')
    const reportError = vi.fn()
    vi.stubGlobal('reportError', reportError)
    ann.tab.page.connection.channels.send('chat', [bob.peerId], Uint8Array.of(0xff), () => {})
    await story.settle(ann.channel.send(1))
    expect(reportError.mock.calls).toMatchObject([[{ name: 'ChannelError', reason: 'damaged', peerId: ann.peerId }]])
    expect(bob.heard).toEqual([1])
  })

  it('wrong arguments and input past a limit are refused by name', async () => {
    const { story, ann, bob } = await three('limits')
    const { room } = ann.tab.page
    expect(room.channel('chat')).toBe(ann.channel)
    expect(() => room.channel(7 as never)).toThrow(TypeError)
    expect(() => room.channel('n'.repeat(257))).toThrow(LimitExceededError)
    expect(() => ann.channel.listen(null as never)).toThrow(TypeError)
    await expect(ann.channel.send((() => {}) as never)).rejects.toThrow(TypeError)
    await expect(ann.channel.send(1, { to: [7] as never })).rejects.toThrow(/^options.to/)
    await expect(ann.channel.send(new Uint8Array(messageBytesMax))).rejects.toMatchObject({ limit: 'messageBytes' })
    const controller = new AbortController()
    const large = () => ann.channel.send(new Uint8Array(30_000_000), { signal: controller.signal })
    const sent = Promise.allSettled([large(), large()])
    await expect(large()).rejects.toMatchObject({ limit: 'unsettledBytes' })
    controller.abort()
    await sent
    for (let i = 1; i < 1_024; i++) room.channel(`${i}`).listen(() => {})
    expect(() => room.channel('one more').listen(() => {})).toThrow(LimitExceededError)
    await story.settle(ann.channel.send('goes on'))
    expect(bob.heard).toEqual(['goes on'])
  })

  it.runIf(isThorough)('a page that does not read loses its streams, and delays no other page', async () => {
    const { story, ann, bob, eve } = await three('never reads')
    const stream = ann.streamTo(bob)
    bob.tab.block(20_000)
    const sent = story.watch(Promise.all(Array.from({ length: unsettledMax }, (_, i) => ann.channel.send(i))))
    await expect(ann.channel.send(0)).rejects.toMatchObject({ name: 'LimitExceededError', limit: 'unsettledMessages' })
    await story.until(() => eve.heard.length === unsettledMax, 3_000)
    await story.until(() => sent.at !== null, 12_000)
    expect(sent.value?.at(-1)).toEqual({ delivered: [eve.peerId], unknown: [bob.peerId] })
    expect(stream?.signal.reason).toMatchObject({ name: 'ChannelError', reason: 'unresponsive' })
    await story.pass(3_000)
    expect(ann.streamTo(bob)).toBeUndefined()
    await story.until(() => !!ann.streamTo(bob), 15_000)
    expect((await story.settle(ann.channel.send('back'))).delivered).toHaveLength(2)
  })
})

/** A member that begins on the server's relay, and moves to its direct link (F6). */
import { describe, expect, it } from 'vitest'
import { defaultLimits, defaultSettings } from '../../src/machine/settings.js'
import { fairWeather } from '../../src/simulation/doubles/network.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { inTurns, isThorough, range } from '../thorough.js'
import { Editor } from './editors.js'
import { RelayServer } from './relay-server.js'
import { Story } from './story.js'

/** Through the server, ms. The direct link is quicker, so its frames overtake relayed ones. */
const roundTrip = 250
/** When the direct link comes up, ms after the newcomer's start: late enough for a transfer to be under way. */
const directAfter = 2_000

/** The pages that have `relayFirst`. */
type Users = 'both' | 'the member' | 'the newcomer' | 'neither'
const users = ['both', 'the member', 'the newcomer'] as const

async function found(who: Users, linkKey: Uint8Array | null = null) {
  const server = new RelayServer(roundTrip / 2)
  const story = new Story('relay first', {
    registrar: true,
    linkKey,
    weather: { ...fairWeather, remoteDelay: 30, connect: 1 },
    settings: { ...defaultSettings, limits: { ...defaultLimits, snapshotEvery: 300 } },
    surgery: { fallback: server.fallback },
  })
  server.relayFirst = who === 'both' || who === 'the member'
  const [member] = (await story.open(1)) as [SimTab]
  /** Opens the newcomer, whose direct link comes after that many ms, or never. */
  const arrive = (after: number | null): SimTab => {
    const { ether, world } = story.sim
    const browser = story.sim.createBrowser()
    server.relayFirst = who === 'both' || who === 'the newcomer'
    ether.estrange(member.browser.id, browser.id)
    if (after !== null) world.after(after, 'WebRTC connects', () => ether.reconcile(member.browser.id, browser.id))
    return story.sim.openTab(browser)
  }
  return { story, server, member, arrive }
}

const isReady = (tab: SimTab): boolean => tab.page.room.status === 'ready'
const linkAt = (tab: SimTab) => tab.page.room.members.current.find(({ self }) => !self)?.link

describe.each([
  ['an open', null],
  ['a private', new Uint8Array(32).fill(7)],
])('[F6] in %s room that is idle', (_name, linkKey) => {
  it.each(users)('a newcomer is in after four round trips if %s has the option, and then moves', async (who) => {
    const { story, server, member, arrive } = await found(who, linkKey)
    await story.pass(30_000)
    const newcomer = arrive(directAfter)
    const began = story.now
    await story.until(() => isReady(newcomer))
    expect((story.now - began) / roundTrip).toBeLessThan(4)
    expect(linkAt(newcomer)).toBe('server-relay')
    await story.pass(8_000)
    expect([linkAt(member), linkAt(newcomer)]).toEqual(['webrtc', 'webrtc'])
    const { bytes } = server
    await story.acquire(newcomer, 'paragraph')
    expect(server.bytes).toBe(bytes)
  })
})

it('[S1] a member that returns with its log is in as soon as a newcomer, and gets only what it lacks', async () => {
  const { story, server, member, arrive } = await found('both')
  await story.settle(member.page.room.store.set('old', 'x'.repeat(20_000)))
  const timeOf = async (tab: SimTab, began = story.now): Promise<number> =>
    story.until(() => isReady(tab)).then(() => story.now - began)
  const first = arrive(null)
  const asNewcomer = await timeOf(first)
  await story.pass(3_000)
  first.close()
  await story.pass(30_000)
  await story.settle(member.page.room.store.set('new', 1))
  const { bytes } = server
  expect((await timeOf(story.sim.openTab(first.browser))) - asNewcomer).toBeLessThan(roundTrip / 2)
  expect(server.bytes - bytes).toBeLessThan(10_000)
})

it.each([
  ['an open', null],
  ['a private', new Uint8Array(32).fill(7)],
])(
  '[S1] a member that returns to %s room has a lock four round trips after the server has let it in',
  async (_name, linkKey) => {
    const { story, arrive } = await found('both', linkKey)
    const first = arrive(null)
    await story.until(() => isReady(first))
    await story.pass(3_000)
    first.close()
    await story.pass(30_000)
    const [began, again] = [story.now, story.sim.openTab(first.browser)]
    await story.until(() => isReady(again))
    await story.acquire(again, 'desk')
    expect((story.now - began) / roundTrip).toBeLessThan(4.5)
  },
)

describe.each(['log', 'snapshot', 'variables', 'document'] as const)('[F6] 600 KB of %s', (kind) => {
  const [values, valueBytes] = [10, 60_000]

  /** Returns the ms until the newcomer has the data, and all bytes that pass the server. */
  async function load(who: Users, after: number | null) {
    const { story, server, member, arrive } = await found(who)
    const { room } = member.page
    const text = kind === 'document' ? new Editor(member).text : null
    const writes = Array.from({ length: values }, (_, i): unknown => {
      const value = String(i).repeat(valueBytes)
      if (text) return text.insert(0, value)
      return kind === 'variables' ? room.variable(`v${i}`).set(value) : room.store.set(`v${i}`, value)
    })
    if (kind === 'snapshot') for (let i = 0; i < 300; i++) writes.push(room.store.set('count', i))
    await story.settle(Promise.all(writes))
    await story.pass(8_000)
    const [newcomer, began] = [arrive(after), story.now]
    const copy = text && new Editor(newcomer).text
    const last = newcomer.page.room.variable(`v${values - 1}`)
    last.subscribe(() => {})
    const hasData = () => (kind === 'variables' ? last.current !== undefined : copy?.length === text?.length)
    await story.until(() => isReady(newcomer) && hasData(), 30_000)
    const ms = story.now - began
    await story.pass(6_000)
    return { ms, bytes: server.bytes }
  }

  it('take the direct link, and wait for no end of the relayed one', async () => {
    // The data waits 3 s for the direct link, and its handshake needs some of that time.
    for (const after of isThorough ? [300, 600, 1_200, 2_600] : [2_600]) {
      const without = await load('neither', after)
      expect(without.bytes).toBe(0)
      for (const who of isThorough ? users : users.slice(0, 1)) {
        const { ms, bytes } = await load(who, after)
        expect.soft(bytes, `${who}, ${after} ms`).toBeLessThan(64 * 1024)
        expect.soft(ms - without.ms, `${who}, ${after} ms`).toBeLessThan(1_500)
      }
    }
  })

  it('take the server if no direct link comes', async () => {
    const [without, { ms, bytes }] = [await load('neither', null), await load('both', null)]
    expect(bytes).toBeGreaterThan(values * valueBytes)
    expect(ms - without.ms).toBeLessThan(2 * roundTrip)
  })
})

it('[F6] variables take the direct link also if the relayed one came up after it', async () => {
  const { story, server, member, arrive } = await found('both')
  const title = arrive(roundTrip / 2).page.room.variable('title')
  title.subscribe(() => {})
  await story.pass(1_500)
  expect(server.bytes).toBeGreaterThan(0)
  server.stop(false)
  void member.page.room.variable('title').set('direct')
  await story.until(() => title.current === 'direct', roundTrip)
})

it("[F6] a channel that a member passes on outlasts that member's relayed links", async () => {
  const { story, server, arrive } = await found('both')
  const [ann, bob] = [arrive(500), arrive(500)]
  story.sim.ether.estrange(ann.browser.id, bob.browser.id)
  server.isDialed = (...pair) => pair.some((peerId) => ![ann, bob].some(({ page }) => page.peerId === peerId))
  await story.until(() => isReady(ann) && isReady(bob))
  bob.page.room.channel('chat').listen(() => {})
  const { peers } = ann.page.room.channel('chat')
  await story.until(() => peers.current.length === 1)
  const [stream] = peers.current
  await story.pass(8_000)
  expect(peers.current[0]).toBe(stream)
})

describe.each(['goes on', 'closes', 'falls silent'] as const)('[F6] if the server %s', (fate) => {
  const instants = isThorough ? [...Array.from({ length: 8 }, (_, i) => 25 * i), 1_000, 4_900, 5_100] : [0, 60]

  it.each(fate === 'goes on' ? [0] : instants)(
    '%i ms after the direct link is up, busy pages lose nothing',
    async (ms) => {
      const { story, server, member, arrive } = await found('both')
      const newcomer = arrive(null)
      await story.until(() => isReady(newcomer))
      const alarms: string[] = []
      const pages = [member, newcomer].map(({ name, page: { room } }) => {
        const [channel, heard] = [room.channel<number>('chat'), [] as number[]]
        channel.listen((value) => heard.push(value))
        for (const type of ['statuschange', 'leaderchange', 'error'] as const)
          room.addEventListener(type, () => alarms.push(type))
        return { name, room, channel, heard }
      })
      const lock = await story.acquire(newcomer, 'paragraph')
      await story.until(() => pages.every(({ channel }) => channel.peers.current.length === 1))
      expect(linkAt(newcomer)).toBe('server-relay')
      story.sim.world.after(800, 'WebRTC connects', () =>
        story.sim.ether.reconcile(member.browser.id, newcomer.browser.id),
      )
      const [sent, calls]: [number[], Promise<unknown>[]] = [[], []]
      for (let i = 0; i < 40; i++)
        story.sim.world.after(40 * i, 'the pages work', () => {
          sent.push(i)
          for (const { name, room, channel } of pages)
            calls.push(channel.send(i), room.store.set(name, i), room.variable(name).set(i))
        })
      await story.until(() => linkAt(member) === 'webrtc' && linkAt(newcomer) === 'webrtc')
      expect(sent.length).toBeLessThan(40)
      await story.pass(ms)
      if (fate !== 'goes on') server.stop(fate === 'closes')
      await story.until(() => sent.length === 40)
      await story.settle(Promise.all(calls), 2_000)
      for (const { room, heard } of pages) {
        expect(heard).toEqual(sent)
        for (const { name } of pages) {
          expect(await story.settle(room.store.get(name))).toMatchObject({ value: 39 })
          const variable = room.variable(name)
          variable.subscribe(() => {})
          await story.until(() => variable.current === 39, 2_000)
        }
      }
      await story.pass(12_000)
      expect(lock.state).toBe('held')
      expect(alarms).toEqual([])
    },
  )
})

it.each(inTurns([300, 700, 1_900], range(20, 200, 100), 5))(
  '[F6] a newcomer whose server stops after %i ms, while WebRTC still connects, gets in over WebRTC',
  async (ms) => {
    const { story, server, member, arrive } = await found('both')
    const lock = await story.acquire(member, 'title')
    const newcomer = arrive(directAfter)
    await story.pass(ms)
    server.stop(true)
    await story.acquire(newcomer, 'paragraph')
    expect(lock.state).toBe('held')
  },
)

/** The contract of `backend.ts`. In memory all members are at one backend; on Redis `here` and `there` are two. */
import { randomUUID } from 'node:crypto'
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest'
import { findRedis, LocalRedis, noRedis } from '../../../scripts/redis.js'
import type { Packet } from '../packet.js'
import { RedisBackend } from '../redis/redis-backend.js'
import { Inbox } from '../test-kit.js'
import type { BackendListener, BackendMember, Entered, RoomBackend, RoomMessage } from './backend.js'
import { MemoryBackend } from './memory-backend.js'
import type { RoomLimits } from './rooms.js'

type Heard =
  | RoomMessage
  | ({ type: 'entered' } & Entered)
  | { type: 'refused'; reason: string; message: string }
  | ({ type: 'packet' } & Packet)

class TestMember implements BackendMember {
  readonly browserId: string
  readonly inbox = new Inbox<Heard>()

  readonly backend: RoomBackend<TestMember>
  readonly peerId: string
  readonly room: string
  readonly incarnation: number | undefined
  readonly relays: boolean
  readonly keeperAddress: string | undefined

  constructor(
    backend: RoomBackend<TestMember>,
    peerId: string,
    room: string,
    incarnation: number | undefined,
    relays: boolean,
    keeperAddress: string | undefined,
  ) {
    this.backend = backend
    this.peerId = peerId
    this.room = room
    this.incarnation = incarnation
    this.relays = relays
    this.keeperAddress = keeperAddress
    this.browserId = keeperAddress ? `keeper-${peerId}` : 'browser'
  }

  take<T extends Heard['type']>(...types: T[]): Promise<Extract<Heard, { type: T }>> {
    const fits = (heard: Heard): heard is Extract<Heard, { type: T }> => types.includes(heard.type as T)
    return this.inbox.take(fits, `${types.join(' or ')} at ${this.peerId}`)
  }

  register(roomId: string, existing = false): Promise<Heard> {
    this.backend.register(this, { roomId, existing })
    return this.take('registered', 'wait')
  }

  leave(isGoodbye = false): void {
    this.backend.leave(this, isGoodbye)
  }
}

type Backend = RoomBackend<TestMember>
type How = { room?: string; incarnation?: number; relays?: boolean; lastServerId?: string; keeperAddress?: string }

const hasRedis = findRedis() !== null
let redis: LocalRedis | undefined
let backends: Backend[] = []
let now = 0
let foundings = 0

const listener: BackendListener<TestMember> = {
  entered: ({ inbox }, answer) => inbox.push({ type: 'entered', ...answer }),
  refused: ({ inbox }, reason, message) => inbox.push({ type: 'refused', reason, message }),
  tell: ({ inbox }, message) => inbox.push(message),
  deliver: ({ inbox }, packet) => inbox.push({ type: 'packet', ...packet, body: Uint8Array.from(packet.body) }),
  founded: () => {
    foundings += 1
  },
  removed: () => {},
  lost: () => {},
}

function dial(backend: Backend, peerId: string, how: How = {}): TestMember {
  const member = new TestMember(
    backend,
    peerId,
    how.room ?? 'room',
    how.incarnation,
    how.relays ?? false,
    how.keeperAddress,
  )
  backend.enter(member, how.lastServerId)
  return member
}

async function enter(backend: Backend, peerId: string, how?: How): Promise<TestMember & { answer: Entered }> {
  const member = dial(backend, peerId, how)
  const answer = await member.take('entered', 'refused')
  if (answer.type === 'refused') throw new Error(`${answer.reason}: ${answer.message}`)
  return Object.assign(member, { answer })
}

beforeAll(async () => {
  if (hasRedis) redis = await LocalRedis.start()
})
afterAll(() => redis?.remove())
afterEach(async () => {
  for (const backend of backends) await backend.close()
})

describe.for(['in memory', 'on Redis'])('rooms %s', (where) => {
  /** Two backends whose clock stands at 0. */
  async function open(given: Partial<RoomLimits> = {}, settleMs = 0): Promise<[here: Backend, there: Backend]> {
    now = 0
    foundings = 0
    const limits = {
      rooms: 1_000,
      roomsPerAddress: 256,
      peersPerRoom: 8,
      roomIdleMs: 60_000,
      roomLeftMs: 2_000,
      ...given,
    }
    const options = { limits, settleMs, now: () => now }
    if (where === 'in memory') {
      const memory = new MemoryBackend<TestMember>(options)
      memory.listen(listener)
      backends = [memory]
      return [memory, memory]
    }
    // No process expires when the clock jumps.
    const timing = { renewMs: 1e9, expiryMs: 2e9 }
    const place = { url: redis?.url ?? '', prefix: randomUUID() }
    const make = async (): Promise<Backend> => {
      const backend = new RedisBackend<TestMember>(place, { ...options, timing })
      backend.listen(listener)
      await backend.open()
      return backend
    }
    const pair: [Backend, Backend] = [await make(), await make()]
    backends = pair
    return pair
  }

  const test = (title: string, run: () => Promise<void>): void =>
    it(title, ({ skip }) => (where === 'on Redis' && !hasRedis ? skip(noRedis) : run()))

  test('tells a newcomer who is there, and the others who comes and goes', async () => {
    const [here, there] = await open()
    const alice = await enter(here, 'alice', { relays: true })
    const stranger = await enter(here, 'stranger', { room: 'another room' })
    const bob = await enter(there, 'bob')
    expect(bob.answer).toEqual({ ...alice.answer, peers: [{ peerId: 'alice', browserId: 'browser', relays: true }] })
    expect(await alice.take('peer-entered')).toEqual({ type: 'peer-entered', peerId: 'bob', browserId: 'browser' })
    expect(here.roomOf(alice)).not.toBe(here.roomOf(stranger))
    bob.leave()
    expect(await alice.take('peer-left')).toEqual({ type: 'peer-left', peerId: 'bob' })
    expect(stranger.inbox.all).toHaveLength(1)
    expect(here.count()).toEqual({ rooms: 2, peers: 2 })
    for (const member of [alice, stranger]) member.leave()
    expect(here.count()).toEqual({ rooms: 0, peers: 0 })
  })

  test('[X2] without a state, is unsure of each room that it has not seen founded, until pages have dialed', async () => {
    const [here, there] = await open({}, 2_000)
    now = 3_000
    const founder = await enter(here, 'founder', { room: 'new' })
    await founder.register('id')
    expect((await enter(there, 'second', { room: 'new' })).answer.unsureMs).toBeUndefined()
    expect((await enter(there, 'early')).answer.unsureMs).toBe(12_000)
    now = 15_000
    expect((await enter(there, 'late')).answer.unsureMs).toBeUndefined()
  })

  test('[X2] is unsure of a room whose browser is awaited, for one dial at most, and until the latest time given', async () => {
    const [here, there] = await open()
    const browser = { room: 'room', browserId: 'absent' }
    here.awaitBrowser(browser, 600_000)
    expect((await enter(here, 'first')).answer.unsureMs).toBe(15_000)
    here.awaitBrowser(browser, 5_000)
    expect((await enter(here, 'stranger', { room: 'other' })).answer.unsureMs).toBeUndefined()
    expect((await enter(there, 'second')).answer.unsureMs).toBe(5_000)
    now = 5_000
    expect((await enter(there, 'late')).answer.unsureMs).toBeUndefined()
  })

  test('passes signals and packets on in order, within the room, and ahead of the goodbye', async () => {
    const [here, there] = await open()
    const [near, far] = [await enter(here, 'near', { relays: true }), await enter(there, 'far', { relays: true })]
    await enter(there, 'old')
    await enter(there, 'stranger', { room: 'another room', relays: true })
    const alice = await enter(here, 'alice', { relays: true })
    const packet = { lane: 'bulk', body: Uint8Array.from([0, 10, 255]) } as const
    for (const { peerId } of [near, far]) {
      expect([here.signal(alice, peerId, 'a\nb'), here.relay(alice, { ...packet, peerId })]).toEqual([true, true])
    }
    expect(here.signal(alice, 'stranger', 'x')).toBe(false)
    for (const peerId of ['stranger', 'old']) expect(here.relay(alice, { ...packet, peerId })).toBe(false)
    alice.leave(true)
    for (const member of [near, far]) {
      await member.take('peer-left')
      expect(member.inbox.all.slice(-3)).toEqual([
        { type: 'signal', from: 'alice', data: 'a\nb' },
        { type: 'packet', peerId: 'alice', ...packet },
        { type: 'peer-left', peerId: 'alice' },
      ])
    }
  })

  test('keeps any text as it is', async () => {
    const [here, there] = await open()
    for (const text of ['\ud800', '\udfff', '\0', 'a b\n"\\', '__proto__', 'null', '12', '*', 'ü😀/']) {
      const alice = await enter(here, text, { room: text })
      await alice.register(text)
      const bob = await enter(there, 'bob', { room: text })
      expect(bob.answer).toMatchObject({ roomId: text, peers: [{ peerId: text }] })
      there.signal(bob, text, text)
      expect((await alice.take('signal')).data).toBe(text)
    }
  })

  test('[N1] gives each of 1,000 founding races one winner', async () => {
    const [here, there] = await open()
    const winners = new Set<string>()
    const race = async (number: number): Promise<void> => {
      const room = `room ${number}`
      const racers = await Promise.all([here, there, there].map((at, index) => enter(at, `${index}`, { room })))
      const inTurn = number % 2 === 0 ? racers : [...racers].reverse()
      await Promise.all(inTurn.map((racer) => racer.register(racer.peerId)))
      const { roomId } = (await enter(here, 'late', { room })).answer
      const told = racers.flatMap(({ inbox }) => inbox.all.flatMap((h) => (h.type === 'registered' ? h.roomId : [])))
      expect(new Set(told)).toEqual(new Set([roomId]))
      winners.add(String(roomId))
    }
    for (let first = 0; first < 1_000; first += 20)
      await Promise.all(Array.from({ length: 20 }, (_, n) => race(first + n)))
    expect(foundings).toBe(1_000)
    expect(winners.size).toBeGreaterThan(1)
  })

  test('[N1] lets a new id wait until the server has settled, but not an existing one', async () => {
    const [here, there] = await open({}, 2_000)
    const [founder, member] = [await enter(here, 'founder'), await enter(there, 'member')]
    const other = await enter(there, 'other', { room: 'another room' })
    now = 500
    expect(await founder.register('new')).toEqual({ type: 'wait', ms: 1_500 })
    expect(await member.register('old', true)).toEqual({ type: 'registered', roomId: 'old' })
    expect((await founder.take('registered')).roomId).toBe('old')
    now = 1_999
    expect(await other.register('new')).toEqual({ type: 'wait', ms: 1 })
    now = 2_000
    expect(await other.register('new')).toEqual({ type: 'registered', roomId: 'new' })
  })

  test('[N1] settles longer once a peer of an earlier run is back, and gives a late one time', async () => {
    const [here, there] = await open({}, 2_000)
    const founder = await enter(here, 'founder')
    await enter(there, 'moved', { lastServerId: founder.answer.serverId })
    expect(await founder.register('new')).toEqual({ type: 'wait', ms: 2_000 })
    await enter(there, 'other', { room: 'another room', lastServerId: 'earlier' })
    expect(await founder.register('new')).toEqual({ type: 'wait', ms: 8_000 })
    now = 10_000
    await enter(there, 'late', { lastServerId: 'earlier' })
    expect(await founder.register('new')).toEqual({ type: 'wait', ms: 2_000 })
  })

  for (const [isGoodbye, keptMs] of [
    [true, 2_000],
    [false, 60_000],
  ] as const) {
    test(`[N1] keeps the id for ${keptMs} ms after the last holder ${isGoodbye ? 'left' : 'broke off'}`, async () => {
      const [here, there] = await open()
      const waiter = await enter(there, 'waiter')
      const [alice, bob] = [await enter(here, 'alice'), await enter(there, 'bob')]
      await alice.register('id')
      await bob.take('registered')
      await bob.register('id', true)
      bob.leave(true)
      for (const member of [alice, waiter]) await member.take('peer-left')
      now = 1e6
      alice.leave(isGoodbye)
      await waiter.take('peer-left')
      await waiter.take('registered')
      now += keptMs - 1
      expect(await waiter.register('new')).toMatchObject({ roomId: 'id' })
      now += 1
      expect(await waiter.register('new')).toMatchObject({ roomId: 'new' })
    })
  }

  test('[N1] tells each waiting peer once that the id is forgotten', async () => {
    const [here, there] = await open({ roomLeftMs: 20 })
    const waiters = [await enter(here, 'near'), await enter(there, 'far')]
    const alice = await enter(here, 'alice')
    await alice.register('id')
    alice.leave(true)
    for (const waiter of waiters) await waiter.take('peer-left')
    now = 20
    for (const waiter of waiters) await waiter.take('forgotten')
    expect((await enter(there, 'late')).answer.roomId).toBeNull()
    for (const { inbox } of waiters) {
      await vi.waitFor(() => expect(inbox.all.at(-1)).toMatchObject({ peerId: 'late' }), 20_000)
      expect(inbox.all.filter(({ type }) => type === 'forgotten')).toHaveLength(1)
    }
  })

  test('replaces the older connection of a peer, whose end and whose signals then change nothing', async () => {
    const [here, there] = await open({ peersPerRoom: 2 })
    const alice = await enter(here, 'alice')
    let old = await enter(here, 'bob')
    for (const at of [there, there, here]) {
      const young = await enter(at, 'bob')
      old.backend.signal(old, 'alice', 'old')
      expect(await old.take('refused')).toMatchObject({ reason: 'replaced' })
      expect(old.backend.signal(old, 'alice', 'old')).toBe(false)
      old.leave()
      at.signal(young, 'alice', 'young')
      await alice.inbox.take((heard): heard is Heard => heard.type === 'signal' && heard.data === 'young', 'a signal')
      expect(alice.inbox.all.at(-2)).toMatchObject({ type: 'peer-entered', peerId: 'bob' })
      here.signal(alice, 'bob', 'hello')
      await young.take('signal')
      old = young
    }
    expect(alice.inbox.all.filter(({ type }) => type === 'peer-left')).toEqual([])
  })

  test('[F2] refuses an earlier life, unless it still dials 2 s after its first refusal', async () => {
    const [here, there] = await open()
    const incarnation = Number.MAX_SAFE_INTEGER - 1
    await enter(here, 'bob', { incarnation: incarnation + 1 })
    for (now of [60_000, 61_999]) {
      await expect(enter(there, 'bob', { incarnation })).rejects.toThrow('replaced: a later life')
    }
    now = 62_000
    await enter(there, 'bob', { incarnation })
  })

  test('frees the place of a member that leaves before its answer', async () => {
    const [here, there] = await open({ peersPerRoom: 2 })
    const alice = await enter(here, 'alice')
    dial(there, 'hasty').leave()
    await alice.take('peer-left')
    expect((await enter(there, 'bob')).answer.peers).toMatchObject([{ peerId: 'alice' }])
    await expect(enter(here, 'carol')).rejects.toThrow('room-full: expected at most 2 peers in a room')
  })

  /** A keeper registers the room, and its connection breaks. */
  async function keepAndBreak(backend: Backend, room: string, keeperAddress = '192.0.2.1'): Promise<void> {
    const keeper = await enter(backend, 'one', { room, keeperAddress })
    await keeper.register('id', true)
    keeper.leave()
    // Its answer comes after the leave has been handled.
    await backend.free(room, 'another keeper')
    now += 2_000
  }

  const mustWait = { type: 'wait', ms: 2_000, message: expect.stringContaining('a keeper has stored this room') }

  test('[M7] lets no page found a room whose keeper is gone, until the keeper is back', async () => {
    const [here, there] = await open()
    await keepAndBreak(here, 'room')
    const ben = await enter(there, 'ben')
    expect(ben.answer).toMatchObject({ roomId: null, kept: true })
    expect(await ben.register('new')).toEqual(mustWait)
    now += 1e9
    expect(await ben.register('new')).toEqual(mustWait)
    await (await enter(here, 'one', { keeperAddress: '192.0.2.1' })).register('id', true)
    expect((await ben.take('registered')).roomId).toBe('id')
  })

  test('[M7] lets members meet without their keeper, and remembers no keeper that never had the room', async () => {
    const [here, there] = await open()
    await keepAndBreak(here, 'room')
    expect(await (await enter(there, 'ann')).register('id', true)).toEqual({ type: 'registered', roomId: 'id' })
    ;(await enter(here, 'empty', { room: 'unused', keeperAddress: '192.0.2.1' })).leave()
    expect(await (await enter(here, 'ben', { room: 'unused' })).register('new')).toMatchObject({ roomId: 'new' })
  })

  test('[M7] frees a name for the operator or its own keeper, unless a keeper has it open', async () => {
    const [here, there] = await open()
    const keeper = await enter(here, 'one', { keeperAddress: '192.0.2.1' })
    await keeper.register('id', true)
    expect(await there.free('room', undefined)).toBe('online')
    keeper.leave(true)
    expect([await here.free('room', 'keeper-two'), await there.free('room', 'keeper-one')]).toEqual([
      'unknown',
      'freed',
    ])
    expect(await there.free('room', undefined)).toBe('unknown')
    await keepAndBreak(here, 'a b\ud800')
    expect(await there.free('a b\ud800', undefined)).toBe('freed')
    for (const room of ['room', 'a b\ud800'])
      expect(await (await enter(there, 'ben', { room })).register('new')).toMatchObject({ roomId: 'new' })
  })

  test('[M7] bounds the kept names of an address and of all, at the cost of the address with the most', async () => {
    const [here] = await open({ rooms: 4, roomsPerAddress: 3 })
    const kept = async (...rooms: string[]): Promise<string[]> => {
      const found: string[] = []
      for (const room of rooms) {
        const page = await enter(here, 'page', { room })
        if (page.answer.kept) found.push(room)
        page.leave()
      }
      return found
    }
    await keepAndBreak(here, 'real')
    for (const room of ['d', 'c', 'b', 'd', 'a']) await keepAndBreak(here, room, '2001:db8:0:0::/64')
    expect(await kept('real', 'a', 'b', 'c', 'd')).toEqual(['real', 'a', 'b', 'd'])
    await keepAndBreak(here, 'later', '192.0.2.10')
    expect(await kept('real', 'later', 'a', 'b', 'd')).toEqual(['real', 'later', 'a', 'd'])
  })

  test('[W6] remembers the last 1,000 removals of a room, each user once', async () => {
    const [here, there] = await open()
    await Promise.all(Array.from({ length: 1_001 }, (_, user) => here.remove('room', String(user))))
    now = 5_000
    await here.remove('room', '7')
    const removals = await there.removalsOf('room')
    expect(removals).toHaveLength(1_000)
    expect(removals[0]).toEqual({ user: '1', endsAt: 4_000, ms: 0 })
    expect(removals.at(-1)).toEqual({ user: '7', endsAt: 9_000, ms: 4_000 })
    expect(await there.removalsOf('other')).toEqual([])
  })

  test('makes space by dropping the empty room that is forgotten first, never one in use', async () => {
    const [here] = await open({ rooms: 2 })
    const [one, two] = [await enter(here, 'a', { room: 'one' }), await enter(here, 'a', { room: 'two' })]
    for (const member of [one, two]) await member.register(member.room)
    await expect(enter(here, 'a', { room: 'three' })).rejects.toThrow('server-full: expected at most 2 rooms')
    one.leave()
    two.leave(true)
    await enter(here, 'a', { room: 'three' })
    expect((await enter(here, 'a', { room: 'one' })).answer.roomId).toBe('one')
  })
})

// @vitest-environment jsdom
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { Host } from '../host/host.js'
import { createSecret, forget, type JoinOptions, join, type Room } from '../index.js'
import { createNetwork, type TestNetwork, type TestPage } from './index.js'

let network: TestNetwork
beforeEach(() => {
  network = createNetwork()
})
afterEach(async () => {
  vi.useRealTimers()
  vi.restoreAllMocks()
  await network.close()
})

type Three<T> = [T, T, T]

async function three(options: JoinOptions = {}): Promise<{ pages: Three<TestPage>; rooms: Three<Room> }> {
  const pages: Three<TestPage> = [network.page('a'), network.page('b'), network.page('c')]
  const rooms = [
    await pages[0].join('r', options),
    await pages[1].join('r', options),
    await pages[2].join('r', options),
  ]
  await network.settle()
  return { pages, rooms: rooms as Three<Room> }
}

const rolesIn = (room: Room) => room.members.current.map(({ role }) => role).sort()

describe('settle', () => {
  it('can be passed on, as `heal` and `close` can', async () => {
    const { heal, settle, close } = network
    heal()
    await settle()
    await close()
    expect(() => network.page()).toThrow(/closed/)
  })

  it('waits for voters, and for a leader in the majority', async () => {
    const { rooms } = await three()
    const [a, b, c] = rooms
    expect(rolesIn(c)).toEqual(['voter', 'voter', 'voter'])
    expect(b.leader).toBe(a.peerId)
    network.partition(['a'])
    await network.settle()
    expect(rooms.map(({ status }) => status)).toEqual(['no-quorum', 'ready', 'ready'])
    await b.store.set('k', Uint8Array.of(1))
    network.heal()
    await network.settle()
    expect(await a.store.get('k', { consistency: 'local' })).toMatchObject({ value: Uint8Array.of(1) })
  })

  it.runIf(isThorough)('waits for the late voters of a larger room', async () => {
    const { rooms } = await three()
    await Promise.all([network.page().join('r'), network.page().join('r')])
    await network.settle()
    expect(rolesIn(rooms[0])).toEqual(Array(5).fill('voter'))
  })

  it.runIf(isThorough)('sees the cut in a room that was idle', async () => {
    const { rooms } = await three()
    await network.advance(40_000)
    network.partition(['a'])
    await network.settle()
    expect(rooms.map(({ status }) => status)).toEqual(['no-quorum', 'ready', 'ready'])
  })

  it('resolves while a lock is held, a request waits and a page waits for a member', async () => {
    const [a, b] = (await three()).rooms
    const lock = await a.locks.acquire('x')
    void b.locks.acquire('x')
    const invited = await network.page().join('other', { create: false, until: 'local', onWaiting: () => {} })
    await network.settle()
    expect([lock.state, invited.status]).toEqual(['held', 'joining'])
  })

  it('completes a join with a secret that was not awaited, on a slow line', async () => {
    await using slow = createNetwork({ latency: 150 })
    const secret = await createSecret('r')
    const rooms: Room[] = []
    for (const page of [slow.page(), slow.page()]) void page.join('r', { secret }).then((room) => rooms.push(room))
    await slow.settle()
    expect(rooms.map(rolesIn)).toEqual([
      ['voter', 'voter'],
      ['voter', 'voter'],
    ])
  })

  it('waits for a large message', async () => {
    const [a, b] = (await three()).rooms
    const sizes: number[] = []
    b.channel<Uint8Array>('files').listen((bytes) => sizes.push(bytes.length))
    const channel = a.channel<Uint8Array>('files')
    await network.settle()
    void channel.send(new Uint8Array(2_000_000))
    await network.settle()
    expect(sizes).toEqual([2_000_000])
  })

  it('names the room that never rests', async () => {
    const room = await network.page().join('busy')
    const lock = await room.locks.acquire('x')
    const keepAsking = async (): Promise<void> => {
      while (lock.state === 'held') await room.locks.acquire('x', { timeout: 500 }).catch(() => {})
    }
    void keepAsking()
    await expect(network.settle()).rejects.toMatchObject({
      name: 'TimeoutError',
      message: expect.stringMatching(/"busy" is not at rest: its pages keep/),
    })
  })

  it.runIf(isThorough)(
    'names the pages that keep writing, also if a write is on its way at the last look',
    async () => {
      await using slow = createNetwork({ latency: 100 })
      const [leader] = [await slow.page().join('busy'), await slow.page().join('busy')]
      const keepWriting = async (): Promise<void> => {
        for (let count = 0; ; count++) await leader.store.set('count', count)
      }
      await slow.settle()
      keepWriting().catch(() => {})
      await expect(slow.settle()).rejects.toThrow(/its pages keep/)
    },
  )
})

describe('a page', () => {
  it('that crashes keeps its lock for the lease, and can still be left', async () => {
    const { pages, rooms } = await three({ linger: 0 })
    await rooms[0].locks.acquire('x')
    pages[0].crash()
    await network.settle()
    expect(await rooms[1].locks.acquire('x', { ifAvailable: true })).toBeNull()
    await network.advance(12_000)
    expect(await rooms[1].locks.acquire('x', { ifAvailable: true })).not.toBeNull()
    await rooms[0].leave()
    await expect(pages[0].join('r')).rejects.toThrow(/has ended/)
  })

  it('that closes behind a partition says no goodbye across it', async () => {
    const { pages, rooms } = await three()
    await rooms[2].locks.acquire('x')
    network.partition(['c'])
    pages[2].close()
    await network.settle()
    expect(await rooms[1].locks.acquire('x', { ifAvailable: true })).toBeNull()
  })

  it('that closes leaves its last variables to the next tab', async () => {
    const page = network.page()
    const room = await page.join('r')
    const saved = room.variable('v').set('last')
    page.close()
    await saved
    const variable = (await network.page(page.browser).join('r')).variable('v')
    await network.settle()
    expect(variable.current).toBe('last')
  })

  it('that is frozen hears of changes when it thaws', async () => {
    const { pages, rooms } = await three()
    const variable = rooms[2].variable('v', { initial: 0 })
    variable.subscribe(() => {})
    await variable.loaded
    pages[2].freeze(8_000)
    await rooms[0].variable('v').set(1)
    await network.settle()
    expect(variable.current).toBe(0)
    await network.advance(8_000)
    await network.settle()
    expect(variable.current).toBe(1)
  })

  it('shares a peer among its handles, which lingers in virtual time', async () => {
    const other = await network.page().join('r')
    const page = network.page()
    const [one, two] = await Promise.all([page.join('r', { linger: 20_000 }), page.join('r')])
    expect(one.peerId).toBe(two.peerId)
    await Promise.all([one.leave(), two.leave()])
    await network.settle()
    expect(other.members.current).toHaveLength(2)
    await network.advance(21_000)
    expect(other.members.current).toHaveLength(1)
  })

  it('shares disk and browser id with the tabs of its browser', async () => {
    const first = network.page('a')
    const [one, two] = [await first.join('r'), await network.page('a').join('r')]
    await one.store.set('k', 1)
    expect(new Set(two.members.current.map(({ browserId }) => browserId)).size).toBe(1)
    first.crash()
    expect(await two.store.get('k')).toMatchObject({ value: 1 })
  })

  it('in memory stores nothing', async () => {
    const page = network.page()
    const room = await page.join('r', { storage: 'memory' })
    await Promise.all([room.store.set('k', 1), room.variable('v').set(1)])
    expect(room.settings.storage).toBe('memory')
    page.close()
    const next = await network.page(page.browser).join('r')
    const variable = next.variable('v')
    await variable.loaded
    expect([await next.store.get('k'), variable.current]).toEqual([undefined, undefined])
  })

  it('that is installed serves join and forget of comity, until it is disposed', async () => {
    const [under, over] = [network.page(), network.page()]
    under.install()
    const installation = over.install()
    expect((await join('r')).peerId).toBe((await over.join('r')).peerId)
    await expect(forget('r', { acceptDataLoss: true })).rejects.toMatchObject({ code: 'conflict' })
    installation.dispose()
    installation.dispose()
    expect((await join('r')).peerId).toBe((await under.join('r')).peerId)
    await network.close()
    await expect(join('r')).rejects.toMatchObject({ name: 'UnsupportedError' })
  })
})

describe('rooms', () => {
  it('are apart by name and by secret', async () => {
    const [secret, another] = [await createSecret('r'), await createSecret('r')]
    const room = await network.page().join('r', { secret })
    await room.store.set('k', 1)
    const asked: [string, JoinOptions][] = [
      ['r', { secret }],
      ['r', { secret: another }],
      ['r', {}],
      ['s', {}],
    ]
    const found = asked.map(async ([name, options]) => (await network.page().join(name, options)).store.get('k'))
    expect((await Promise.all(found)).map((entry) => entry?.value)).toEqual([1, undefined, undefined, undefined])
    await expect(network.page().join('s', { secret })).rejects.toMatchObject({ name: 'RoomAuthError' })
  })

  it('are forgotten once no tab of the browser has them open', async () => {
    const secret = await createSecret('r')
    const [page, tab] = [network.page('a'), network.page('a')]
    const room = await tab.join('r', { secret, linger: 0 })
    await Promise.all([room.store.set('k', 1), room.variable('v').set(1)])
    await expect(page.forget('r', { secret, acceptDataLoss: true })).rejects.toMatchObject({ code: 'conflict' })
    await room.leave()
    await page.forget('r', { secret, acceptDataLoss: true })
    const next = await tab.join('r', { secret })
    const variable = next.variable('v')
    await variable.loaded
    expect([await next.store.get('k'), variable.current]).toEqual([undefined, undefined])
    expect(next.peerId).not.toBe(room.peerId)
  })

  it("go on apart with partition: 'continue', and merge", async () => {
    const [a, b] = (await three({ partition: 'continue', onWaiting: () => {} })).rooms
    network.partition(['a'])
    const written = Promise.all([a.store.set('of a', 1), b.store.set('of b', 2)])
    await network.advance(25_000)
    await written.catch(() => a.store.set('of a', 1))
    network.heal()
    await network.settle()
    expect([await b.store.get('of a'), await a.store.get('of b')]).toMatchObject([{ value: 1 }, { value: 2 }])
  })
})

describe('a network', () => {
  it('runs under fake timers, and overlapping skips add up', async () => {
    vi.useFakeTimers()
    const room = await network.page().join('r')
    await room.locks.acquire('x')
    const waited = room.locks.acquire('x', { timeout: 19_000 }).catch((error: Error) => error.name)
    await Promise.all([network.advance(10_000), network.advance(10_000)])
    expect(await Promise.race([waited, 'still waiting'])).toMatch(/Timeout/)
    expect(vi.getTimerCount()).toBe(0)
  })

  it('takes its ids from the seed', async () => {
    const idOf = async (seed: string): Promise<string> => {
      await using seeded = createNetwork({ seed })
      return (await seeded.page().join('r')).peerId
    }
    expect(await idOf('1')).toBe(await idOf('1'))
    expect(await idOf('1')).not.toBe(await idOf('2'))
  })

  it('reports an uncaught error of a peer', async () => {
    const logged = new Promise((resolve) => vi.spyOn(console, 'error').mockImplementation(resolve))
    const room = await network.page().join('r')
    vi.spyOn(Host.prototype, 'notice').mockImplementation(() => {
      throw new Error('a planted bug')
    })
    void room.locks.acquire('x')
    expect(await logged).toMatch(/has stopped/)
    await expect(network.advance(1)).rejects.toThrow('a planted bug')
    await expect(network.settle()).rejects.toThrow('a planted bug')
    await expect(network.close()).rejects.toThrow('a planted bug')
  })

  it('names wrong arguments', async () => {
    const page = network.page('a')
    expect(() => createNetwork({ seed: 1 as never })).toThrow(/options.seed: expected a string/)
    expect(() => createNetwork({ latency: -1 })).toThrow(/options.latency: expected 0 to 1000/)
    expect(() => network.page(1 as never)).toThrow(/browser: expected a string/)
    expect(() => network.partition('a' as never)).toThrow(/groups\[0\]: expected an array/)
    expect(() => network.partition(['b'])).toThrow(/no page has the browser "b"/)
    expect(() => network.partition(['a'], ['a'])).toThrow(/in an earlier group/)
    expect(() => page.freeze(Number.NaN)).toThrow(RangeError)
    await expect(network.advance(Number.POSITIVE_INFINITY)).rejects.toThrow(RangeError)
    await expect(page.join('r', { signaling: 'ftp://x' })).rejects.toThrow(/signaling/)
    await network.close()
    expect(() => network.page()).toThrow(/is closed/)
    await expect(network.settle()).rejects.toThrow(/is closed/)
  })
})

it('`forget` without a secret rejects while the room may be a private one of the browser', async () => {
  const [page, other, secret] = [network.page(), network.page(), await createSecret('private')]
  const options = { acceptDataLoss: true } as const
  await (await page.join('open')).leave()
  await page.forget('never', options)
  await (await page.join('private', { secret })).leave()

  await expect(page.forget('private', options)).rejects.toThrow(/^options.secret: /)
  await other.forget('private', options)
  for (const _ of [1, 2]) await page.forget('open', options)
  for (const _ of [1, 2]) await page.forget('private', { ...options, secret })
  await page.forget('private', options)
})

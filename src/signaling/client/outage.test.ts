import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { FakePlatform, type FakeSocket, TestClient } from '../test-kit.js'
import { TransportChannel } from '../transport/channel.js'
import { Bus } from '../transport/test-bus.js'

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms)

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** A page whose servers answer only what the test lets them. A server named `refusing` refuses each dial. */
function open(names: string[], bus?: Bus, peerId = 'ann') {
  const sockets = new FakePlatform()
  const client = new TestClient(
    names.map((name) => `ws://${name}`),
    peerId,
    {
      now: Date.now,
      random: () => (peerId === 'ann' ? 0.3 : 0.7),
      transports: bus && ((settings) => new TransportChannel([bus], null, settings)),
      createSocket: (url) => {
        const socket = sockets.createSocket(url)
        if (url.includes('refusing')) setTimeout(() => socket.fail(), 1)
        return socket
      },
    },
  )
  client.connect()
  onTestFinished(() => client.close())
  const at = (name: string) => sockets.sockets.filter(({ url }) => url === `ws://${name}`).at(-1) as FakeSocket
  const page = {
    client,
    at,
    /** The id of the room in which the page ends. */
    room: undefined as string | undefined,
    isForgotten: () => client.events.all.some(({ type }) => type === 'forgotten'),
  }
  // As a worker does it.
  const settle = async () => {
    page.room = (await client.lookUp()) ?? (await client.register(`of ${peerId}`, false))
    if (page.room !== `of ${peerId}`) client.expect(page.room)
  }
  settle().catch(() => {})
  return page
}

/** Enters an empty room, and accepts the id that the page then registers. */
async function accept(socket: FakeSocket): Promise<void> {
  socket.enter()
  await pass(0)
  const asked = socket.sent.at(-1)
  if (asked?.type !== 'register') expect.unreachable(`expected register, got ${asked?.type}`)
  socket.receive({ type: 'registered', roomId: asked.roomId })
}

describe('[N1] a new room beside servers that are down', () => {
  it.each([
    [['refusing', 'live']],
    [['live', 'hanging']],
    [['refusing', 'hanging', 'live']],
    [['refusing-1', 'live', 'refusing-2']],
  ])('is founded through the live one of %j, and the page hears why it waits', async (names) => {
    const ann = open(names)
    await accept(ann.at('live'))
    await pass(4_000)
    expect([ann.room, ann.client.objection]).toEqual([undefined, expect.stringMatching(/ws:..(refus|hang)ing/)])
    await pass(1_000)
    expect([ann.room, ann.client.objection]).toEqual(['of ann', undefined])
  })

  it('is founded at once through two of three', async () => {
    const ann = open(['hanging', 'one', 'two'])
    await accept(ann.at('one'))
    await accept(ann.at('two'))
    await pass(0)
    expect(ann.room).toBe('of ann')
  })

  it('is founded when the first server hangs after it has let the page in', async () => {
    const ann = open(['one', 'two'])
    ann.at('one').enter()
    ann.at('two').enter()
    await pass(7_000)
    expect(ann.at('two').sent.at(-1)).toMatchObject({ type: 'register', roomId: 'of ann' })
    ann.at('two').receive({ type: 'registered', roomId: 'of ann' })
    await pass(0)
    expect(ann.room).toBe('of ann')
  })

  it('is registered at the other server when that is back', async () => {
    const ann = open(['live', 'hanging'])
    await accept(ann.at('live'))
    await pass(6_000)
    ann.at('hanging').enter()
    expect(ann.at('hanging').sent.at(-1)).toEqual({ type: 'register', roomId: 'of ann', existing: true })
  })

  it('waits for the second server after an outage of both', async () => {
    const ann = open(['one', 'two'])
    await pass(6_000)
    await accept(ann.at('one'))
    await pass(1_000)
    expect(ann.room).toBeUndefined()
    ann.at('two').enter('earlier')
    await pass(0)
    expect(ann.room).toBe('earlier')
  })

  it.each(['refusing', 'hanging'])('is founded once by two pages over a transport beside a %s one', async (name) => {
    const bus = new Bus()
    const pages = [open([name], bus), open([name], bus, 'ben')]
    await pass(4_900)
    expect(pages.map(({ room }) => room)).toEqual([undefined, undefined])
    await pass(3_500)
    expect(pages.map(({ room }) => room)).toEqual(['of ann', 'of ann'])
  })
})

describe('[N1] a server that knows the room wins', () => {
  it('at once beside one that refuses', async () => {
    const ann = open(['refusing', 'live'])
    ann.at('live').enter('old')
    await pass(10)
    expect(ann.room).toBe('old')
  })

  it('beside one that hangs, until it forgets the room', async () => {
    const ann = open(['hanging', 'live'])
    ann.at('live').enter('old')
    await pass(10_000)
    expect([ann.room, ann.isForgotten()]).toEqual(['old', false])
    ann.at('live').receive({ type: 'forgotten' })
    expect(ann.isForgotten()).toBe(true)
  })

  it('also after it has gone down', async () => {
    const ann = open(['one'], new Bus())
    ann.at('one').enter('old')
    await pass(0)
    ann.at('one').fail()
    await pass(60_000)
    expect([ann.room, ann.isForgotten()]).toEqual(['old', false])
  })

  it('when it comes back during a claim, which the page then drops', async () => {
    const bus = new Bus()
    const ann = open(['hanging'], bus)
    await pass(6_000)
    expect(ann.client.isClaiming).toBe(true)
    ann.at('hanging').enter('old')
    await pass(5_000)
    expect(ann.room).toBe('old')
    expect(bus.published.filter(({ message }) => message.includes('"has":"of ann"'))).toEqual([])
  })

  it('with the other servers, against the id that the page has heard first', async () => {
    const ann = open(['hanging', 'live'])
    ann.at('live').enter('second')
    await pass(6_000)
    ann.at('hanging').enter('first')
    expect([ann.room, ann.isForgotten()]).toEqual(['second', true])
  })

  it.each([[['live', 'kept']], [['live', 'other', 'kept']]])(
    'by its objection among %j, also after it has gone down',
    async (names) => {
      const ann = open(names)
      for (const name of names) ann.at(name).enter()
      await pass(0)
      for (const name of names.slice(0, -1)) ann.at(name).receive({ type: 'registered', roomId: 'of ann' })
      ann.at('kept').receive({ type: 'wait', ms: 1_000, message: 'the room has a keeper' })
      await pass(500)
      expect([ann.room, ann.client.objection]).toEqual([undefined, 'the room has a keeper'])
      ann.at('kept').fail()
      await pass(10_000)
      expect([ann.room, ann.client.objection]).toEqual([undefined, expect.stringContaining('ws://kept')])
      ann.at('kept').enter('the kept room')
      await pass(0)
      expect(ann.room).toBe('the kept room')
    },
  )

  it.each(['room-full', 'unauthorized'])('by the refusal %s, beside a transport', async (code) => {
    const ann = open(['one'], new Bus())
    for (let second = 0; second < 15; second += 1) {
      ann.at('one').receive({ type: 'error', code, message: 'not this page' })
      await pass(1_000)
    }
    expect([ann.room, ann.client.objection]).toEqual([undefined, expect.stringContaining('not this page')])
  })
})

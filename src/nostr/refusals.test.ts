/** The transport against relays in memory, on a fake clock. */
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { nostr } from './index.js'
import {
  khatru,
  membersOnly,
  nostrRsRelay,
  noteguard,
  open,
  type Policy,
  proofOfWork,
  strfry,
} from './test-policies.js'
import { FakeRelay, FakeSocket } from './test-sockets.js'

beforeEach(() => void vi.useFakeTimers({ now: 1_800_000_000_000 }))
afterEach(() => void vi.useRealTimers())

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms)
const [minute, hour] = [60_000, 3_600_000]
const saying = (text: string): Policy => ({ ...open, event: () => text })

type Outcome = 'pending' | 'done' | { message: string; retryAfter?: number }

/** What has become of a call after `ms`. */
async function outcomeOf(call: void | Promise<void>, ms: number): Promise<Outcome> {
  let outcome: Outcome = 'pending'
  Promise.resolve(call).then(
    () => (outcome = 'done'),
    ({ message, retryAfter }) => (outcome = { message, retryAfter }),
  )
  await pass(ms)
  return outcome
}

function pageAt(...relays: { url: string }[]) {
  const [heard, told]: [string[], string[]] = [[], []]
  const transport = nostr({
    relays: relays.map(({ url }) => url),
    WebSocket: FakeSocket,
    onRefusal: (text) => told.push(text),
  })
  const onReconnect = vi.fn()
  const subscribe = (topic = 'a', { signal } = new AbortController()) =>
    outcomeOf(
      transport.subscribe(topic, (message) => heard.push(message), { signal, onReconnect }),
      100,
    )
  const publish = (message = 'hello', ms = 500, topic = 'a') => outcomeOf(transport.publish(topic, message), ms)
  const trouble = (): string => Reflect.get(transport, Symbol.for('comity.trouble'))('a')
  return { transport, heard, told, onReconnect, subscribe, publish, trouble }
}

const quote = ({ url }: FakeRelay, text: string): string => `the Nostr relay ${url} says "${text}"`
const about = (ms: number) => expect.toSatisfy((given: number) => given > ms - 1_000 && given <= ms)
const ways = ['OK', 'NOTICE', 'CLOSED', 'closing'] as const

describe.each(ways)('a refusal by %s', (refusesBy) => {
  it.each(['rate-limited: slow', 'banned: wait'])('pauses after "%s", and longer if it repeats', async (text) => {
    const relay = Object.assign(new FakeRelay(saying(text)), { refusesBy })
    const page = pageAt(relay)
    await page.subscribe()
    for (const [i, pause] of [minute, 2 * minute, 4 * minute].entries()) {
      expect(await page.publish()).toEqual({ message: quote(relay, text), retryAfter: about(pause) })
      await pass(pause - 2_000)
      expect(await page.publish('early', 0)).toEqual({ message: quote(relay, text), retryAfter: about(2_000) })
      expect(relay.counts).toMatchObject({ events: i + 1, sockets: refusesBy === 'closing' ? i + 1 : 1 })
      await pass(1_600)
    }
    relay.policy = open
    expect(await page.publish()).toBe('done')
    relay.policy = saying(text)
    expect(await page.publish()).toMatchObject({ retryAfter: about(minute) })
  })

  it.each(['pow: 28', 'blocked: no', 'restricted: pay', 'ERROR: auth-required: log in'])(
    'drops the relay for all rooms after "%s"',
    async (text) => {
      const relay = Object.assign(new FakeRelay(saying(text)), { refusesBy })
      const page = pageAt(relay)
      await page.subscribe('b')
      await page.subscribe()
      const refusal = { message: quote(relay, text), retryAfter: Number.POSITIVE_INFINITY }
      expect(await page.publish()).toEqual(refusal)
      await pass(hour)
      expect([await page.publish('hello', 0, 'b'), await page.subscribe('c')]).toEqual([refusal, refusal])
      expect([relay.counts, relay.sockets.size]).toEqual([{ events: 1, requests: 2, sockets: 2 }, 0])
      expect([page.told, vi.getTimerCount()]).toEqual([[refusal.message], 0])
    },
  )
})

it('a paused relay still delivers, and the other relay takes the events', async () => {
  const [strict, sound] = [new FakeRelay(saying('rate-limited: slow')), new FakeRelay()]
  const page = pageAt(strict, sound)
  await page.subscribe()
  expect([await page.publish('one'), await page.publish('two')]).toEqual(['done', 'done'])
  strict.publish('three')
  await pass(100)
  expect([page.heard, strict.counts]).toEqual([['one', 'two', 'three'], { events: 1, requests: 1, sockets: 1 }])
})

it('a pause outlives its subscription', async () => {
  const relay = new FakeRelay(saying('rate-limited: slow'))
  const [page, first] = [pageAt(relay), new AbortController()]
  await page.subscribe('a', first)
  await page.publish()
  first.abort()
  expect([await page.subscribe(), relay.counts.sockets]).toMatchObject([{ retryAfter: about(minute) }, 1])
  relay.policy = open
  await pass(minute)
  expect(await page.publish()).toBe('done')
})

it('a subscription that was refused for its rate is asked for again on the same socket', async () => {
  const relay = new FakeRelay({ ...open, request: () => 'rate-limited: slow' })
  const page = pageAt(relay)
  expect(await page.subscribe()).toMatchObject({ retryAfter: about(minute) })
  relay.policy = open
  await pass(minute)
  expect([await page.publish(), page.heard]).toEqual(['done', ['hello']])
  expect(relay.counts).toEqual({ events: 1, requests: 2, sockets: 1 })
})

it.each(['OK', 'NOTICE', 'CLOSED'] as const)('an unknown refusal by %s costs few events and no socket', async (way) => {
  const relay = Object.assign(new FakeRelay(saying('error: the disk is full')), { refusesBy: way })
  const page = pageAt(relay)
  await page.subscribe()
  for (let i = 0; i < 20; i++)
    expect(await page.publish('hello', 11_000)).toEqual({
      message: quote(relay, 'error: the disk is full'),
      retryAfter: expect.any(Number),
    })
  expect(relay.counts.events).toBeLessThan(10)
  expect(relay.counts.sockets).toBe(1)
})

it.each([
  ['noteguard', noteguard],
  ['khatru', khatru],
])('five pages behind one address that publish in bursts are not banned by %s', async (_name, make) => {
  const relay = new FakeRelay(make())
  const pages = Array.from({ length: 5 }, () => pageAt(relay))
  for (const page of pages) await page.subscribe()
  for (let round = 0; round < 20; round++) {
    for (const { transport } of pages) for (const message of 'abcd') transport.publish('a', message)?.catch(() => {})
    await pass(10_000)
  }
  expect([relay.policy.bans, relay.counts.sockets]).toEqual([0, 5])
  expect(relay.counts.events).toBeLessThan(60)
})

it('quotes each relay, also while one is silent', async () => {
  const [paid, closed, silent] = [new FakeRelay(proofOfWork), new FakeRelay(membersOnly), new FakeRelay()]
  silent.isSilent = true
  const page = pageAt(paid, closed, silent, { url: 'ws://127.0.0.1:0' })
  await page.subscribe()
  const texts = (silence: string): string =>
    [
      quote(paid, 'pow: 28 bits are needed'),
      quote(closed, 'auth-required: members only'),
      `the Nostr relay ${silent.url} ${silence}`,
      'the Nostr relay ws://127.0.0.1:0 cannot be dialed: Error: this page may not open it',
    ].join(', and ')
  expect([await page.publish('one', 4_000), page.trouble()]).toEqual(['pending', texts('has not answered')])
  expect(await page.publish('two', 6_000)).toEqual({
    message: texts('did not answer within 10000 ms'),
    retryAfter: expect.toSatisfy(Number.isFinite),
  })
})

it('sends the last events of a subscription that ends', async () => {
  const relay = new FakeRelay()
  const [ann, bob, leaving] = [pageAt(relay), pageAt(relay), new AbortController()]
  const staying = new AbortController()
  await bob.subscribe('a', staying)
  await ann.subscribe('a', leaving)
  for (const message of ['data', 'bye']) void ann.transport.publish('a', message)
  leaving.abort()
  await pass(100)
  staying.abort()
  await pass(100)
  expect([bob.heard, vi.getTimerCount()]).toEqual([['data', 'bye'], 0])
})

it('a replay is not delivered, also after a new dial', async () => {
  const relay = new FakeRelay(strfry())
  relay.publish('before')
  const page = pageAt(relay)
  await page.subscribe()
  for (const socket of relay.sockets) socket.close()
  relay.publish('meanwhile')
  await pass(2_000)
  relay.publish('live')
  await pass(100)
  expect([page.heard, relay.counts.sockets]).toEqual([['live'], 2])
})

describe('a quiet subscription', () => {
  it('outlasts a proxy that closes a socket after a silent minute, without an event or a request', async () => {
    const relay = Object.assign(new FakeRelay(), { idleMax: minute })
    const page = pageAt(relay)
    await page.subscribe()
    await pass(hour)
    expect([relay.counts, page.told]).toEqual([{ events: 0, requests: 1, sockets: 1 }, []])
    expect(page.onReconnect).not.toHaveBeenCalled()
  })

  it('outlasts that proxy before a relay that counts the CLOSE of no subscription as an error', async () => {
    const relay = Object.assign(new FakeRelay(), { idleMax: minute, countsErrors: true })
    const page = pageAt(relay)
    await page.subscribe()
    await pass(hour)
    expect(relay.counts).toMatchObject({ events: 0, sockets: 1 })
    expect(page.told).toEqual([])
    expect(await page.publish()).toBe('done')
  })

  it('is back within a second each time that its socket is cut, and says so', async () => {
    const relay = new FakeRelay()
    const page = pageAt(relay)
    await page.subscribe()
    for (let cuts = 1; cuts <= 8; cuts++) {
      await pass(20_000)
      for (const socket of relay.sockets) socket.close()
      await pass(1_000)
      expect([relay.counts.requests, page.onReconnect.mock.calls.length]).toEqual([cuts + 1, cuts])
    }
  })

  it('dials less and less often if each socket is cut at once', async () => {
    const relay = Object.assign(new FakeRelay(), { idleMax: 100 })
    await pageAt(relay).subscribe()
    await pass(minute)
    expect(relay.counts.sockets).toBeLessThan(17)
  })

  it.each(['online', 'visibilitychange'])('does not wait for its next dial after the event %s', async (type) => {
    const window = new EventTarget()
    vi.stubGlobal('addEventListener', window.addEventListener.bind(window))
    vi.stubGlobal('removeEventListener', window.removeEventListener.bind(window))
    onTestFinished(() => void vi.unstubAllGlobals())
    const relay = new FakeRelay()
    const page = pageAt(relay)
    await page.subscribe()
    FakeRelay.all.delete(relay.url)
    for (const socket of relay.sockets) socket.close()
    await pass(minute)
    FakeRelay.all.set(relay.url, relay)
    window.dispatchEvent(new Event(type))
    await pass(50)
    expect([page.onReconnect.mock.calls.length, relay.sockets.size]).toEqual([1, 1])
  })

  it('causes no endless hellos if a relay ends it at each event', async () => {
    const [broken, sound] = [Object.assign(new FakeRelay(saying('oops')), { refusesBy: 'closing' }), new FakeRelay()]
    const page = pageAt(broken, sound)
    page.onReconnect.mockImplementation(() => page.transport.publish('a', 'hello'))
    await page.subscribe()
    await page.publish()
    await pass(hour)
    expect(sound.counts.events).toBe(2)
  })
})

describe('a wrong clock', () => {
  const strfryAhead = (ahead: number): FakeRelay => Object.assign(new FakeRelay(strfry(noteguard())), { ahead })

  it.each([
    [90_000, 1],
    [hour, 2],
    [-hour, 2],
    [-16 * minute, 1],
    ...[-300, -171, -44, 12, 29, 133, 300].map((minutes) => [minutes * minute, 7]),
  ] as [number, number][])('that is %i ms slow is corrected after at most %i refusals', async (ahead, refusals) => {
    const relay = strfryAhead(ahead)
    const page = pageAt(relay)
    await page.subscribe()
    void page.transport.publish('a', 'one')?.catch(() => {})
    expect(await page.publish('two')).toBe('done')
    expect([page.heard, page.told]).toEqual([['one', 'two'], []])
    expect(relay.counts.events).toBeLessThanOrEqual(refusals + 2)
  })

  it.each([1, 5, 24])('that is %i hours fast is corrected at nostr-rs-relay', async (hours) => {
    const page = pageAt(Object.assign(new FakeRelay(nostrRsRelay), { ahead: -hours * hour }))
    await page.subscribe()
    expect([await page.publish(), page.told]).toEqual(['done', []])
  })

  it('that is slow is corrected at a relay that names only the lower end of its range', async () => {
    const text = 'invalid:the event created_at field is out of the acceptable range (-24h) for this relay'
    const event: Policy['event'] = (_, now, at = 0) => (now / 1_000 - at > 86_400 ? text : null)
    const page = pageAt(Object.assign(new FakeRelay({ ...open, event }), { ahead: 25 * hour }))
    await page.subscribe()
    expect([await page.publish(), page.told]).toEqual(['done', []])
  })

  it.each(['stored', 'live'])('that is a year off is corrected by the time of a %s event', async (kind) => {
    const relay = strfryAhead(-9_000 * hour)
    const page = pageAt(relay)
    if (kind === 'stored') relay.publish('other')
    await pass(290_000)
    await page.subscribe()
    if (kind === 'live') relay.publish('other')
    expect([await page.publish(), relay.counts.events]).toEqual(['done', 2])
  })

  it.each([
    ['slow', 9_000 * hour, 'invalid: ephemeral event expired'],
    ['fast', -9_000 * hour, 'invalid: created_at too late'],
  ])('that is a year %s is named, and works once it is set', async (word, ahead, text) => {
    const relay = strfryAhead(ahead)
    const page = pageAt(relay)
    await page.subscribe()
    const message = `${quote(relay, text)}: this device's clock seems to be ${word}, so check its date, time and time zone`
    expect(await page.publish()).toEqual({ message, retryAfter: about(minute) })
    expect([page.told, relay.counts.events]).toEqual([[message], 8])
    await pass(minute)
    expect([await page.publish(), relay.counts.events]).toMatchObject([{ message }, 9])
    relay.ahead = 0
    await pass(2 * minute)
    expect(await page.publish()).toBe('done')
  })

  it('that is set after its correction costs one more event', async () => {
    const relay = strfryAhead(hour)
    const page = pageAt(relay)
    await page.subscribe()
    await page.publish()
    vi.setSystemTime(Date.now() + hour)
    relay.ahead = 0
    expect([await page.publish(), relay.counts.events]).toEqual(['done', 5])
  })

  it('does not make a message count twice, or drop a relay that says "blocked:"', async () => {
    const event: Policy['event'] = (_, now, at = 0) => (now / 1_000 - at > 60 ? 'blocked: event too old' : null)
    const [strict, lax] = [Object.assign(new FakeRelay({ ...open, event }), { ahead: 90_000 }), new FakeRelay()]
    const page = pageAt(strict, lax)
    await page.subscribe()
    await page.publish()
    await page.publish()
    expect([page.heard, page.told, strict.counts.events]).toEqual([['hello', 'hello'], [], 3])
  })
})

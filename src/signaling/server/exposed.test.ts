/** What a server needs to stand on the internet. Every client is on loopback; other addresses come from `X-Forwarded-For`. */
import { once } from 'node:events'
import { get } from 'node:http'
import { connect, type Socket } from 'node:net'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Bench, enterMessage, within } from '../test-kit.js'

const bench = new Bench()
afterEach(() => {
  vi.useRealTimers()
  return bench.dispose()
})

/** Opens TCP sockets that send nothing, one after the other. */
async function silentSockets(url: string, count: number): Promise<Socket[]> {
  const sockets: Socket[] = []
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
  })
  while (sockets.length < count) {
    const socket = connect(Number(new URL(url).port), '127.0.0.1')
    sockets.push(socket.on('error', () => {}).resume())
    await once(socket, 'connect')
  }
  return sockets
}

const openOf = (sockets: readonly Socket[]): number => sockets.filter(({ closed }) => !closed).length

function healthOf(url: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    get(`${url.replace('ws:', 'http:')}/healthz`, (response) => resolve(response.resume().statusCode)).on(
      'error',
      reject,
    )
  })
}

/** `entered`, or the code of the refusal. */
async function answerTo(url: string, headers: Record<string, string>): Promise<string> {
  const client = await bench.raw(url, headers)
  client.send(enterMessage('room', crypto.randomUUID()))
  const answer = await client.inbox.take((_first): _first is typeof _first => true, 'an answer')
  return answer.type === 'error' ? answer.code : answer.type
}

describe('silent sockets', () => {
  it('count towards a limit for their address, and keep out neither pages nor /healthz', async () => {
    const { url } = await bench.server({ limits: { connections: 30, connectionsPerAddress: 20 } })
    const alice = await bench.entered(url, 'room', 'alice')
    const sockets = await silentSockets(url, 300)
    await expect.poll(() => openOf(sockets), { timeout: 5_000 }).toBeLessThanOrEqual(20)
    expect(await healthOf(url)).toBe(200)
    await bench.entered(url, 'room', 'bob')
    await alice.take('peer-entered')
  })

  it('have only the limit of the server behind a proxy, where the oldest gives way', async () => {
    const { url } = await bench.server({ trustProxy: 1, limits: { connections: 2, connectionsPerAddress: 1 } })
    const alice = await bench.entered(url, 'room', 'alice')
    const sockets = await silentSockets(url, 300)
    await expect.poll(() => openOf(sockets), { timeout: 5_000 }).toBeLessThanOrEqual(257)
    expect(openOf(sockets.slice(-257))).toBe(257)
    expect(await healthOf(url)).toBe(200)
    await alice.settle()
  })

  it('are cut after 10 s, and a connection is not', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const { url } = await bench.server()
    const sockets = await silentSockets(url, 2)
    sockets[1]?.write('GET /healthz HTTP/1.1\r\n')
    const alice = await bench.entered(url, 'room', 'alice')
    vi.advanceTimersByTime(9_999)
    await alice.settle()
    expect(openOf(sockets)).toBe(2)
    vi.advanceTimersByTime(1)
    vi.useRealTimers()
    await expect.poll(() => openOf(sockets), { timeout: 5_000 }).toBe(0)
    await alice.settle()
  })
})

describe('the limit for an address', () => {
  it.each([
    ['192.0.2.1:5000', '192.0.2.1:5001', '192.0.2.2:5000'],
    ['192.0.2.1', '::ffff:192.0.2.1', '::ffff:192.0.2.2'],
    ['::FFFF:c000:201', '64:ff9b::192.0.2.1', '64:ff9b::192.0.2.2'],
    ['2001:db8:0:1::1', '2001:0DB8:0:1:ffff:0:0:2', '2001:db8:0:2::1'],
    ['[2001:db8::1]:5000', '[2001:db8::2]', '[2001:db8:0:1::1]:5000'],
    ['2001:db8:0:1:1:2:3:4:5000', '2001:db8:0:1::', '2001:db8:0:2:1:2:3:4:5000'],
    ['fe80::1%eth0', 'fe80::2', '192.0.2.1'],
    ['unknown', '_hidden', '192.0.2.1'],
  ])('takes %s and %s for one, and %s for another', async (first, same, other) => {
    const { url } = await bench.server({ trustProxy: 1, limits: { connectionsPerAddress: 1 } })
    const answers: string[] = []
    for (const address of [first, same, other]) answers.push(await answerTo(url, { 'x-forwarded-for': address }))
    expect(answers).toEqual(['entered', 'address-full', 'entered'])
  })
})

it('[F2] lets a peer back in whose id another socket has named with a higher incarnation', async () => {
  const { url } = await bench.server()
  const alice = await bench.entered(url, 'room', 'alice')
  const bob = bench.client([url], 'bob', { incarnation: 3 })
  await bob.take('up')
  const other = await bench.entered(url, 'room', 'bob', { incarnation: Number.MAX_SAFE_INTEGER })
  // The same peer while it joins: it has to get in before `join` gives up.
  await bench.entered(url, 'room', 'carol', { incarnation: Number.MAX_SAFE_INTEGER })
  const carol = bench.client([url], 'carol', { incarnation: 3 })
  await expect
    .poll(() => [bob.events.all.filter(({ type }) => type === 'up').length, carol.up], { timeout: 15_000 })
    .toEqual([2, true])
  expect((await within(other.closed, 'close')).reason).toBe('replaced')
  expect(carol.events.all.map(({ type }) => type)).not.toContain('failed')
  alice.send({ type: 'signal', to: 'bob', data: 'hello' })
  expect(await bob.take('signal')).toMatchObject({ from: 'alice' })
})

describe('origins', () => {
  it.each([
    ['capacitor://localhost', 'capacitor://localhost', 'capacitor://other'],
    ['tauri://localhost/', 'tauri://localhost', 'http://localhost'],
    ['chrome-extension://abcdefgh', 'chrome-extension://abcdefgh', 'null'],
    ['safari-web-extension://AB-12', 'safari-web-extension://ab-12', 'safari-web-extension://ab-13'],
    ['moz-extension://*', 'moz-extension://0a1b-2c3d', 'https://0a1b-2c3d'],
    ['https://*.example.org', 'https://app.example.org', 'https://example.org'],
    ['https://*.example.org', 'https://a.b.example.org', 'https://app.example.org.other.example'],
    ['https://*.Example.org:443/', 'https://app.example.org', 'https://appexample.org'],
    ['https://*.example.org', 'https://app.example.org', 'http://app.example.org'],
    ['https://*.example.org:8443', 'https://app.example.org:8443', 'https://app.example.org'],
    ['https://*.example.org', 'https://app.example.org', 'https://other.example/.example.org'],
  ])('%s lets in %s, and not %s', async (allowed, own, foreign) => {
    const { url } = await bench.server({ origins: [allowed] })
    expect([await answerTo(url, { origin: own }), await answerTo(url, { origin: foreign })]).toEqual([
      'entered',
      'origin',
    ])
  })

  it.each([
    'https://app-*.example.org',
    'https://a.*.example.org',
    'https://*example.org',
    '*.example.org',
    'localhost:5173',
    'tauri://',
  ])('refuses to start with %s, which would match nothing', async (origin) => {
    await expect(bench.server({ origins: [origin] })).rejects.toThrow(/^origins: expected /)
  })

  it('names the origin of an app that it refuses', async () => {
    const onRefusedOrigin = vi.fn()
    const { url } = await bench.server({ origins: ['https://example.org'], onRefusedOrigin })
    await answerTo(url, { origin: 'capacitor://localhost' })
    expect(onRefusedOrigin.mock.calls).toEqual([['capacitor://localhost']])
  })
})

it('gives each metric one type, before its samples', async () => {
  const { url } = await bench.server()
  const text = await (await fetch(`${url.replace('ws:', 'http:')}/metrics`)).text()
  const families = [...text.matchAll(/^# TYPE (\w+) (counter|gauge)\n(?:\1(?:\{reason="[\w-]+"\})? \d+\n)+/gm)]
  expect(families.map(([whole]) => whole).join('')).toBe(text)
  expect(new Set(families.map(([, name]) => name)).size).toBe(families.length)
  const gauges = families.filter(([, , type]) => type === 'gauge').map(([, name]) => name)
  expect(gauges).toEqual(['connections', 'rooms', 'peers'].map((name) => `comity_signaling_${name}`))
})

import { createHmac } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { networkInterfaces } from 'node:os'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import type { SignalingServerOptions } from '../server/server.js'
import { Bench, createRandom } from '../test-kit.js'
import { answerBinding } from './stun-message.js'

const bench = new Bench()
afterEach(() => bench.dispose())

const stun = { port: 0, host: '127.0.0.1' }
const id = '2112a442b7e7a701bc34d686fa87dfae'
const request = (attributes = ''): Buffer =>
  Buffer.from(`0001${(attributes.length / 2).toString(16).padStart(4, '0')}${id}${attributes}`, 'hex')

async function start(options: SignalingServerOptions = {}) {
  const server = await bench.server({ stun, ...options })
  const socket = createSocket('udp4')
  onTestFinished(() => void socket.close())
  socket.connect(server.stunPort ?? 0, stun.host)
  await once(socket, 'connect')
  return { server, socket }
}

it.each([
  ['192.0.2.1', `0101000c${id}002000080001a147e112a643`],
  ['::ffff:192.0.2.1', `0101000c${id}002000080001a147e112a643`],
  ['2001:db8:1234:5678:11:2233:4455:6677', `01010018${id}002000140002a1470113a9faa5d3f179bc25f4b5bed2b9d9`],
  ['fe80::1%eth0', `01010018${id}002000140002a147df92a442b7e7a701bc34d686fa87dfaf`],
])('encodes the address %s', (address, answer) => {
  expect(answerBinding(request('8022000161000000'), { address, port: 32_853 })?.toString('hex')).toBe(answer)
})

it('answers an unknown required attribute with 420', () => {
  const answer = answerBinding(request('0003000400000006'), { address: '::1', port: 1 })
  expect(answer?.toString('hex')).toBe(`01110010${id}0009000400000414000a000200030000`)
})

it('counts garbage, answers none of it, and goes on', async () => {
  const { server, socket } = await start()
  const random = createRandom(1)
  const garbage = [
    ...Array.from({ length: 50 }, (_, length) => Uint8Array.from({ length }, () => random() * 256)),
    ...[request('8022ffff'), request().subarray(0, 19), Buffer.from(`01010000${id}`, 'hex'), Buffer.alloc(8_000)],
  ]
  for (const datagram of [...garbage, request()]) socket.send(datagram)
  const [answer] = await once(socket, 'message')
  expect(answer.readUInt16BE(26) ^ 0x2112).toBe(socket.address().port)
  expect(server.metrics()).toMatchObject({ stunAnswers: 1, stunMalformed: garbage.length })
})

it.each(['stunPerSecond', 'stunAddressPerSecond'])('drops requests above %s until the next second', async (limit) => {
  const { server, socket } = await start({ limits: { [limit]: 3 } })
  const now = vi.spyOn(performance, 'now').mockReturnValue(0)
  onTestFinished(() => now.mockRestore())
  for (let i = 0; i < 10; i++) socket.send(request())
  await expect.poll(() => server.metrics()).toMatchObject({ stunAnswers: 3, stunLimited: 7 })
  now.mockReturnValue(1_000)
  socket.send(request())
  await expect.poll(() => server.metrics().stunAnswers).toBe(4)
})

/** The address from which the answer comes, for a request from the first loopback address to `address`. */
async function sourceOfAnswer(port: number | null, address: string): Promise<string> {
  const socket = address.includes(':') ? createSocket('udp6').bind(0, '::1') : createSocket('udp4').bind(0, '127.0.0.1')
  const ask = (): void => socket.send(request(), port ?? 0, address)
  const again = setInterval(ask, 100)
  onTestFinished(() => {
    clearInterval(again)
    socket.close()
  })
  ask()
  const [, from] = await once(socket, 'message')
  return from.address
}

// Other systems have only 127.0.0.1 on their loopback.
const isLinux = process.platform === 'linux'

it.runIf(isLinux).each([{}, { host: '0.0.0.0' }])(
  'answers from the address that was asked, on %j',
  async (wildcard) => {
    const { stunPort } = await bench.server({ stun: { port: 0, ...wildcard } })
    const hasIPv6 = !wildcard.host && networkInterfaces()['lo']?.some(({ address }) => address === '::1')
    for (const address of ['127.0.0.1', '127.0.0.2', ...(hasIPv6 ? ['::1'] : [])])
      expect(await sourceOfAnswer(stunPort, address)).toBe(address)
  },
)

it.runIf(isLinux)('answers from an address that no interface lists, once a page has dialed it', async () => {
  const host = '127.0.1.1'
  const server = await bench.server({ host, stun: { port: 0 } })
  await bench.entered(server.url, 'room', 'ann')
  expect(await sourceOfAnswer(server.stunPort, host)).toBe(host)
})

it('has its port on the wildcard address for itself, and frees it', async () => {
  const first = await bench.server({ stun: { port: 0 } })
  const options = { stun: { port: first.stunPort ?? 0 } }
  await expect(bench.server(options)).rejects.toMatchObject({ code: 'EADDRINUSE' })
  await first.close()
  expect(await sourceOfAnswer((await bench.server(options)).stunPort, '127.0.0.1')).toBe('127.0.0.1')
})

it('names its ICE servers, and renews credentials', async () => {
  const fixed = { urls: ['turns:127.0.0.2'], username: 'u', credential: 'c' }
  const server = await bench.server({
    stun,
    iceServers: [fixed, { urls: 'turn:127.0.0.1' }],
    turnSecret: 's',
    limits: { turnCredentialMs: 200 },
  })
  const before = Date.now()
  const client = bench.client([server.url], 'ann')
  await client.take('up')
  const username = client.iceServers[2]?.username ?? ''
  const credential = createHmac('sha1', 's').update(username).digest('base64')
  expect(client.iceServers).toEqual([
    { urls: [`stun:127.0.0.1:${server.stunPort}`] },
    fixed,
    { urls: ['turn:127.0.0.1'], username, credential },
  ])
  const expiresAt = Number.parseInt(username, 10) * 1_000
  expect(expiresAt).toBeGreaterThanOrEqual(before + 200)
  expect(expiresAt).toBeLessThan(Date.now() + 1_200)
  await expect.poll(() => client.iceServers[2]?.username).not.toBe(username)
})

it.each<[SignalingServerOptions, string]>([
  [{ stun: { port: -1 } }, 'stun.port: expected'],
  [{ iceServers: [{ urls: 'https://a.example' }] }, 'expected a URL'],
  [{ iceServers: [{ urls: 'stun:a.example:70000' }] }, 'expected a URL'],
  [{ iceServers: [{ urls: 'turn:a.example' }] }, 'needs a username'],
  [{ iceServers: [{ urls: 'turn:a.example', username: 'u' }] }, 'expected both'],
  [{ iceServers: [{ urls: 'turn:a.example' }], turnSecret: '' }, 'not empty'],
  [{ turnSecret: 's' }, 'turn: URL'],
])('refuses %j', async (options, message) => {
  await expect(bench.server(options)).rejects.toThrow(message)
})

import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { type RequestOptions, request } from 'node:https'
import { connect } from 'node:net'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { decodeQR } from 'qr/decode.js'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { WebSocket } from 'ws'
import { isFromThisMachine } from '../../signaling/server/site.js'
import { buildProgram, type Program } from '../test-program.js'
import { addressesOf } from './addresses.js'
import { keptCertificate } from './certificate.js'

let program: Program
const at = (path: string): string => join(program.folder, path)
const kept = (): string => readFileSync(at('state/comity/certificate.pem'), 'utf8')
const run = (...args: string[]) =>
  program.run(['serve', ...args, '--host', '127.0.0.1', '--port', '0'], { XDG_STATE_HOME: at('state') })

/** `get` sends its path as it is, and trusts only the certificate `ca`. */
async function start(args: readonly string[] = [], ca: () => string = kept) {
  const running = run(at('app'), ...args)
  await running.firstLine()
  const [url = ''] = running.output.stdout.split('\n')
  const get = async (path: string, options: RequestOptions = {}) => {
    const sent = request(url, { path, ca: ca(), agent: false, ...options }).end()
    const [response] = (await once(sent, 'response')) as [IncomingMessage]
    return { status: response.statusCode, headers: response.headers, body: await text(response) }
  }
  return { ...running, url, get }
}

let server: Awaited<ReturnType<typeof start>>
beforeAll(async () => {
  program = await buildProgram()
  const shown = ['index.html', 'main.js', 'sub/index.html', 'ä 100%.txt', 'bare/file'].map((file) => `app/${file}`)
  const hidden = ['outside.txt', 'app-private/file', 'app/.env', 'app/.git/config', 'app/sub/.env']
  for (const file of [...shown, ...hidden]) {
    mkdirSync(dirname(at(file)), { recursive: true })
    writeFileSync(at(file), file)
  }
  const links = { out: '../outside.txt', up: '..', beside: '../app-private', env: '.env', loop: 'loop', in: 'main.js' }
  for (const [name, target] of Object.entries(links)) symlinkSync(target, at(`app/${name}`))
  symlinkSync('../../outside.txt', at('app/bare/index.html'))
  await keptCertificate(at('own.pem'), [], expect.fail)
  await keptCertificate(at('other.pem'), [], expect.fail)
  server = await start()
}, 60_000)
afterAll(async () => {
  program.killAll()
  await program.remove()
})

describe('comity serve', () => {
  it.each([
    ['/', 'app/index.html'],
    ['/main.js?v=../1', 'app/main.js'],
    ['/sub/', 'app/sub/index.html'],
    ['/%C3%A4%20100%25.txt', 'app/ä 100%.txt'],
    ['/in', 'app/main.js'],
    ['/healthz', 'ok\n'],
  ])('serves %s', async (path, body) => {
    expect(await server.get(path)).toMatchObject({ status: 200, body })
  })

  it('names the type of a script, lets no browser keep an old build, and serves ranges', async () => {
    expect(await server.get('/main.js', { headers: { range: 'bytes=0-2' } })).toMatchObject({
      status: 206,
      body: 'app',
      headers: { 'content-type': 'text/javascript; charset=utf-8', 'cache-control': 'no-cache' },
    })
  })

  it.each(['/sub?a=1', '//sub?a=1'])('adds the slash to the folder %s, on its own host', async (path) => {
    expect(await server.get(path)).toMatchObject({ status: 302, headers: { location: '/sub/?a=1' } })
  })

  it.each([
    ...['/../outside.txt', '/sub/../../outside.txt', '/%2e%2e/outside.txt', '/%252e%252e/outside.txt'],
    ...['/sub%2f..%2f..%2foutside.txt', '/sub\\..\\..\\outside.txt', '/main.js%00', '/%', '/missing'],
    ...['/.env', '/%2eenv', '/.git/config', '/sub/.env'],
    ...['/out', '/up', '/up/outside.txt', '/beside/file', '/env', '/loop', '/bare/'],
  ])('does not serve %s', async (path) => {
    expect(await server.get(path)).toMatchObject({ status: 404, body: 'Not Found\n' })
  })

  it('takes no uploads', async () => {
    expect((await server.get('/main.js', { method: 'PUT' })).status).toBe(405)
  })

  it('shows its metrics only to this machine', async () => {
    expect((await server.get('/metrics')).body).toContain('comity_signaling_connections')
    expect((await server.get('/metrics', { headers: { 'x-forwarded-for': '192.0.2.1' } })).status).toBe(404)
    const addresses = ['::1', '::ffff:127.0.0.1', '192.0.2.1', '::ffff:192.0.2.1', '2001:db8::1', undefined]
    const local = addresses.filter((remoteAddress) => isFromThisMachine({ headers: {}, socket: { remoteAddress } }))
    expect(local).toEqual(['::1', '::ffff:127.0.0.1'])
  })

  it('prints a QR code of its address, and what the certificate means', () => {
    const rows = server.output.stdout.split('\n').filter((line) => line.startsWith('█'))
    const light = rows.flatMap((row) => ['█▀', '█▄'].map((blocks) => [...row].map((one) => blocks.includes(one))))
    const scale = <T>(list: readonly T[]): T[] => list.flatMap((one) => [one, one, one, one])
    const pixels = scale(light).map(scale)
    const data = Uint8Array.from(pixels.flat().flatMap((isLight) => (isLight ? [255, 255, 255, 255] : [0, 0, 0, 255])))
    expect(decodeQR({ width: pixels[0]?.length ?? 0, height: pixels.length, data })).toBe(server.url)
    expect(server.output.stdout).toContain('each device shows a warning once')
  })

  it('has the same certificate at its next start, and ends at SIGTERM although clients are connected', async () => {
    const before = kept()
    const next = await start([], () => before)
    const silent = connect(Number(new URL(next.url).port), '127.0.0.1').on('error', () => {})
    await once(silent, 'connect')
    await once(new WebSocket(`${next.url}signal`, { ca: before }), 'open')
    expect(statSync(at('state/comity/certificate.pem')).mode & 0o077).toBe(0)
    next.child.kill('SIGTERM')
    expect(await next.exited()).toBe(0)
  })

  it('takes a certificate, and the flags of comity signal', async () => {
    const ca = readFileSync(at('own.pem'), 'utf8')
    const own = await start(['--cert', at('own.pem'), '--key', at('own.pem'), '--path', '/meet'], () => ca)
    await once(new WebSocket(`${own.url}meet`, { ca }), 'open')
    expect(own.output.stdout).not.toContain('self-signed')
  })

  it.each<[string, () => string[]]>([
    ['expected one directory', () => []],
    ['is no directory', () => [at('outside.txt')]],
    ['expected both or neither', () => [at('app'), '--cert', at('own.pem')]],
    ['--cert: ENOENT', () => [at('app'), '--cert', at('missing'), '--key', at('own.pem')]],
    ['--key: expected a PEM private key', () => [at('app'), '--cert', at('own.pem'), '--key', at('outside.txt')]],
    [
      '--key: expected the key of the certificate',
      () => [at('app'), '--cert', at('own.pem'), '--key', at('other.pem')],
    ],
    ['could download the private key', () => [at('.'), '--cert', at('own.pem'), '--key', at('own.pem')]],
    ['could download the directory of --keep', () => [at('app'), '--keep', at('app/rooms')]],
    ['could download the state file', () => [at('app'), '--state', at('app/rooms.json')]],
  ])('refuses to start with one line: %s', async (message, args) => {
    const { exited, output } = run(...args())
    expect(await exited()).toBe(1)
    expect(output.stderr).toMatch(/^comity serve: .*\n$/)
    expect(output.stderr).toContain(message)
  })
})

describe('the kept certificate', () => {
  const keep = async (file: string, ...addresses: string[]): Promise<string> =>
    new X509Certificate((await keptCertificate(at(file), addresses, expect.fail)).cert).fingerprint256

  it('is replaced in a new network, and then serves the old one too', async () => {
    const first = await keep('moves.pem', '192.0.2.1', 'laptop.example')
    const second = await keep('moves.pem', '198.51.100.1', '2001:db8::1')
    expect(second).not.toBe(first)
    expect(await keep('moves.pem', '192.0.2.1', 'laptop.example', '2001:db8::1')).toBe(second)
  })

  it('is replaced when it is damaged or has expired', async () => {
    writeFileSync(at('old.pem'), 'damaged')
    const first = await keep('old.pem')
    vi.setSystemTime(Date.parse(new X509Certificate(readFileSync(at('old.pem'))).validTo))
    onTestFinished(() => void vi.useRealTimers())
    expect(await keep('old.pem')).not.toBe(first)
  })

  it('serves with a warning if it cannot be written', async () => {
    const warnings: string[] = []
    const { cert } = await keptCertificate(at('outside.txt/kept.pem'), [], (line) => warnings.push(line))
    expect(new X509Certificate(cert).checkHost('localhost')).toBe('localhost')
    expect(warnings).toEqual([expect.stringContaining('is not kept')])
  })
})

it('prefers the address of the Wi-Fi to those of containers and of IPv6', () => {
  const outer = (...addresses: string[]) => addresses.map((address) => ({ address, internal: false }))
  const lo = [{ address: '127.0.0.1', internal: true }]
  const interfaces = { lo, docker0: outer('198.51.100.1'), wlan0: outer('2001:db8::1', '192.0.2.1') }
  expect(addressesOf(undefined, interfaces)).toEqual(['192.0.2.1', '198.51.100.1'])
  expect(addressesOf('::', { lo, wlan0: outer('fe80::1', '2001:db8::1') })).toEqual(['2001:db8::1'])
  expect(addressesOf('0.0.0.0', { lo })).toEqual(['localhost'])
})

import { randomBytes, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, statSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, request as plainRequest } from 'node:http'
import { type RequestOptions, request } from 'node:https'
import { type AddressInfo, connect, isIP } from 'node:net'
import { dirname, join } from 'node:path'
import process from 'node:process'
import { buffer, text } from 'node:stream/consumers'
import { brotliCompressSync, brotliDecompressSync, gunzipSync } from 'node:zlib'
import { decodeQR } from 'qr/decode.js'
import { generate } from 'selfsigned'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { WebSocket } from 'ws'
import { httpStorage } from '../../mailbox/storage/http.js'
import { box, copyOf } from '../../signaling/mailbox/test-mailbox.js'
import { headLine, mailboxQuery } from '../../signaling/mailbox-protocol.js'
import { pendingMs } from '../../signaling/server/pending-sockets.js'
import { isFromThisMachine } from '../../signaling/server/site.js'
import { enterMessage } from '../../signaling/test-kit.js'
import { buildProgram, type Program } from '../test-program.js'
import { addressesOf } from './addresses.js'
import { keptCertificate } from './certificate.js'
import { namesToPrint } from './certificate-names.js'
import { serveFiles } from './files.js'
import { createHttps } from './https.js'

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
    const bytes = await buffer(response)
    return { status: response.statusCode, headers: response.headers, body: String(bytes), bytes }
  }
  return { ...running, url, get }
}

/** What a browser sends when it opens an address. */
const navigation = { headers: { accept: 'text/html,application/xhtml+xml,*/*;q=0.8', 'sec-fetch-mode': 'navigate' } }

/** Sends a request without TLS to a port of loopback. Resolves with the whole answer once the server has closed. */
function askPlain(port: string | number, target: string, host: string): Promise<string> {
  const socket = connect(Number(port), '127.0.0.1')
  socket.write(`GET ${target} HTTP/1.1\r\nHost: ${host}\r\n\r\n`)
  return text(socket)
}

const locationIn = (answer: string): string | undefined => /^HTTP\/1.1 307 .*^location: (\S+)/ims.exec(answer)?.[1]

/** A certificate with its key. `days`: its first and last day, counted from today. */
async function pemFor(names: readonly string[], days: readonly [number, number] = [-1, 30]): Promise<string> {
  const [notBeforeDate, notAfterDate] = days.map((day) => new Date(Date.now() + day * 86_400_000)) as [Date, Date]
  const altNames = names.map((name) =>
    isIP(name) ? { type: 7 as const, ip: name } : { type: 2 as const, value: name },
  )
  const made = await generate([{ name: 'commonName', value: 'subject.example' }], {
    ...{ keyType: 'ec', algorithm: 'sha256', notBeforeDate, notAfterDate },
    extensions: [{ name: 'subjectAltName', altNames }],
  })
  return `${made.cert}\n${made.private}`
}

/** Compressed files, with the encoding and the type of their answers. */
const packed = [
  ['game.wasm.br', 'br', 'application/wasm'],
  ['game.wasm.gz', 'gzip', 'application/wasm'],
  ['game.framework.js.br', 'br', 'text/javascript; charset=utf-8'],
  ['game.data.gz', 'gzip', 'application/octet-stream'],
  ['game.symbols.json.br', 'br', 'application/json; charset=utf-8'],
  ['archive.tar.gz', undefined, 'application/gzip'],
  ['levels.json.gz', undefined, 'application/gzip'],
] as const

let server: Awaited<ReturnType<typeof start>>
beforeAll(async () => {
  program = await buildProgram()
  const shown = ['index.html', 'main.js', 'sub/index.html', 'ä 100%.txt', 'bare/file', 'assets/file']
    .concat(packed.map(([file]) => file))
    .map((file) => `app/${file}`)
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

/** For tests that stop a command by a signal. Windows ends a process without telling it. */
const withSignals = it.skipIf(process.platform === 'win32')

describe('compression', () => {
  const script = 'console.log("again")\n'.repeat(1_000)
  const get = (path: string, headers: Record<string, string> = {}, method = 'GET') =>
    server.get(path, { method, headers: { 'accept-encoding': 'gzip, deflate, zstd', ...headers } })
  beforeAll(() => {
    for (const file of ['long.js', 'long.css', 'long.wasm', 'long.png', 'long.js.gz', 'changing.js'])
      writeFileSync(at(`app/${file}`), script)
  })

  it.each(['/long.js', '/long.css', '/long.wasm'])('sends %s with gzip, and with its usual type', async (path) => {
    const [packed, plain] = [await get(path), await server.get(path)]
    const shared = {
      vary: 'accept-encoding',
      'cache-control': 'no-cache',
      'content-type': plain.headers['content-type'],
    }
    expect(packed.headers).toMatchObject({ ...shared, 'content-encoding': 'gzip' })
    expect(plain).toMatchObject({ body: script, headers: shared })
    expect(String(gunzipSync(packed.bytes))).toBe(script)
    expect(packed.bytes.length).toBeLessThan(script.length / 10)
    expect(packed.headers.etag).not.toBe(plain.headers.etag)
  })

  it.each([
    ['GZIP;q=0.5', 'gzip'],
    ['*', 'gzip'],
    ['gzip;q=0', undefined],
    ['*, gzip; q=0.0', undefined],
    ['br, identity', undefined],
    ['', undefined],
  ])('answers Accept-Encoding: %s with the encoding %s', async (accepted, encoding) => {
    expect((await get('/long.js', { 'accept-encoding': accepted })).headers['content-encoding']).toBe(encoding)
  })

  it.each(['/long.png', '/long.js.gz'])('does not compress %s again', async (path) => {
    expect((await get(path)).body).toBe(script)
  })

  it('confirms a cached file until it changes', async () => {
    const { etag = '' } = (await get('/changing.js')).headers
    const revalidate = () => get('/changing.js', { 'if-none-match': `"other", ${etag}` })
    expect(await revalidate()).toMatchObject({ status: 304, body: '', headers: { etag, vary: 'accept-encoding' } })
    writeFileSync(at('app/changing.js'), `${script}next()`)
    expect(String(gunzipSync((await revalidate()).bytes))).toBe(`${script}next()`)
  })

  it('answers HEAD with the headers of GET', async () => {
    const { etag, vary, 'content-type': type } = (await get('/long.js')).headers
    const headers = { etag, vary, 'content-type': type, 'content-encoding': 'gzip' }
    expect(await get('/long.js', {}, 'HEAD')).toMatchObject({ status: 200, body: '', headers })
  })

  it('takes a range from the plain file, and does not append it to a compressed download', async () => {
    const part = await get('/long.js', { range: 'bytes=0-6' })
    expect(part).toMatchObject({ status: 206, body: 'console', headers: { vary: 'accept-encoding' } })
    const { etag = '' } = (await get('/long.js')).headers
    expect(await get('/long.js', { range: 'bytes=7-', 'if-range': etag })).toMatchObject({ status: 200, body: script })
  })

  const asBrowser = { 'accept-encoding': 'gzip, deflate, br, zstd' }
  async function whenBrotli(path: string) {
    await expect.poll(async () => (await get(path, asBrowser)).headers['content-encoding']).toBe('br')
    return get(path, asBrowser)
  }

  it('sends gzip at once, and brotli of level 11 when it has made that', async () => {
    const source = readFileSync(new URL('serve.ts', import.meta.url))
    writeFileSync(at('app/source.js'), source)
    const first = await get('/source.js', asBrowser)
    expect(first.headers['content-encoding']).toBe('gzip')
    const { bytes, headers } = await whenBrotli('/source.js')
    expect(brotliDecompressSync(bytes)).toEqual(source)
    // Node's default is level 11.
    expect(bytes).toHaveLength(brotliCompressSync(source).length)
    expect(headers).toMatchObject({ vary: 'accept-encoding', 'content-type': first.headers['content-type'] })
    const head = await get('/source.js', asBrowser, 'HEAD')
    expect(head).toMatchObject({ body: '', headers: { etag: headers.etag, 'content-length': String(bytes.length) } })
    for (const etag of [first.headers.etag ?? '', headers.etag ?? ''])
      expect(await get('/source.js', { ...asBrowser, 'if-none-match': etag })).toMatchObject({
        status: 304,
        headers: { etag },
      })
    expect((await get('/source.js', { 'accept-encoding': 'gzip, br;q=0' })).headers['content-encoding']).toBe('gzip')
    expect((await get('/source.js', { ...asBrowser, range: 'bytes=0-2' })).body).toBe('/**')
  })

  it('sends no brotli of an earlier build, even if the size and the date are the same', async () => {
    for (const content of [`${script}first()`, `${script}later()`]) {
      writeFileSync(at('app/rebuilt.js'), content)
      utimesSync(at('app/rebuilt.js'), 1, 1)
      expect(String(brotliDecompressSync((await whenBrotli('/rebuilt.js')).bytes))).toBe(content)
    }
  })

  it.each([
    ['a small page', 'dated.html', 10],
    ['a compressed script', 'dated.js', 2_000],
    ['a large video', 'dated.mp4', 9_000_000],
  ])('confirms no earlier build of %s, on a host that gives all files one date', async (_kind, file, size) => {
    const deploy = (letter: string): void => {
      writeFileSync(at(`app/${file}`), letter.repeat(size))
      utimesSync(at(`app/${file}`), 1, 1)
    }
    deploy('a')
    const [{ etag = '' }, date] = [(await get(`/${file}`)).headers, new Date(1_000).toUTCString()]
    const { etag: plain = '' } = (await get(`/${file}`, { range: 'bytes=0-0' })).headers
    const statuses = (...conditions: Record<string, string>[]) =>
      Promise.all(conditions.map(async (headers) => (await get(`/${file}`, headers)).status))
    const byTag = [{ 'if-none-match': etag }, { range: 'bytes=1-', 'if-range': plain }]
    expect(await statuses(...byTag)).toEqual([304, 206])
    deploy('b')
    expect(await statuses(...byTag)).toEqual([200, 200])
    const since = { 'if-modified-since': date, 'accept-encoding': 'identity' }
    expect(await statuses(since, { range: 'bytes=1-', 'if-range': date })).toEqual([200, 200])
  })

  it('confirms a file that a deploy has written again with the same content', async () => {
    const { etag = '' } = (await get('/long.css')).headers
    writeFileSync(at('app/long.css'), script)
    expect((await get('/long.css', { 'if-none-match': etag })).status).toBe(304)
  })

  it('sends plain files while all compressors serve stalled clients, and compresses again when those have gone', async () => {
    // Noise does not shrink, so it fills the buffers of a socket.
    writeFileSync(at('app/noise.wasm'), randomBytes(16_000_000))
    const files = createServer(await serveFiles(at('app'), { gzipStreams: 1 }))
    onTestFinished(() => files.close().closeAllConnections())
    await once(files.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(files.address() as AddressInfo).port}`
    const encodingOf = async () => (await fetch(`${url}/long.js`)).headers.get('content-encoding')
    const stalled = await fetch(`${url}/noise.wasm`)
    expect([stalled.headers.get('content-encoding'), await encodingOf()]).toEqual(['gzip', null])
    await stalled.body?.cancel()
    await expect.poll(encodingOf).toBe('gzip')
  })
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

  it.each(packed)('serves %s with the encoding %s, as %s', async (file, encoding, type) => {
    const { body, headers } = await server.get(`/${file}`)
    expect([body, headers['content-encoding'], headers['content-type']]).toEqual([`app/${file}`, encoding, type])
  })

  it('names no encoding for the page that stands in for a missing file', async () => {
    const { body, headers } = await server.get('/missing.wasm.br', navigation)
    expect([body, headers['content-encoding']]).toEqual(['app/index.html', undefined])
  })

  it.each(['/sub?a=1', '//sub?a=1'])('adds the slash to the folder %s, on its own host', async (path) => {
    expect(await server.get(path)).toMatchObject({ status: 302, headers: { location: '/sub/?a=1' } })
  })

  it.each([
    ...['/../outside.txt', '/sub/../../outside.txt', '/%2e%2e/outside.txt'],
    ...['/sub%2f..%2f..%2foutside.txt', '/sub\\..\\..\\outside.txt', '/main.js%00', '/%'],
    ...['/.env', '/%2eenv', '/.git/config', '/sub/.env'],
    ...['/out', '/up', '/up/outside.txt', '/beside/file', '/env', '/bare/', '/up/missing'],
  ])('does not serve %s', async (path) => {
    for (const options of [{}, navigation])
      expect(await server.get(path, options)).toMatchObject({ status: 404, body: 'Not Found\n' })
  })

  it.each(['/missing', '/loop', '/%252e%252e/outside.txt', '/sub%2Findex.html'])('has no file %s', async (path) => {
    expect(await server.get(path)).toMatchObject({ status: 404, body: 'Not Found\n' })
  })

  it.each([
    '/game/7',
    '/game/7/?seat=1',
    '/user/ann.lee',
    '/main.js/more',
    '/assets/',
    '/doc/a%2Fb',
    '/sub%2Findex.html',
    '/up%2Foutside.txt',
    '/user/a%5Cb/',
  ])('answers a navigation to %s with index.html', async (path) => {
    expect(await server.get(path, navigation)).toMatchObject({
      status: 200,
      body: 'app/index.html',
      headers: { 'content-type': 'text/html; charset=utf-8', 'cache-control': 'no-cache' },
    })
  })

  it.each([
    { accept: '*/*', 'sec-fetch-mode': 'no-cors' },
    { accept: '*/*' },
    { accept: 'text/html', 'sec-fetch-mode': 'cors' },
  ])('has no page for a script or a fetch with %j', async (headers) => {
    expect((await server.get('/game/missing.js', { headers })).status).toBe(404)
  })

  it('has no page for a navigation if index.html leads out of the directory', async () => {
    const bare = run(at('app/bare'))
    await bare.firstLine()
    const { port } = new URL(bare.output.stdout.split('\n')[0] ?? '')
    expect((await server.get('/game/7', { ...navigation, port })).status).toBe(404)
  })

  it.each([
    ['/game/7?a=1', 'localhost', 'localhost', '/game/7?a=1'],
    ['/', '[::1]', '[::1]', '/'],
    ['/', 'made-up.example', '127.0.0.1', '/'],
    ['/', 'localhost@made-up.example', '127.0.0.1', '/'],
    ['/', '[', '127.0.0.1', '/'],
    ['//made-up.example/', '127.0.0.1', '127.0.0.1', '//made-up.example/'],
    ['http://made-up.example/', '127.0.0.1', '127.0.0.1', '/'],
  ])('redirects plain http for %s at %s to its own https address', async (target, host, ownHost, path) => {
    const { port } = new URL(server.url)
    expect(locationIn(await askPlain(port, target, `${host}:${port}`))).toBe(`https://${ownHost}:${port}${path}`)
  })

  it.each([
    ['localhost:8443', 'localhost:8443'],
    ['[::1]:8443', '[::1]:8443'],
    ['localhost', 'localhost:80'],
    ['192.0.2.1:8443', '192.0.2.1:8443'],
    ['192.0.2.1:PORT', '127.0.0.1:PORT'],
    ['made-up.example:8443', '127.0.0.1:PORT'],
    ['localhost:99999', '127.0.0.1:PORT'],
  ])('behind a mapped port, redirects %s to %s', async (host, target) => {
    const { port } = new URL(server.url)
    const answer = await askPlain(port, '/', host.replace('PORT', port))
    expect(locationIn(answer)).toBe(`https://${target.replace('PORT', port)}/`)
  })

  it('prints the name of its certificate, and redirects to no name that only a wildcard covers', async () => {
    writeFileSync(at('named.pem'), await pemFor(['*.example.org', 'laptop.example.org']))
    const named = await start(['--cert', at('named.pem'), '--key', at('named.pem')])
    const { port } = new URL(named.url)
    expect(named.url).toBe(`https://laptop.example.org:${port}/`)
    expect(named.output.stdout).toContain('laptop.example.org has to lead to 127.0.0.1')
    for (const host of ['127.0.0.1', 'made-up.example.org', '.example.org', '*.example.org'])
      expect(locationIn(await askPlain(port, '/', `${host}:${port}`))).toBe(named.url)
    expect(named.output.stderr).toBe('')
  })

  it.each([
    ['--cert: the certificate has expired', ['127.0.0.1'], [-30, -1]],
    ['--cert: the certificate is not valid before', ['127.0.0.1'], [1, 30]],
    ['--cert: the certificate covers 192.0.2.1 and not 127.0.0.1', ['192.0.2.1'], [-1, 30]],
  ] as const)('starts with a warning: %s', async (warning, names, days) => {
    writeFileSync(at('faulty.pem'), await pemFor(names, days))
    const faulty = await start(['--cert', at('faulty.pem'), '--key', at('faulty.pem')])
    faulty.child.kill('SIGTERM')
    await faulty.exited()
    expect(faulty.url).toContain('https://127.0.0.1:')
    expect(faulty.output.stderr.split('\n')).toEqual([expect.stringContaining(warning), ''])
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

  withSignals(
    'has the same certificate at its next start, and ends at SIGTERM although clients are connected',
    async () => {
      const before = kept()
      const next = await start([], () => before)
      const silent = connect(Number(new URL(next.url).port), '127.0.0.1').on('error', () => {})
      await once(silent, 'connect')
      await once(new WebSocket(`${next.url}signal`, { ca: before }), 'open')
      expect(statSync(at('state/comity/certificate.pem')).mode & 0o077).toBe(0)
      next.child.kill('SIGTERM')
      expect(await next.exited()).toBe(0)
    },
  )

  it('takes a certificate, and the flags of comity signal', async () => {
    const ca = readFileSync(at('own.pem'), 'utf8')
    const own = await start(['--cert', at('own.pem'), '--key', at('own.pem'), '--path', '/meet'], () => ca)
    await once(new WebSocket(`${own.url}meet`, { ca }), 'open')
    expect(own.output.stdout).not.toContain('self-signed')
  })

  it('serves files and signaling without TLS with --http', async () => {
    const plain = await start(['--http'])
    expect(plain.url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/$/)
    expect(await (await fetch(`${plain.url}main.js`)).text()).toBe('app/main.js')
    await once(new WebSocket(`${plain.url}signal`), 'open')
  })

  it.each<[string, () => string[]]>([
    ['--http: expected no --cert', () => [at('app'), '--http', '--cert', at('own.pem'), '--key', at('own.pem')]],
    ['could download the directory of --mailbox', () => [at('app'), '--http', '--mailbox', at('app/boxes')]],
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
    ['could download the directory of --mailbox', () => [at('app'), '--mailbox', at('app/boxes')]],
    ['could download the state file', () => [at('app'), '--state', at('app/rooms.json')]],
  ])('refuses to start with one line: %s', async (message, args) => {
    const { exited, output } = run(...args())
    expect(await exited()).toBe(1)
    expect(output.stderr).toMatch(/^comity serve: .*\n$/)
    expect(output.stderr).toContain(message)
  })
})

describe('the pages that comity serve lets in', () => {
  let plain: Awaited<ReturnType<typeof start>>
  beforeAll(async () => {
    plain = await start(['--http'])
  })

  /** Uploads a copy and enters a room with these headers. Resolves with the upload's status and the socket's first answer. */
  async function visit(url: string, headers: Record<string, string>): Promise<[number | undefined, string]> {
    const [room, { id, bytes }] = [randomBytes(8).toString('hex'), copyOf('copy')]
    const upload = plainRequest(`${url}signal?${mailboxQuery}`, { method: 'POST', headers, agent: false })
    upload.write(headLine({ type: 'put', room, box, id, bytes: bytes.length, replaces: [] }))
    const [{ statusCode }] = (await once(upload.end(bytes), 'response')) as [IncomingMessage]
    expect(await httpStorage({ url: `${url}signal`, address: room }).list(box)).toEqual(statusCode === 200 ? [id] : [])
    const socket = new WebSocket(`${url}signal`, { headers })
    socket.on('open', () => socket.send(JSON.stringify(enterMessage(room, 'ann'))))
    const { type, code = type } = JSON.parse(String((await once(socket, 'message'))[0]))
    socket.terminate()
    return [statusCode, code]
  }

  it.each<Record<string, string>>([
    {},
    { origin: 'http://localhost:4444', host: 'localhost:4444' },
    { origin: 'http://[::1]:8080', host: '[::1]:8080' },
    { origin: 'https://192.0.2.1:4444', host: '192.0.2.1:4444' },
    { origin: 'https://app.example', host: 'App.example:443' },
    { origin: 'https://app.example:8443', host: 'app.example' },
    { origin: 'https://app.example', 'x-forwarded-host': 'app.example, inner.example' },
  ])('are its own, and programs: %j', async (headers) => {
    expect(await visit(plain.url, headers)).toEqual([200, 'entered'])
  })

  it.each<Record<string, string>>([
    { origin: 'https://other.example' },
    { origin: 'https://other.example', 'x-forwarded-host': 'app.example' },
    { origin: 'http://localhost:5173', host: 'localhost:4444' },
    { origin: 'http://other.example:4444', host: 'other.example:4444' },
    { origin: 'null', host: 'null' },
  ])('are not those of %j', async (headers) => {
    expect(await visit(plain.url, headers)).toEqual([403, 'origin'])
    await expect.poll(() => plain.output.stderr).toContain(`a page of ${headers['origin']}, which neither --origin`)
  })

  it('include those of --origin beside its own', async () => {
    const { url } = await start(['--http', '--origin', 'https://friend.example'])
    for (const origin of ['https://friend.example', new URL(url).origin])
      expect(await visit(url, { origin })).toEqual([200, 'entered'])
    expect(await visit(url, { origin: 'https://other.example' })).toEqual([403, 'origin'])
  })
})

it('cuts a socket that is silent or never ends its plain request, and outlives one that is reset', async () => {
  const pem = await pemFor(['127.0.0.1'])
  const https = createHttps({ cert: pem, key: pem }).listen(0, '127.0.0.1')
  await once(https, 'listening')
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => {
    vi.useRealTimers()
    https.close()
  })
  const { port } = https.address() as AddressInfo
  const open = async () => {
    const socket = connect(port, '127.0.0.1').on('error', () => {})
    await Promise.all([once(https, 'connection'), once(socket, 'connect')])
    return socket.resume()
  }
  const [silent, slow, reset] = [await open(), await open(), await open()]
  slow.write('GET / HTTP/1.1\r\n')
  reset.resetAndDestroy()
  expect(locationIn(await askPlain(port, '/', 'made-up.example'))).toBe(`https://127.0.0.1:${port}/`)
  vi.advanceTimersByTime(pendingMs)
  await Promise.all([silent, slow].map((socket) => new Promise((resolve) => socket.once('close', resolve))))
})

it.each([
  [['192.0.2.1', 'app.example', 'localhost'], ['198.51.100.1', '192.0.2.1'], ['192.0.2.1', 'app.example'], null],
  [['2001:db8::1'], ['2001:db8:0::1'], ['2001:db8:0::1'], null],
  [['app.example', 'localhost'], ['127.0.0.1'], ['localhost'], null],
  [['*.example.org'], ['app.example.org'], ['app.example.org'], null],
  [['*.home.example', 'home.example'], ['192.0.2.1'], ['laptop.home.example', 'home.example'], null],
  [['*.example.org'], ['192.0.2.1'], ['192.0.2.1'], 'pass --host'],
  [['localhost', '127.0.0.1'], ['192.0.2.1'], ['192.0.2.1'], 'covers localhost, 127.0.0.1 and not 192.0.2.1'],
  [['192.0.2.1'], ['subject.example'], ['subject.example'], 'and not subject.example'],
  [['192.0.2.1'], ['fe80::1%eth0'], ['fe80::1%eth0'], 'and not fe80::1%eth0'],
])('with a certificate for %j, a server at %j prints %j', async (names, addresses, printed, warning) => {
  const warnings: string[] = []
  const certificate = new X509Certificate(await pemFor(names))
  expect(namesToPrint(certificate, addresses, (line) => warnings.push(line), 'laptop.home.example')).toEqual(printed)
  expect(warnings).toEqual(warning ? [expect.stringContaining(warning)] : [])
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

  it('stays when the machine starts with an old clock, and when that clock is set right', async () => {
    const first = await keep('clock.pem')
    vi.setSystemTime(Date.now() - 1_000 * 86_400_000)
    onTestFinished(() => void vi.useRealTimers())
    expect(await keep('clock.pem')).toBe(first)
    const moved = await keep('clock.pem', '192.0.2.1')
    vi.useRealTimers()
    expect(await keep('clock.pem', '192.0.2.1')).toBe(moved)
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

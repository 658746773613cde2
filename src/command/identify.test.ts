import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders, type RequestListener, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { newFolder } from '../signaling/mailbox/test-mailbox.js'
import { headLine, mailboxQuery } from '../signaling/mailbox-protocol.js'
import type { Identify } from '../signaling/public.js'
import { accountAt, enterAs } from '../signaling/server/test-logins.js'
import { Bench } from '../signaling/test-kit.js'
import { identifyAt } from './identify.js'
import { readServerOptions } from './signal.js'

/** The hook for a backend with that listener. */
async function hookOf(answer: RequestListener): Promise<Identify> {
  const backend = createServer(answer)
  onTestFinished(() => backend.close().closeAllConnections())
  await once(backend.listen(0, '127.0.0.1'), 'listening')
  return identifyAt('--identify', `http://127.0.0.1:${(backend.address() as AddressInfo).port}/me?key=sesame`)
}

async function askBackend(answer: RequestListener, token?: string): Promise<unknown> {
  const identify = await hookOf(answer)
  return identify({ url: '/signal', token, headers: { cookie: 'id=7', authorization: 'Basic YQ==', 'x-user': 'eve' } })
}

it.each([
  [undefined, 'Basic YQ=='],
  ['own', 'Bearer own'],
])(
  'with the token %j it passes on the cookie and %j but no foreign header, and keeps an id of 64 bits',
  async (token, authorization) => {
    const answer = vi.fn<RequestListener>((_, response) =>
      response.end('{"user":9007199254740993,"name":"Ann","space":null}'),
    )
    expect(await askBackend(answer, token)).toEqual({ user: '9007199254740993', name: 'Ann', space: null })
    const { headers } = answer.mock.lastCall?.[0] ?? expect.fail()
    expect([headers.cookie, headers.authorization, headers['x-user']]).toEqual(['id=7', authorization, undefined])
  },
)

it.each([401, 403])('the status %i is no login', async (status) => {
  expect(await askBackend((_, response) => response.writeHead(status).end('<html>'))).toBeNull()
})

it.each([
  [301, 'https://ann:sesame@127.0.0.1/login?next=sesame#sesame', /"https:\/\/127.0.0.1\/login"/],
  [302, '/login;jsessionid=sesame', /"http:\/\/127.0.0.1:\d+\/login"/],
  [303, `/"a\tb\u009b${'x'.repeat(5_000)}`, /^[ -~]{1,500}$/],
  [307, 'http://[sesame', /to no valid URL/],
  [308, undefined, /to no valid URL/],
])(
  'a redirect %i is no login, is not followed, and gives one warning with its target',
  async (status, location, told) => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    onTestFinished(() => warn.mockRestore())
    const answer = vi.fn<RequestListener>((_, response) =>
      response.writeHead(status, location ? { location } : {}).end(),
    )
    const identify = await hookOf(answer)
    for (const cookie of ['ann', 'ben'])
      expect(await identify({ url: '/', token: undefined, headers: { cookie } })).toBeNull()
    expect(answer).toHaveBeenCalledTimes(2)
    expect(warn.mock.calls).toEqual([[expect.stringMatching(told)]])
    expect(String(warn.mock.calls)).not.toContain('sesame')
  },
)

/** What the backend gets for a mailbox request, for a socket and for its recheck, each of which has these headers. */
async function forwardedFor(trustProxy: number, sent: Record<string, string>, ofSocket = {}): Promise<unknown[]> {
  const [bench, got] = [new Bench(), [] as IncomingHttpHeaders[]]
  onTestFinished(() => bench.dispose())
  const identify = await hookOf(({ headers }, response) => {
    got.push(headers)
    response.end('{"user":7,"name":"Ann","space":null}')
  })
  const server = await bench.server({ identify, trustProxy, mailbox: { directory: newFolder() } })
  const account = await accountAt(server.url, {})
  const headers = { host: 'Acme.example', 'user-agent': 'Firefox', ...sent }
  // `fetch` cannot set `Host`.
  const post = request(`${server.url.replace('ws', 'http')}?${mailboxQuery}`, { method: 'POST', headers })
  const [response] = await once(post.end(headLine({ type: 'login', room: 'crm' })), 'response')
  response.resume()
  await enterAs(bench, server.url, { ...headers, ...ofSocket }, account)
  await server.recheck(7)
  const names = ['x-forwarded-host', 'x-forwarded-proto', 'x-forwarded-for', 'user-agent']
  return got.slice(1).map((one) => names.map((name) => one[name]))
}

const forwarded = (host: string, proto: string, address: string): Record<string, string> => ({
  'x-forwarded-host': host,
  'x-forwarded-proto': proto,
  'x-forwarded-for': address,
})

it.each<[string, number, Record<string, string>, string[]]>([
  ['its own without a proxy', 0, {}, ['acme.example', 'http', '127.0.0.1']],
  [
    "its own in place of a client's",
    0,
    forwarded('other.example', 'https', '192.0.2.1'),
    ['acme.example', 'http', '127.0.0.1'],
  ],
  ['its own beside a silent proxy', 1, {}, ['acme.example', 'http', '127.0.0.1']],
  [
    "a proxy's",
    1,
    forwarded('other.example, app.example:8443', 'http, https', '192.0.2.1, [2001:db8::7]:5000'),
    ['app.example:8443', 'https', '2001:db8::7'],
  ],
  [
    "the outer proxy's",
    2,
    forwarded('other.example, app.example, inner', 'https', '192.0.2.1, ::ffff:192.0.2.2, 10.0.0.1'),
    ['app.example', 'https', '192.0.2.2'],
  ],
  [
    'its own in place of malformed ones',
    1,
    forwarded('ann@other.example/', 'ftp', 'unknown'),
    ['acme.example', 'http', '127.0.0.1'],
  ],
])('as host, scheme and address the server sends %s', async (_, proxies, sent, expected) => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  expect(await forwardedFor(proxies, sent)).toEqual(Array(3).fill([...expected, 'Firefox']))
})

it("a proxy's `wss` for a socket reaches the backend as `https`", async () => {
  const got = await forwardedFor(1, { 'x-forwarded-proto': 'https' }, { 'x-forwarded-proto': 'wss' })
  expect(got).toEqual(Array(3).fill(['acme.example', 'https', '127.0.0.1', 'Firefox']))
})

it('a token with a line break is no login, and is not sent', async () => {
  expect(await askBackend(() => expect.fail(), 'a\r\nx-user: eve')).toBeNull()
})

it.each([
  [304, '', 'got 304'],
  [404, '', 'got 404'],
  [500, '', 'got 500'],
  [200, '<html>private', 'expected JSON'],
  [200, 'null', 'expected the status 401 or 403'],
  [200, '{"id":7,"name":"private"}', 'identify: user: expected'],
  [200, '{"user":7,"name":"private","company":"private"}', 'The answer has company'],
  [200, ' '.repeat(70_000), 'expected at most 65536 bytes'],
])('an answer %i is a fault that repeats nothing private (%#)', async (status, body, message) => {
  const answer = vi.fn<RequestListener>((_, response) => response.writeHead(status, { location: '/login' }).end(body))
  const error = String(await askBackend(answer).catch((error: unknown) => error))
  expect(error).toContain(message)
  expect(error).not.toMatch(/private|sesame/)
  expect(answer).toHaveBeenCalledTimes(1)
})

it('a backend that breaks the connection is a fault', async () => {
  await expect(askBackend(({ socket }) => socket.destroy())).rejects.toThrow('/me does not answer')
})

it.each(['', '/api/me', 'localhost:8000', 'http://ann:sesame@localhost'])('refuses the URL %j', (url) => {
  expect(() => identifyAt('--identify', url)).toThrow(/^--identify: expected an http or https URL without a password/)
})

it.each([
  ['--identify: expected a server with mailboxes', { COMITY_IDENTIFY: 'http://127.0.0.1:1/me' }],
  [
    '--identify: expected no --token-key-file',
    { COMITY_IDENTIFY: 'http://127.0.0.1:1/me', COMITY_TOKEN_KEY: 'k'.repeat(32) },
  ],
  ['COMITY_IDENTIFY: expected an http or https URL', { COMITY_IDENTIFY: '' }],
])('the command does not start: %s', async (message, environment) => {
  onTestFinished(() => void vi.unstubAllEnvs())
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value)
  await expect(readServerOptions({ 'no-mailbox': true }, () => {}, 'signal')).rejects.toThrow(message)
})

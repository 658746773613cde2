import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { identifyAt } from './identify.js'
import { readServerOptions } from './signal.js'

async function askBackend(answer: RequestListener, token?: string): Promise<unknown> {
  const backend = createServer(answer)
  onTestFinished(() => backend.close().closeAllConnections())
  await once(backend.listen(0, '127.0.0.1'), 'listening')
  const identify = identifyAt('--identify', `http://127.0.0.1:${(backend.address() as AddressInfo).port}/me?key=sesame`)
  return identify({ url: '/signal', token, headers: { cookie: 'id=7', authorization: 'Basic YQ==', 'x-user': 'eve' } })
}

it.each([
  [undefined, 'Basic YQ=='],
  ['own', 'Bearer own'],
])(
  'with the token %j it passes on only the cookie and %j, and keeps an id of 64 bits',
  async (token, authorization) => {
    const answer = vi.fn<RequestListener>((_, response) => response.end('{"user":9007199254740993,"name":"Ann"}'))
    expect(await askBackend(answer, token)).toEqual({ user: '9007199254740993', name: 'Ann' })
    const { headers } = answer.mock.lastCall?.[0] ?? expect.fail()
    expect([headers.cookie, headers.authorization, headers['x-user']]).toEqual(['id=7', authorization, undefined])
  },
)

it.each([401, 403])('the status %i is no login', async (status) => {
  expect(await askBackend((_, response) => response.writeHead(status).end('<html>'))).toBeNull()
})

it('a token with a line break is no login, and is not sent', async () => {
  expect(await askBackend(() => expect.fail(), 'a\r\nx-user: eve')).toBeNull()
})

it.each([
  [302, '', 'got 302'],
  [404, '', 'got 404'],
  [500, '', 'got 500'],
  [200, '<html>private', 'expected JSON'],
  [200, 'null', 'expected the status 401 or 403'],
  [200, '{"id":7,"name":"private"}', 'identify: user: expected'],
  [200, '{"user":7,"name":"private","space":null}', 'identify: space: expected'],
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

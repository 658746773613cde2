import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { checkJoin, type Joining } from '../../src/client/options.js'
import { IceServers } from '../../src/client/page/network/ice-servers.js'
import { createToken, requireToken } from '../../src/signaling/index.js'
import type { SignalingServer, SignalingServerOptions } from '../../src/signaling/server/server.js'
import { Bench, enterMessage } from '../../src/signaling/test-kit.js'
import { blockOf, evaluate, failing, itRunsEveryBlock } from './harness.js'

const block = (quote: string) => blockOf('docs/servers/signaling-server.md', quote)

it('the server admits by token, also after `mayEnter` has failed', async () => {
  const [bench, folder] = [new Bench(), mkdtempSync(join(tmpdir(), 'comity-'))]
  onTestFinished(() => bench.dispose().finally(() => rmSync(folder, { recursive: true })))
  const given = {
    // The real server, on a free port of loopback and with a file of this test.
    createSignalingServer: (options: SignalingServerOptions) =>
      bench.server({ ...options, port: 0, stateFile: join(folder, 'rooms.json') }),
    mayEnter: failing(1, (token: string, room: string) => token === `for ${room}`),
  }
  const { url } = await evaluate<SignalingServer>(block('mayEnter'), given, 'server')
  const enter = async (token: string) => {
    const client = await bench.raw(url, { origin: 'https://app.example.org' })
    client.send(enterMessage('minutes', 'ann', { token }))
    return client
  }
  expect(await (await enter('for minutes')).take('error')).toMatchObject({ code: 'server-error' })
  expect(await (await enter('for another')).take('error')).toMatchObject({ code: 'unauthorized' })
  expect(await (await enter('for minutes')).take('entered')).toMatchObject({ type: 'entered' })
})

it('the server takes the token that the backend makes, for its room alone', async () => {
  const bench = new Bench()
  onTestFinished(() => bench.dispose())
  const createSignalingServer = (options: SignalingServerOptions) => bench.server(options)
  const given = { createSignalingServer, createToken, requireToken, key: 'k'.repeat(32) }
  const [url, token] = await evaluate<[string, string]>(block('requireToken'), given, '[server.url, token]')
  await bench.entered(url, 'minutes', 'ann', { token })
  const other = await bench.raw(url)
  other.send(enterMessage('other', 'ann', { token }))
  expect(await other.take('error')).toMatchObject({ code: 'unauthorized' })
})

// The simulator has no ICE, so these two end at the servers that a new connection would get.
it('passes on the fixed STUN and TURN servers', async () => {
  const { iceServers } = await evaluate<Joining>(block('stun:stun'), { join: checkJoin }, 'room')
  expect(new IceServers(() => iceServers, failing()).get()).toMatchObject([
    { urls: 'stun:stun.example.org' },
    { username: 'app' },
  ])
})

it('reports a failed request for credentials, and asks again', async () => {
  const servers = [{ urls: 'turn:127.0.0.1', username: 'u', credential: 'c' }]
  const responses = [new Response('', { status: 503 }), Response.json(servers)]
  const given = { join: checkJoin, fetch: async () => responses.shift() }
  const { iceServers } = await evaluate<Joining>(block('turn-credentials'), given, 'room')
  const failed = vi.fn()
  const ice = new IceServers(() => iceServers, failed)
  expect([await ice.get(), await ice.get()]).toEqual([[], servers])
  expect(failed.mock.calls).toMatchObject([[{ message: expect.stringContaining('no TURN credentials: 503') }]])
})

itRunsEveryBlock('docs/servers/signaling-server.md')

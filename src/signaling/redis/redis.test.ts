/** Servers on one Redis, and what happens when a part of them fails. `backend.test.ts` has the rules of rooms. */
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { createServer } from 'node:tls'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { freePort } from '../../../scripts/port.js'
import { findRedis, LocalRedis, noRedis } from '../../../scripts/redis.js'
import { isThorough } from '../../../test/thorough.js'
import { writePacket } from '../packet.js'
import { createSignalingServer, type SignalingServer, type SignalingServerOptions } from '../server/server.js'
import { Bench, enterMessage, Inbox, within } from '../test-kit.js'
import { defaultRedisTiming, type RedisTiming } from './redis-session.js'

const password = 'open/sesame@7'
const hasRedis = findRedis() !== null
const bench = new Bench()

describe('servers on Redis', () => {
  const usualTiming = { ...defaultRedisTiming }
  const setTiming = (timing: Partial<RedisTiming>): unknown => Object.assign(defaultRedisTiming, timing)
  let redis: LocalRedis

  beforeEach(async ({ skip }) => {
    skip(!hasRedis, noRedis)
    redis = await LocalRedis.start(password)
    return async () => {
      await bench.dispose()
      await redis.remove()
      setTiming(usualTiming)
    }
  })

  async function serve(options: SignalingServerOptions = {}, prefix = 'comity') {
    const statuses = new Inbox<{ problem: string | null }>()
    const onStatus = (problem: string | null): void => statuses.push({ problem })
    const server = await bench.server({ redis: { url: redis.url, prefix, onStatus }, ...options })
    const isBack = (status: { problem: string | null }): status is { problem: null } => status.problem === null
    return Object.assign(server, { statuses, back: () => statuses.take(isBack, 'Redis') })
  }

  const health = async ({ url }: SignalingServer): Promise<number> =>
    (await fetch(`${url.replace('ws', 'http')}/healthz`)).status

  async function found(url: string, peerId = 'alice', room = 'room') {
    const client = await bench.entered(url, room, peerId)
    client.send({ type: 'register', roomId: 'id', existing: true })
    await client.take('registered')
    return client
  }

  it('[X15] say no goodbye, since another process may go on', async () => {
    const server = await serve()
    const alice = await found(server.url)
    await server.close()
    expect(await alice.closed).toEqual({ code: 1001, reason: 'the server is closing' })
  })

  it('[N1] close their sockets while Redis is down, and settle as a restarted server when it is back', async () => {
    const [one, two] = [await serve({ settleMs: 15_000 }), await serve({ settleMs: 15_000 })]
    const alice = await found(one.url)
    const bob = await bench.entered(two.url, 'room', 'bob')
    await redis.kill()
    for (const { closed } of [alice, bob]) expect((await within(closed, 'the close')).code).toBe(1013)
    const early = await bench.raw(one.url)
    early.send(enterMessage('room', 'early'))
    expect(await within(early.closed, 'the close')).toEqual({ code: 1013, reason: 'the server cannot reach its Redis' })
    expect([await health(one), one.metrics().peers]).toEqual([503, 0])

    await redis.run()
    await Promise.all([one.back(), two.back()])
    expect(await health(one)).toBe(200)
    const newcomer = await bench.entered(two.url, 'room', 'newcomer')
    expect(newcomer.answer.serverId).not.toBe(alice.answer.serverId)
    newcomer.send({ type: 'register', roomId: 'second', existing: false })
    await newcomer.take('wait')
    await found(one.url)
    expect((await newcomer.take('registered')).roomId).toBe('id')
    expect(JSON.stringify(one.statuses.all)).not.toContain('sesame')
  })

  it.each(['closed', 'killed'])('[X2] are unsure only of the rooms that were in use at a %s process', async (end) => {
    setTiming({ renewMs: 1e6, expiryMs: 2e6 })
    const first = await serve()
    const leaver = await found(first.url, 'ben', 'left')
    leaver.send({ type: 'leave' })
    await leaver.closed
    await found(first.url)
    // A killed process leaves its keys as they are now.
    const keys = end === 'killed' ? ((await redis.command('KEYS', '*')) as string[]) : []
    for (const key of keys) await redis.command('COPY', key, key.replace('comity', 'killed'))
    await first.close()
    const { url } = await serve({}, end === 'killed' ? 'killed' : 'comity')
    expect((await bench.entered(url, 'room', 'newcomer')).answer.unsureMs).toBeGreaterThan(0)
    expect((await bench.entered(url, 'left', 'newcomer')).answer.unsureMs).toBeUndefined()
  })

  it('[N1] keep the ids of a recent snapshot, and drop its members', async () => {
    const server = await serve()
    const { answer } = await found(server.url)
    await redis.command('SAVE')
    await redis.kill()
    await redis.run()
    await server.back()
    const bob = await bench.entered(server.url, 'room', 'bob')
    expect(bob.answer).toMatchObject({ roomId: 'id', peers: [], unsureMs: expect.any(Number) })
    expect(bob.answer.serverId).not.toBe(answer.serverId)
  })

  it('[N1] all send their clients back as soon as one of them notices a flush', async () => {
    setTiming({ renewMs: 1e6, expiryMs: 2e6 })
    const [one, two] = [await serve(), await serve()]
    const alice = await found(one.url)
    await redis.command('FLUSHALL')
    ;(await bench.raw(two.url)).send(enterMessage('room', 'bob'))
    expect((await within(alice.closed, 'the close')).code).toBe(1013)
    await one.back()
    expect(one.statuses.all[0]?.problem).toContain('has forgotten this process')
    expect((await found(one.url)).answer.serverId).not.toBe(alice.answer.serverId)
  })

  it('remove the members of a process that has expired, which then sends them back', async () => {
    setTiming({ renewMs: 1e6, expiryMs: 2e6 })
    const silent = await serve({ limits: { connectionsPerAddress: 300 } })
    const [id = ''] = (await redis.command('ZRANGE', 'comity:processes', '0', '0')) as string[]
    // More than one call of the script removes.
    for (let room = 0; room < (isThorough ? 21 : 1); room++) {
      await Promise.all(Array.from({ length: 10 }, (_, peer) => bench.entered(silent.url, `room ${room}`, `${peer}`)))
    }
    const alice = await found(silent.url)
    setTiming({ renewMs: 20, expiryMs: 1e6 })
    const living = await serve()
    const bob = await bench.entered(living.url, 'room', 'bob')
    await redis.command('ZADD', 'comity:processes', String(Date.now()), id)
    expect((await bob.take('peer-left')).peerId).toBe('alice')
    await expect.poll(() => redis.command('HLEN', 'comity:rooms'), { timeout: 20_000 }).toBe(1)
    expect((await bench.entered(living.url, 'room', 'carol')).answer.roomId).toBe('id')
    alice.send({ type: 'register', roomId: 'id', existing: true })
    expect((await within(alice.closed, 'the close')).code).toBe(1013)
  })

  it.skipIf(process.platform === 'win32')('give up a Redis that has fallen silent', async () => {
    setTiming({ renewMs: 20, expiryMs: 1e6 })
    const server = await serve()
    const alice = await found(server.url)
    setTiming({ expiryMs: 220 })
    // After this round trip no renewal with the long limit is under way.
    alice.send({ type: 'register', roomId: 'id', existing: true })
    await Promise.race([alice.take('registered').catch(() => {}), alice.closed])
    redis.signal('SIGSTOP')
    expect((await within(alice.closed, 'the close')).code).toBe(1013)
    expect(server.statuses.all[0]?.problem).toContain('did not answer within 200 ms')
    setTiming({ expiryMs: 1e6 })
    redis.signal('SIGCONT')
    await server.back()
  })

  it('leave nothing of a room in Redis once its id is forgotten', async () => {
    setTiming({ renewMs: 20 })
    const server = await serve({ limits: { roomLeftMs: 1 } })
    ;(await found(server.url)).send({ type: 'leave' })
    const keys = async (): Promise<string[]> => ((await redis.command('KEYS', '*')) as string[]).sort()
    await expect.poll(keys, { timeout: 20_000 }).toEqual(['comity:life', 'comity:processes'])
  })

  it('serve the rooms that exist while Redis is above its maxmemory, and refuse new ones', async () => {
    setTiming({ renewMs: 20 })
    const one = await serve()
    const alice = await found(one.url)
    await redis.command('CONFIG', 'SET', 'maxmemory', '1')
    const two = await serve()
    const bob = await bench.entered(two.url, 'room', 'bob')
    expect(bob.answer).toMatchObject({ roomId: 'id', peers: [{ peerId: 'alice' }] })
    bob.send({ type: 'signal', to: 'alice', data: 'offer' })
    expect(await alice.take('signal')).toMatchObject({ from: 'bob', data: 'offer' })
    const founder = await bench.raw(one.url)
    founder.send(enterMessage('new', 'carol'))
    const message = "the server's Redis is out of memory"
    expect(await founder.take('error')).toMatchObject({ code: 'server-full', message })
    expect(await redis.command('HKEYS', 'comity:rooms')).toEqual(['"room"'])

    const problem = expect.stringMatching(/is out of memory, so new rooms are refused.*maxmemory/)
    await expect.poll(() => [one.statuses.all, two.statuses.all]).toEqual([[{ problem }], [{ problem }]])
    expect(await health(one)).toBe(200)
    await redis.command('CONFIG', 'SET', 'maxmemory', '0')
    await one.back()
    await found(one.url, 'carol', 'new')
  })

  it.runIf(isThorough)('clean up a Redis that their own rooms have filled, and then take new rooms again', async () => {
    setTiming({ renewMs: 20 })
    const limits = { connectionsPerAddress: 1_000, roomIdleMs: 1 }
    const first = await serve({ limits })
    const used = async (): Promise<number> =>
      Number(/used_memory:(\d+)/.exec(String(await redis.command('INFO', 'memory')))?.[1])
    const fill = (from: number): Promise<unknown> =>
      Promise.all(Array.from({ length: 10 }, (_, i) => found(first.url, 'alice', `${from + i}`.padEnd(256, '€'))))
    for (let rooms = 0; rooms < 400; rooms += 10) await fill(rooms)
    // The rooms take over 1 MB. The margin is for the buffers of connections, which come and go.
    await redis.command('CONFIG', 'SET', 'maxmemory', String((await used()) - 400_000))
    await expect.poll(() => first.statuses.all).toEqual([{ problem: expect.stringContaining('out of memory') }])
    await first.close()
    const next = await serve({ limits })
    // On a busy machine Redis may not take the close within its second. The rooms then stay until the process expires.
    await expect.poll(() => redis.command('HLEN', 'comity:rooms'), { timeout: 2 * usualTiming.expiryMs }).toBe(0)
    await found(next.url)
    expect(await redis.command('HKEYS', 'comity:rooms')).toEqual(['"room"'])
  })

  it('tell the others at once when a process closes, and keep other prefixes apart', async () => {
    const [one, two, other] = [await serve(), await serve(), await serve({}, 'other')]
    await found(one.url)
    const bob = await bench.entered(two.url, 'room', 'bob')
    expect((await bench.entered(other.url, 'room', 'carol')).answer).toMatchObject({ peers: [], roomId: null })
    await one.close()
    await bob.take('peer-left')
    expect(one.statuses.all).toEqual([])
  })

  it.runIf(isThorough)('[F4] slow a sender of packets while Redis does not take them, and lose none', async () => {
    const limits = { bufferedBytes: 64 << 20 }
    const [one, two] = [await serve({ limits }), await serve({ limits })]
    const bob = await bench.entered(two.url, 'room', 'bob', { relays: true })
    const alice = await bench.entered(one.url, 'room', 'alice', { relays: true })
    const numbers: number[] = []
    bob.socket.removeAllListeners('message').on('message', (data: Buffer, isBinary) => {
      if (isBinary) numbers.push(data.at(-1) ?? -1)
    })
    const sent = Array.from({ length: 200 }, (_, number) => number)
    await redis.command('CLIENT', 'PAUSE', '60000', 'WRITE')
    for (const number of sent) {
      alice.socket.send(writePacket({ peerId: 'bob', lane: 'bulk', body: new Uint8Array(60_000).fill(number) }))
    }
    await expect.poll(() => one.metrics().relayBytes, { timeout: 20_000 }).toBeGreaterThan(4 << 20)
    // Each round trip of another client is a turn in which the server could have read on.
    const other = await bench.raw(one.url)
    for (let turn = 0; turn < 50; turn++) await other.settle()
    expect(one.metrics().relayBytes).toBeLessThan(5 << 20)
    await redis.command('CLIENT', 'UNPAUSE')
    await expect.poll(() => numbers, { timeout: 60_000 }).toEqual(sent)
  })

  it.runIf(isThorough)('say in one sentence, without the password, why they cannot use a Redis', async () => {
    const at = `127.0.0.1:${redis.port}`
    const expectFailure = async (url: string, advice: string): Promise<void> => {
      const error = await bench.server({ redis: { url } }).catch((error: Error) => error)
      expect(error).toMatchObject({ code: 'ERR_COMITY_REDIS', message: expect.stringContaining(advice) })
      expect(JSON.stringify(error, Object.getOwnPropertyNames(error))).not.toContain('sesame')
    }
    await expectFailure(`redis://:sesame@${at}`, `Redis at ${at} refuses the user or password`)
    await expectFailure(`redis://${at}`, 'needs a password')
    await expectFailure(`${redis.url}/99`, 'has no such database')
    await redis.command('ACL', 'SETUSER', 'narrow', 'on', '>sesame', '+@all', '~other:*', '&*')
    await expectFailure(`redis://narrow:sesame@${at}`, 'refuses a command to this user')
    await redis.command('ACL', 'SETUSER', 'narrow', 'reset', 'on', '>sesame', '+@all', '~comity:*', '&comity:*')
    await found((await bench.server({ redis: { url: `redis://narrow:sesame@${at}` } })).url)
    await bench.dispose()
    await redis.command('REPLICAOF', '127.0.0.1', String(await freePort()))
    await expectFailure(redis.url, 'is a replica')
    await redis.kill()
    await expectFailure(redis.url, 'cannot be used (ECONNREFUSED): check that it runs')
  })
})

describe('the option redis', () => {
  afterEach(() => bench.dispose())

  it.each(['', 'sesame', 'http://:sesame@127.0.0.1', 'redis://', 'redis://u:1/sesame@127.0.0.1', 'redis://:sesame%@h'])(
    'refuses the URL %j without repeating it',
    async (url) => {
      const error = await createSignalingServer({ port: 0, redis: { url } }).catch((error: Error) => error)
      expect(error).toBeInstanceOf(TypeError)
      expect(String(error)).toMatch(/^TypeError: redis: expected a URL(?!.*sesame)/)
    },
  )

  it('names the host in the handshake of TLS', async ({ onTestFinished }) => {
    const names: string[] = []
    const tls = createServer({
      SNICallback: (name, answer) => {
        names.push(name)
        answer(new Error('no certificate'))
      },
    })
    onTestFinished(() => void tls.close())
    await once(tls.listen(0, 'localhost'), 'listening')
    const url = `rediss://localhost:${(tls.address() as AddressInfo).port}`
    await expect(bench.server({ redis: { url } })).rejects.toThrow('Redis at localhost')
    expect(names).toContain('localhost')
  })

  it('refuses a bad prefix, and a state file', async () => {
    const url = 'redis://127.0.0.1:1'
    await expect(bench.server({ redis: { url, prefix: 'a b' } })).rejects.toThrow('expected a prefix')
    await expect(bench.server({ redis: { url }, stateFile: 'rooms.json' })).rejects.toThrow('expected no stateFile')
  })
})

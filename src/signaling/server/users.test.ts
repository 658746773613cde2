/** `userOf` and `removeUser`, as raw clients see them. On Redis the call and the clients are at two processes. */
import { randomUUID } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, it, type TestContext } from 'vitest'
import { findRedis, LocalRedis } from '../../../scripts/redis.js'
import type { Enter } from '../protocol.js'
import { Bench, enterMessage, Inbox } from '../test-kit.js'
import type { SignalingServer, SignalingServerOptions } from './server.js'
import { requireToken } from './token.js'

type Frame = { type: string; [field: string]: unknown }

let redis: LocalRedis | undefined
beforeAll(async () => {
  if (findRedis() !== null) redis = await LocalRedis.start()
})
afterAll(() => redis?.remove())

/** A client's token is its user. */
function setUp({ onTestFinished }: TestContext, where = 'in a file') {
  const [bench, folder] = [new Bench(), mkdtempSync(join(tmpdir(), 'comity-'))]
  onTestFinished(() => bench.dispose().then(() => rmSync(folder, { recursive: true, force: true })))
  const stateFile = join(folder, 'state.json')
  const place = where === 'on Redis' ? { redis: { url: redis?.url ?? '', prefix: randomUUID() } } : { stateFile }
  const start = (options: SignalingServerOptions = {}) =>
    bench.server({
      ...place,
      authorize: () => true,
      userOf: ({ token }) => token,
      limits: { enterMs: 60_000 },
      ...options,
    })
  async function startBoth(options?: SignalingServerOptions) {
    const here = await start(options)
    return { here, there: where === 'on Redis' ? await start(options) : here }
  }
  async function dial({ url }: SignalingServer, token: string, more: Partial<Enter> = {}) {
    const [client, inbox] = [await bench.raw(url), new Inbox<Frame>()]
    client.socket.removeAllListeners('message').on('message', (data) => inbox.push(JSON.parse(String(data))))
    client.send(enterMessage('room', randomUUID(), { token, admission: true, ...more }))
    const take = (...types: string[]) => inbox.take((frame): frame is Frame => types.includes(frame.type), types.join())
    return { take, closed: client.closed, inbox }
  }
  async function enter(...given: Parameters<typeof dial>) {
    const client = await dial(...given)
    return { ...client, answer: await client.take('entered', 'removed', 'error') }
  }
  return { bench, folder, stateFile, start, startBoth, dial, enter }
}

describe.concurrent.for(['in a file', 'on Redis'])('removals %s', (where) => {
  const test = it.skipIf(where === 'on Redis' && findRedis() === null)

  test('[W6] the leaver is told, then the others cut it, in that room and at addresses of guests', async (context) => {
    const { expect } = context
    const { startBoth, enter } = setUp(context, where)
    const { here, there } = await startBoth()
    const [ann, bob] = [await enter(here, 'ann'), await enter(here, 'bob')]
    const elsewhere = await enter(here, 'bob', { room: 'other' })
    const door = await enter(here, 'bob', { room: 'guests', browserId: 'member', admission: false })
    const { user } = await ann.take('peer-entered')

    const removed = there.removeUser('room', 'bob')

    expect(await bob.take('removed')).toEqual({ type: 'removed', ms: 4_000 })
    expect(await ann.take('removal')).toEqual({ type: 'removal', user, ms: 4_000 })
    expect((await enter(here, 'bob')).answer.type).toBe('removed')
    await removed
    expect(await ann.take('removal')).toEqual({ type: 'removal', user, ms: 0 })
    expect((await bob.closed).reason).toBe('unauthorized')
    expect((await door.closed).reason).toBe('the server checks this page again')
    expect(elsewhere.inbox.all).toMatchObject([{ type: 'entered', removals: [] }])
  })

  test('[W6] an entry whose check began before the removal is refused, however late it ends', async (context) => {
    const { startBoth, dial } = setUp(context, where)
    const asked = new Inbox<(isGranted: boolean) => void>()
    const { here, there } = await startBoth({ authorize: () => new Promise((resolve) => asked.push(resolve)) })
    const bob = await dial(here, 'bob')
    const answer = await asked.take((_answer): _answer is (isGranted: boolean) => void => true, 'authorize')
    await there.removeUser('room', 'bob')
    answer(true)
    context.expect((await bob.take('entered', 'removed')).type).toBe('removed')
  })

  test('[W6] a removal outlives a restart, until authorize lets the user in again', async (context) => {
    const { expect } = context
    const { start, enter } = setUp(context, where)
    const first = await start()
    await first.removeUser('room', 'bob')
    await first.close()
    const team = ['ann']
    const server = await start({ authorize: ({ token = '' }) => team.includes(token) })
    expect((await enter(server, 'ann')).answer['removals']).toEqual([{ user: expect.any(String), ms: 0 }])
    expect((await enter(server, 'bob')).answer.type).toBe('removed')
    expect((await enter(server, 'stranger')).answer).toMatchObject({ type: 'error', code: 'unauthorized' })
    team.push('bob')
    expect((await enter(server, 'bob')).answer).toMatchObject({ type: 'entered', removals: [] })
  })

  test('[W6] several removals in several rooms each last, also when one of the users is let in again', async (context) => {
    const { start, enter } = setUp(context, where)
    const [rooms, users] = [
      ['plans', 'wages'],
      ['ann', 'bob', 'Bob', 'zoë'],
    ]
    const granted = new Set<string>()
    const options: SignalingServerOptions = { authorize: ({ token }, room) => granted.has(`${token} in ${room}`) }
    let server = await start(options)
    async function expectRemoved(...wanted: string[]): Promise<void> {
      for (const when of ['before a restart', 'after it']) {
        const removed: string[] = []
        for (const room of rooms)
          for (const user of users)
            if ((await enter(server, user, { room })).answer.type === 'removed') removed.push(`${user} in ${room}`)
        context.expect(removed, when).toEqual(wanted)
        await server.close()
        server = await start(options)
      }
    }

    await Promise.all([
      server.removeUser('plans', 'bob'),
      server.removeUser('plans', 'zoë'),
      server.removeUser('wages', 'ann'),
      server.removeUser('wages', 'bob'),
    ])
    await expectRemoved('bob in plans', 'zoë in plans', 'ann in wages', 'bob in wages')

    granted.add('bob in plans')
    context.expect((await enter(server, 'bob', { room: 'plans' })).answer['removals']).toHaveLength(1)
    granted.clear()
    await expectRemoved('zoë in plans', 'ann in wages', 'bob in wages')
  })

  test('[W6] two removals at once end each page of both users, and each other page hears of both', async (context) => {
    const { expect } = context
    const { startBoth, enter } = setUp(context, where)
    const { here, there } = await startBoth()
    const staying = [await enter(here, 'ann'), await enter(here, 'dee'), await enter(there, 'ann')]
    const leaving = [await enter(here, 'bob'), await enter(here, 'bob'), await enter(there, 'cy')]

    await Promise.all([there.removeUser('room', 'bob'), here.removeUser('room', 'cy')])

    for (const { take } of leaving)
      expect([await take('removed'), await take('removed')]).toMatchObject([{ ms: 4_000 }, { ms: 0 }])
    for (const { closed } of leaving) expect((await closed).reason).toBe('unauthorized')
    for (const { take } of staying) {
      const notices = new Set<string>()
      for (let count = 0; count < 4; count++) notices.add(JSON.stringify(await take('removal')))
      expect(notices.size).toBe(4)
    }
  })

  test('[W6] a check that began between two removals of a user does not lift the second', async (context) => {
    const { startBoth, dial } = setUp(context, where)
    const asked = new Inbox<(isGranted: boolean) => void>()
    const { here, there } = await startBoth({ authorize: () => new Promise((resolve) => asked.push(resolve)) })
    await there.removeUser('room', 'bob')
    const bob = await dial(here, 'bob')
    const answer = await asked.take((_answer): _answer is (isGranted: boolean) => void => true, 'authorize')
    await there.removeUser('room', 'bob')
    answer(true)
    context.expect((await bob.take('entered', 'removed')).type).toBe('removed')
  })
})

it.concurrent('[W6] the call resolves with the removal on the disk, and cuts although the disk fails', async (context) => {
  const { expect } = context
  const { start, enter, folder, stateFile } = setUp(context)
  const server = await start()
  await server.removeUser('room', 'cy@example.org')
  expect(JSON.parse(readFileSync(stateFile, 'utf8')).removed).toEqual([
    ['room', [expect.stringMatching(/^[\w-]{22}$/)]],
  ])
  const bob = await enter(server, 'bob')
  rmSync(folder, { recursive: true })
  await expect(server.removeUser('room', 'bob')).rejects.toMatchObject({ code: 'ENOENT' })
  expect((await bob.closed).reason).toBe('unauthorized')
})

it('[W5] only a guest needs no user, and a hook that throws is no final refusal', async (context) => {
  const { expect } = context
  const { start, enter } = setUp(context)
  const server = await start({ userOf: async ({ token }) => (token ? Promise.reject(new Error('no database')) : null) })
  expect((await enter(server, '', { browserId: 'guest' })).answer.type).toBe('entered')
  expect((await enter(server, '', { browserId: 'member' })).answer['code']).toBe('unauthorized')
  expect((await enter(server, '')).answer['code']).toBe('unauthorized')
  expect((await enter(server, 'ann')).answer['code']).toBe('server-error')
})

it('[W5] an empty name is no user', async (context) => {
  const { start, enter } = setUp(context)
  const server = await start({ userOf: () => '' })
  context.expect((await enter(server, 'ann')).answer['code']).toBe('unauthorized')
})

it.for(['guest', 'member'])("[W5] authorize decides on a %s at the guests' address", async (browserId, context) => {
  const { start, enter } = setUp(context)
  const server = await start({ authorize: ({ token }) => token === 'ann' })
  context.expect((await enter(server, 'ann', { browserId })).answer.type).toBe('entered')
  context.expect((await enter(server, 'bob', { browserId })).answer['code']).toBe('unauthorized')
})

it.for([{ verdict: 'false' }, { verdict: 1 }, { verdict: { ok: false } }, { verdict: [] }])(
  '[W5] only true from authorize admits a client, and not $verdict',
  async ({ verdict }, context) => {
    const { start, enter } = setUp(context)
    const server = await start({ authorize: () => verdict as never })
    for (const browserId of ['browser', 'guest', 'member'])
      context.expect((await enter(server, 'ann', { browserId })).answer['code'], browserId).toBe('unauthorized')
  },
)

it('names a wrong option or argument', async (context) => {
  const { expect } = context
  const { start, bench } = setUp(context)
  const userOf = () => null
  await expect(start({ userOf: 'ann' as never })).rejects.toThrow('userOf: expected a function')
  await expect(bench.server({ userOf })).rejects.toThrow('expected authorize')
  await expect(bench.server({ userOf, authorize: () => true })).rejects.toThrow('expected stateFile, redis or keep')
  // A token from before a removal would let its user in again.
  await expect(start({ authorize: requireToken('k'.repeat(32)) })).rejects.toThrow('expected your own authorize')
  await expect((await bench.server()).removeUser('room', 'bob')).rejects.toThrow('expected a server with userOf')
  const server = await start()
  await expect(server.removeUser('', 'bob')).rejects.toThrow('room: expected')
  await expect(server.removeUser('room', 7 as never)).rejects.toThrow('user: expected')
  await server.close()
  await expect(server.removeUser('room', 'bob')).rejects.toThrow('closed')
})

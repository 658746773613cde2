/** `identify` and `recheck`, as raw clients see them. A client's cookie is its session. */
import { randomUUID } from 'node:crypto'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { findRedis, LocalRedis } from '../../../scripts/redis.js'
import { box, MemoryStore, newFolder } from '../mailbox/test-mailbox.js'
import type { Identify, Login } from '../public.js'
import { Bench } from '../test-kit.js'
import { recheckEveryMs } from './login-seats.js'
import { checkLogin, identifyWithinMs, Logins } from './logins.js'
import type { SignalingServerOptions } from './server.js'
import { accountAt, ask, enterAs } from './test-logins.js'

const ann = { user: 1, name: 'Ann', space: 'acme' }
const bench = new Bench()
afterEach(async () => {
  vi.useRealTimers().unstubAllEnvs().restoreAllMocks()
  await bench.dispose()
})

async function setUp(options: SignalingServerOptions = {}) {
  const sessions = new Map<unknown, Login>([
    ['desk', ann],
    ['phone', ann],
    ['ben', { user: 2, name: 'Ben', space: 'acme' }],
    ['eve', { user: 1, name: 'Eve', space: 'other' }],
  ])
  const identify = vi.fn<Identify>(({ headers }) => sessions.get(headers['cookie']))
  const directory = newFolder()
  const start = () => bench.server({ identify, mailbox: { directory }, ...options })
  const server = await start()
  const accountOf = (cookie: string, room?: string) => accountAt(server.url, { cookie }, room)
  const enter = async (cookie: string, browser = cookie, as = cookie) =>
    enterAs(bench, server.url, { cookie }, await accountOf(as), browser)
  return { sessions, identify, directory, server, start, accountOf, enter }
}

it('[W9] a secret follows from the stored key, the space and the name', async () => {
  const { server, start, accountOf, directory } = await setUp()
  const desk = await accountOf('desk')
  expect(desk).toMatchObject({ user: '1', name: 'Ann', space: 'acme' })
  expect((await accountOf('ben')).secret).toBe(desk.secret)
  const others = [await accountOf('eve'), await accountOf('desk', 'chat'), await (await setUp()).accountOf('desk')]
  expect(new Set([desk, ...others].map(({ secret }) => secret.slice(0, 32))).size).toBe(4)
  expect(await ask(server.url, {}, { type: 'login', room: 'crm' })).toEqual({ account: null })
  await server.close()
  expect(await accountAt((await start()).url, { cookie: 'desk' })).toEqual(desk)
  if (process.platform !== 'win32') expect(statSync(join(directory, 'login.key')).mode & 0o777).toBe(0o600)
})

it("[W9] another company, another account and a stranger get neither room nor mailbox with Ann's secret", async () => {
  const { server, accountOf } = await setUp()
  const { address, stamp } = await accountOf('desk')
  const list = (cookie: string, token: string) =>
    ask(server.url, { cookie }, { type: 'list', room: address, box, token })
  for (const [cookie, token] of [
    ['eve', stamp],
    ['eve', (await accountOf('eve')).stamp],
    ['ben', stamp],
    ['stranger', stamp],
    ['desk', ''],
  ] as const) {
    const page = await enterAs(bench, server.url, { cookie }, { address, stamp: token })
    expect(page.answer.type).toBe(token ? 'removed' : 'error')
    expect((await page.closed).reason).toBe('unauthorized')
    expect((await list(cookie, token)).refused).toBe('unauthorized')
  }
  expect((await list('desk', stamp)).ids).toEqual([])
})

it("[W9] the hook gets the app's own token", async () => {
  const { server, identify, accountOf } = await setUp()
  const { address, stamp } = await accountOf('desk')
  await ask(server.url, {}, { type: 'login', room: 'crm', token: 'own' })
  await enterAs(bench, server.url, {}, { address, stamp: `${stamp}own` })
  await ask(server.url, {}, { type: 'list', room: address, box, token: stamp })
  expect(identify.mock.calls.map(([{ token }]) => token)).toEqual([undefined, 'own', 'own', undefined])
})

it('[W9] only its own origin and the named ones can use a cookie', async () => {
  const { server, accountOf, identify } = await setUp({ origins: ['https://admin.example'] })
  const account = await accountOf('desk')
  for (const origin of [server.url.replace('ws', 'http'), 'https://admin.example'])
    expect((await accountAt(server.url, { cookie: 'desk', origin })).user).toBe('1')
  identify.mockClear()
  for (const { url } of [server, (await setUp()).server])
    for (const origin of ['https://other.example', 'http://127.0.0.1:1', 'null']) {
      const headers = { cookie: 'desk', origin }
      expect((await ask(url, headers, { type: 'login', room: 'crm' })).refused).toBe('origin')
      expect((await (await bench.raw(url, headers)).closed).reason).toBe('origin')
    }
  expect(identify).not.toHaveBeenCalled()
  expect((await enterAs(bench, server.url, { cookie: 'desk' }, account)).answer.type).toBe('entered')
})

it('[W10] a logout on the phone has only the phone cut, also after a restart', async () => {
  const { server, start, sessions, enter, accountOf } = await setUp()
  const [bens, desk] = [await enter('ben'), await enter('desk')]
  await bens.take('peer-entered')
  const phone = await enter('phone')
  const { user } = await bens.take('peer-entered')
  sessions.delete('phone')
  await server.recheck(1)
  await phone.closed
  for (const page of [bens, desk]) {
    expect(await page.take('removal')).toEqual({ type: 'removal', user, ms: 4_000 })
    expect(await page.ping()).toBe('pong')
  }
  expect((await enter('phone', 'phone', 'desk')).answer.type).toBe('removed')
  const account = await accountOf('ben')
  await server.close()
  const { answer } = await enterAs(bench, (await start()).url, { cookie: 'ben' }, account)
  expect(answer['removals']).toEqual([{ user, ms: 0 }])
})

it('[W10] a page whose cookie was only renewed is let in again at once', async () => {
  const { server, sessions, enter } = await setUp()
  const desk = await enter('desk')
  sessions.set('renewed', ann).delete('desk')
  await server.recheck('1')
  expect((await desk.closed).code).toBe(4_000)
  expect((await enter('renewed', 'desk')).answer).toMatchObject({ type: 'entered', removals: [] })
})

it('[W10] `recheck` also cuts a page that has closed its socket, and one whose check was under way', async () => {
  const { server, sessions, identify, enter, accountOf } = await setUp()
  const [bens, phone, account] = [await enter('ben'), await enter('phone'), await accountOf('desk')]
  const { user } = await bens.take('peer-entered')
  await phone.close()
  await expect.poll(() => server.metrics().connections, { timeout: 30_000 }).toBe(1)
  let answer: ((login: Login) => void) | undefined
  identify.mockImplementationOnce(() => new Promise((resolve) => (answer = resolve)))
  const entering = enterAs(bench, server.url, { cookie: 'desk' }, account)
  await expect.poll(() => answer, { timeout: 30_000 }).toBeDefined()
  sessions.delete('desk')
  await server.recheck(1)
  expect(await bens.take('removal')).toMatchObject({ user })
  answer?.(ann)
  expect((await (await entering).closed).code).toBe(4_000)
})

it('[W10] each minute it asks again: a fault ends no login, and a move to another space does', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const { server, sessions, identify, enter } = await setUp()
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  const desk = await enter('desk')
  const fault = new Error('the database is down')
  for (const fail of [() => Promise.reject(fault), () => ({ user: 1 }) as Login]) {
    identify.mockClear().mockImplementationOnce(fail).mockImplementationOnce(fail).mockImplementationOnce(fail)
    await vi.advanceTimersByTimeAsync(recheckEveryMs)
    await server.recheck(1)
    const { refused, message } = await ask(server.url, { cookie: 'desk' }, { type: 'login', room: 'crm' })
    expect([refused, message]).toEqual(['unavailable', expect.not.stringContaining('database')])
    expect([identify.mock.calls.length, await desk.ping()]).toEqual([3, 'pong'])
  }
  expect(warn.mock.calls).toEqual([[fault], [expect.stringContaining('refused a mailbox request with unavailable')]])
  sessions.set('desk', { ...ann, space: 'other' })
  await vi.advanceTimersByTimeAsync(recheckEveryMs)
  await desk.closed
})

/** Ben and Ann's desk are in the room. While `failing` has a cookie, the hook throws for it. */
async function setUpFaults() {
  vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  // No ping of the server falls into these minutes, which pass before a pong could arrive.
  const app = await setUp({ limits: { pingMs: 3_600_000 } })
  const failing = new Set<unknown>()
  app.identify.mockImplementation(({ headers: { cookie } }) => {
    if (failing.has(cookie)) throw new Error('the token has expired')
    return app.sessions.get(cookie)
  })
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  const [bens, desk] = [await app.enter('ben'), await app.enter('desk')]
  const { user } = await bens.take('peer-entered')
  const pass = (minutes: number) => vi.advanceTimersByTimeAsync(minutes * recheckEveryMs)
  return { ...app, failing, bens, desk, user, pass }
}

it('[W10] after 10 minutes of faults the page dials again, and its colleagues cut it until it is back', async () => {
  const { server, sessions, enter, failing, bens, desk, user, pass } = await setUpFaults()
  failing.add('desk')
  await pass(10)
  for (let count = 0; count < 20; count++) await server.recheck(1)
  expect([await desk.ping(), await bens.ping()]).toEqual(['pong', 'pong'])
  await pass(1)
  expect(await bens.take('removal')).toEqual({ type: 'removal', user, ms: 4_000 })
  expect((await desk.closed).code).toBe(4_000)
  expect((await enter('desk', 'desk', 'phone')).answer).toMatchObject({ type: 'error', code: 'server-error' })
  sessions.set('renewed', ann)
  expect((await enter('renewed', 'desk')).answer).toMatchObject({ type: 'entered', removals: [] })
})

it('[W10] one answer between faults begins the 10 minutes anew', async () => {
  const { failing, bens, desk, pass } = await setUpFaults()
  for (let round = 0; round < 2; round++) {
    failing.add('desk')
    await pass(9)
    failing.clear()
    await pass(1)
  }
  expect([await desk.ping(), await bens.ping()]).toEqual(['pong', 'pong'])
})

it.each([
  ['is cut all the same', 'never', 'removal'],
  ['stays if it enters again', 'after', 'pong'],
  ['stays if its browser has a newer socket', 'before', 'pong'],
])('[W10] a page whose socket ends during the faults %s', async (_, returns, heard) => {
  const { server, identify, enter, failing, bens, desk, pass } = await setUpFaults()
  failing.add('desk')
  await pass(5)
  if (returns === 'before') await enter('phone', 'desk')
  const { connections } = server.metrics()
  await desk.close()
  await expect.poll(() => server.metrics().connections, { timeout: 30_000 }).toBe(connections - 1)
  if (returns === 'after') await enter('phone', 'desk')
  await pass(6)
  expect(await bens.ping()).toBe(heard)
  identify.mockClear()
  await pass(1)
  expect(identify.mock.calls.map(([{ headers }]) => headers['cookie'])).not.toContain('desk')
})

it('[W9] a hook that hangs is a fault after 5 s', async () => {
  vi.useFakeTimers()
  const onFault = vi.fn()
  const logins = new Logins({ identify: () => new Promise(() => {}), key: () => 'key', onFault })
  const failure = logins.accountOf({ url: '/', headers: {}, token: undefined }, 'crm').catch((error) => error)
  await vi.advanceTimersByTimeAsync(identifyWithinMs)
  expect(await failure).toMatchObject({ refused: 'unavailable' })
  expect(String(onFault.mock.lastCall)).toBe('Error: identify: expected an answer within 5 s')
})

it.skipIf(findRedis() === null)('[W10] several processes share the key of the environment, and a cut', async () => {
  const redis = await LocalRedis.start()
  onTestFinished(() => redis.remove())
  vi.stubEnv('COMITY_LOGIN_KEY', 'k'.repeat(32))
  const shared = { redis: { url: redis.url, prefix: randomUUID() }, mailbox: { storage: new MemoryStore() } }
  const { server, start, sessions, enter, accountOf } = await setUp(shared)
  const bens = await enterAs(bench, (await start()).url, { cookie: 'ben' }, await accountOf('ben'))
  const desk = await enter('desk')
  const { user } = await bens.take('peer-entered')
  sessions.set('renewed', ann).delete('desk')
  await server.recheck(1)
  expect(await bens.take('removal')).toMatchObject({ user })
  await desk.closed
  expect((await enter('renewed', 'desk')).answer).toMatchObject({ type: 'entered', removals: [] })
})

it.each([
  ['identify: expected {', true],
  ['identify: expected {', [ann]],
  ['identify: user', { name: 'Ann' }],
  ['identify: user', { ...ann, user: '' }],
  ['identify: user', { ...ann, user: 2 ** 60 }],
  ['identify: user', { ...ann, user: 'x'.repeat(129) }],
  ['identify: user', { ...ann, user: '\ud800' }],
  ['identify: name', { user: 1 }],
  ['identify: space', { ...ann, space: undefined }],
  ['identify: space', { user: 1, name: 'Ann' }],
  ['identify: space', { ...ann, space: '' }],
])('a malformed answer is a TypeError that begins with %j', (start, answer) => {
  expect(() => checkLogin(answer)).toThrow(TypeError)
  expect(() => checkLogin(answer)).toThrow(new RegExp(`^${start}`))
})

it.each(['company', 'Space', 'tenant_id', 'orgId'])('an answer with %s in place of `space` is told so', (key) => {
  const check = () => checkLogin({ user: 1, name: 'Ann', 'team of ann@acme.example': 1, [key]: 'acme' })
  expect(check).toThrow(`or null if all accounts share their rooms. The answer has ${key}: give that as space`)
  expect(check).not.toThrow('acme')
})

it('[W9] `space: null` has the secret and the stamp that release f806b4ce gave without a space', async () => {
  const identify = () => ({ user: 7, name: 'Ann', space: null })
  const logins = new Logins({ identify, key: () => 'k'.repeat(32), onFault: vi.fn() })
  expect(await logins.accountOf({ url: '/', headers: {}, token: undefined }, 'crm')).toEqual({
    user: '7',
    name: 'Ann',
    space: '',
    secret: 'b3aecda0098ac88f2dbd42878b6d78e1fb784450',
    stamp: '6e3c975d7e979eef7781ad891c59c5ac',
  })
})

it('a long name is cut between two characters, and other fields stay on the server', () => {
  const answer = { user: 2n ** 60n, name: `${'x'.repeat(63)}😀`, space: null, password: 'sesame' }
  expect(checkLogin(answer)).toEqual({ user: '1152921504606846976', name: 'x'.repeat(63), space: '' })
})

it.each<[string, object]>([
  ['identify: expected a function', { identify: 'me' }],
  ['identify: expected no authorize', { authorize: () => true }],
  ['identify: expected no userOf', { userOf: () => 'ann' }],
  ['identify: expected no keep', { keep: { directory: 'rooms' } }],
  ['identify: expected mailbox beside', { mailbox: undefined }],
  ['identify: expected mailbox.directory, or the same COMITY_LOGIN_KEY', { mailbox: { storage: new MemoryStore() } }],
  ['revocable: expected no identify', { revocable: true }],
  ['origins: expected only your own', { origins: ['*'] }],
  ['origins: expected only your own', { origins: ['https://*'] }],
])('does not start: %s', async (message, options) => {
  await expect(setUp(options)).rejects.toThrow(message)
})

it('does not start with a short key, and leaves its file alone', async () => {
  const { server, start, directory } = await setUp()
  await server.close()
  writeFileSync(join(directory, 'login.key'), 'cut')
  await expect(start()).rejects.toThrow('login.key: expected a key of at least 32 bytes')
  expect(readFileSync(join(directory, 'login.key'), 'utf8')).toBe('cut')
  vi.stubEnv('COMITY_LOGIN_KEY', '')
  await expect(setUp()).rejects.toThrow(/^COMITY_LOGIN_KEY: /)
})

it('`recheck` and the request for a login name what is missing', async () => {
  await expect((await setUp()).server.recheck(undefined as never)).rejects.toThrow(/^user: /)
  const plain = await bench.server({ mailbox: { directory: newFolder() } })
  await expect(plain.recheck(1)).rejects.toThrow('recheck: expected a server with identify')
  await expect(accountAt(plain.url, {})).rejects.toThrow('give it the option identify')
})

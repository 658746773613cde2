/** One page, whose user logs out. */
import { once } from 'node:events'
import { expect, it, onTestFinished, vi } from 'vitest'
import { everyNth } from '../../test/thorough.js'
import { peerOf } from '../client/entry-peer.js'
import { createSignalingServer } from '../signaling/index.js'
import { temporaryPath } from '../storage/lmdb/test-directories.js'
import { createSecret, type NodeJoinOptions, RemovedError, type Room, RoomAuthError } from './index.js'
import { createNodeRooms } from './rooms.js'
import { ignore, name, Office, pass, until } from './test-office.js'

it('[W5] a join within `linger` is authorized anew, also with the same token function', async () => {
  const office = await Office.open()
  await office.join('ann')
  const page = createNodeRooms()
  let login = 'bob'
  const { server, secret } = office
  const options = { signaling: server.url, secret, token: () => login, directory: temporaryPath(), onWaiting: ignore }
  const join = () => page.join(name, { ...options, admission: 'server', linger: 60_000 })
  await (await join()).leave()
  login = 'eve'
  office.gone.add('eve')
  await expect(join().then(({ status }) => status)).rejects.toBeInstanceOf(RoomAuthError)
  login = 'bob'
  await (await join()).leave()

  login = 'cy'
  const cy = await join()

  await office.hurry(office.remove('bob'))
  await cy.store.set('title', 'by Cy')
  await office.hurry(office.remove('cy'))
  expect(cy.error).toBeInstanceOf(RemovedError)
})

/** An open room, whose `join` has no step before it looks for a peer. The server refuses the token `eve`. */
async function startApp() {
  const server = await createSignalingServer({
    port: 0,
    host: '127.0.0.1',
    settleMs: 0,
    authorize: ({ token }) => token !== 'eve',
  })
  const [page, directory] = [createNodeRooms(), temporaryPath()]
  onTestFinished(() => page.forget(name, { directory, acceptDataLoss: true }).finally(() => server.close()))
  const options = { signaling: server.url, directory, linger: 60_000, onWaiting: ignore }
  return { server, join: (token: () => string | Promise<string>) => page.join(name, { ...options, token }) }
}

it('the same token keeps the peer, also without the server', async () => {
  const { server, join } = await startApp()
  const first = await join(() => 'ann')
  await first.leave()
  const second = await join(async () => 'ann')
  await server.close()
  void second.leave()
  const third = await join(() => 'ann')
  await third.leave()
  expect(new Set([first, second, third].map(peerOf)).size).toBe(1)
})

it.each<[string, () => string | Promise<string>]>([
  ['differs', () => 'eve'],
  ['fails', () => Promise.reject(new Error('no login'))],
  ['never comes', () => new Promise(ignore)],
])('[W5] a join right after the call of leave() is authorized anew if its token %s', async (_, first) => {
  const { join } = await startApp()
  const ann = await join(() => 'ann')
  void ann.leave()
  const token = vi.fn<typeof first>(() => 'eve').mockImplementationOnce(first)
  expect(await refusalOf(join(token), ann)).toBe('RoomAuthError')
})

/** The token is constant. `login` stands for a cookie, and the server refuses `eve`. */
async function startCookieApp(more: NodeJoinOptions = {}) {
  const cookie = { login: 'ann', takes: 0, isDown: false }
  const { admission = 'server' } = more
  const server = await createSignalingServer({
    port: 0,
    host: '127.0.0.1',
    settleMs: 0,
    stateFile: `${temporaryPath()}/state.json`,
    authorize: () =>
      pass(cookie.takes).then(() => (cookie.isDown ? Promise.reject(new Error('down')) : cookie.login !== 'eve')),
    ...(admission === 'server' && { userOf: () => cookie.login }),
  })
  onTestFinished(() => server.close())
  const openPage = () => {
    const [page, directory] = [createNodeRooms(), temporaryPath()]
    const options = {
      signaling: server.url,
      token: () => 'app',
      admission,
      directory,
      linger: 200,
      onWaiting: ignore,
    }
    return async (signal?: AbortSignal) => {
      const room = await page.join(name, { ...options, ...more, ...(signal && { signal }) })
      onTestFinished(() => room.leave().then(() => until(() => peerOf(room).connection.ended)), 60_000)
      return room
    }
  }
  return { server, cookie, openPage, join: openPage() }
}

/** The name of a new peer's error. The only voter can be ready from its disk before the server answers. */
function refusalOf(joined: Promise<Room>, earlier: Room): Promise<string> {
  const hear = async (room: Room) => {
    expect(peerOf(room) === peerOf(earlier)).toBe(false)
    const [{ detail }] = await once(room as EventTarget, 'error')
    await room.leave()
    return detail.name
  }
  return joined.then(hear, ({ name }: Error) => name)
}

it.each(['server', 'any'] as const)(
  '[W5] a barred login behind the same token is refused: admission %s',
  async (admission) => {
    const { cookie, join } = await startCookieApp({ admission })
    const first = await join()
    await first.leave()
    cookie.login = 'eve'
    const joins = [join(), join()].map((joined) => refusalOf(joined, first))
    expect(await Promise.all(joins)).toEqual(['RoomAuthError', 'RoomAuthError'])
  },
)

it('[W5] an authorize that throws keeps the peer, and its later refusal counts', async () => {
  const { cookie, join } = await startCookieApp({ admission: 'any' })
  const first = await join()
  await first.leave()
  cookie.isDown = true
  const second = await join()
  expect(peerOf(second) === peerOf(first)).toBe(true)
  await second.store.set('title', 'while the database is down')
  await second.leave()
  Object.assign(cookie, { isDown: false, login: 'eve' })
  const third = await join().catch(() => null)
  expect(third && peerOf(third)).not.toBe(peerOf(first))
})

it.each(everyNth([true, false], 2))(
  '[W5] the next login keeps the peer, and can be removed: webrtc %s',
  async (webrtc) => {
    const { server, cookie, join, openPage } = await startCookieApp({ webrtc })
    const ann = await openPage()()
    cookie.login = 'bob'
    const bob = await join()
    await bob.leave()
    cookie.login = 'cy'
    const cy = await join()
    expect(peerOf(cy) === peerOf(bob)).toBe(true)
    await cy.store.set('title', 'by Cy')
    expect(await ann.store.get('title')).toMatchObject({ value: 'by Cy' })
    await server.removeUser(name, 'cy')
    expect(cy.error).toBeInstanceOf(RemovedError)
  },
)

it('the peer waits for a server that is slower than `linger`, and leaves after an aborted join', async () => {
  const { cookie, join } = await startCookieApp({ linger: 50 })
  const first = await join()
  cookie.takes = 200
  await first.leave()
  const second = await join()
  expect(peerOf(second) === peerOf(first)).toBe(true)
  await second.leave()
  await expect(join(AbortSignal.timeout(20)).then(ignore)).rejects.toMatchObject({ name: 'TimeoutError' })
  await until(() => peerOf(first).connection.ended)
})

it('forget() without a secret rejects while the room may be a private one of the directory', async () => {
  const { join, forget } = createNodeRooms()
  const [directory, secret] = [temporaryPath(), await createSecret('private')]
  const options = { directory, acceptDataLoss: true } as const
  for (const name of ['open', 'other']) await (await join(name, { directory })).leave()
  await forget('never', options)
  await (await join('private', { directory, secret })).leave()

  await expect(forget('private', options)).rejects.toThrow(/^options.secret: /)
  for (const _ of [1, 2]) await forget('open', options)
  for (const _ of [1, 2]) await forget('private', { ...options, secret })
  await forget('private', options)
})

import { expect, it, onTestFinished, vi } from 'vitest'
import {
  createSecret,
  forget,
  join,
  type NodeForgetOptions,
  RemovedError,
  type Room,
  roomAddress,
} from '../../src/node/index.js'
import { until } from '../../src/node/test-office.js'
import { useQuickTime } from '../../src/node/test-time.js'
import { createSignalingServer, type SignalingServer, type SignalingServerOptions } from '../../src/signaling/index.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const manual = 'docs/servers/removal.md'

it('[W6] the page of a removed colleague deletes its copy, also after a reload', async () => {
  const [name, directory, members] = ['plans', temporaryPath(), new Set(['bob'])]
  const secret = await createSecret(name)
  const app = {
    createSignalingServer: (options: SignalingServerOptions) =>
      createSignalingServer({ ...options, port: 0, host: '127.0.0.1', stateFile: `${temporaryPath()}/state.json` }),
    accountIdOf: async (token: string) => token,
    isMember: (_address: string, id: string) => members.has(id),
    deleteMember: (_address: string, id: string) => members.delete(id),
  }
  const { server, removeColleague } = await evaluate<{
    server: SignalingServer
    removeColleague: SignalingServer['removeUser']
  }>(blockOf(manual, 'removeColleague'), app, '{ server, removeColleague }')
  onTestFinished(() => server.close())
  const page = {
    secret,
    RemovedError,
    signaling: server.url,
    token: () => 'bob',
    showError: vi.fn(),
    showRoom: vi.fn(),
    fetchAccess: async () => (members.has('bob') ? 'member' : 'no-member'),
    join: (room: string, options: object) => join(room, { ...options, directory }),
    forget: vi.fn((room: string, options: NodeForgetOptions) => forget(room, { ...options, directory })),
  }
  await evaluate(blockOf(manual, 'openPlans'), page)

  await removeColleague(await roomAddress(name, secret), 'bob')

  await until(() => page.forget.mock.calls.length > 0)
  await page.forget.mock.results[0]?.value
  await evaluate(blockOf(manual, 'openPlans'), page)
  expect([page.showRoom.mock.calls.length, page.showError.mock.calls]).toEqual([1, []])
  expect(page.forget).toHaveResolvedTimes(2)
})

it("[W6] an ended login reads and writes no more and keeps its copy, and the user's other device goes on", async () => {
  const hurry = useQuickTime()
  const secret = await createSecret('plans')
  const sessions = new Map(Object.entries({ stolen: 'ann', desk: 'ann', colleague: 'bob' }))
  const members = new Set(sessions.values())
  const accessOf = (id: string): string =>
    !sessions.has(id) ? 'logged-out' : members.has(sessions.get(id) ?? '') ? 'member' : 'no-member'
  const server = await createSignalingServer({
    port: 0,
    host: '127.0.0.1',
    authorize: ({ token = '' }) => accessOf(token) === 'member',
    userOf: ({ token = '' }) => sessions.get(token) ?? null,
    keep: { directory: temporaryPath(), voters: 'keepers', secretOf: () => ({ name: 'plans', secret }), log: () => {} },
  })
  onTestFinished(() => server.close())
  const address = await roomAddress('plans', secret)
  const app = { server, deleteSession: (id: string) => sessions.delete(id), addressesOf: () => [address] }
  const endLogin = await evaluate<(session: object) => Promise<void>>(blockOf(manual, 'endLogin'), app, 'endLogin')
  async function open(id: string) {
    const [directory, rooms] = [temporaryPath(), [] as Room[]]
    const page = {
      secret,
      signaling: server.url,
      token: () => id,
      fetchAccess: async () => accessOf(id),
      showRoom: (room: Room) => rooms.push(room),
      showError: vi.fn(),
      showLogin: vi.fn(),
      join: (room: string, options: object) => join(room, { ...options, directory, iceServers: [] }),
      forget: vi.fn((room: string, options: NodeForgetOptions) => forget(room, { ...options, directory })),
    }
    await evaluate(blockOf(manual, 'openPlans'), page)
    onTestFinished(() => rooms.at(-1)?.leave())
    return { ...page, rooms, first: rooms[0] as Room }
  }
  const [stolen, desk, colleague] = [await open('stolen'), await open('desk'), await open('colleague')]
  const news = stolen.first.variable('news')
  await stolen.first.locks.acquire('pen')

  await hurry(endLogin({ id: 'stolen', accountId: 'ann' }))

  await colleague.first.variable('news').set('later')
  await hurry(until(() => desk.rooms[1]?.variable('news').current === 'later'))
  expect(await desk.rooms[1]?.locks.request('pen', () => 'held')).toBe('held')
  await expect(stolen.first.store.set('key', 1)).rejects.toThrow()
  expect([news.current, stolen.rooms.length, colleague.rooms.length]).toEqual([undefined, 1, 1])
  expect(stolen.showLogin).toHaveBeenCalledOnce()
  for (const page of [stolen, desk]) expect(page.forget).not.toHaveBeenCalled()

  members.delete('ann')
  await hurry(server.removeUser(address, 'ann'))
  await until(() => desk.forget.mock.calls.length > 0)
  await expect(desk.forget.mock.results[0]?.value).resolves.toBeUndefined()
})

itRunsEveryBlock(manual)

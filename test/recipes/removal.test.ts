import { expect, it, onTestFinished, vi } from 'vitest'
import { createSecret, forget, join, type NodeForgetOptions, RemovedError, roomAddress } from '../../src/node/index.js'
import { createSignalingServer, type SignalingServer, type SignalingServerOptions } from '../../src/signaling/index.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const manual = 'docs/servers/removal.md'

it('[W6] the page of a removed colleague shows the cause and deletes its copy, also after a reload', async () => {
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
    join: (room: string, options: object) => join(room, { ...options, directory }),
    forget: vi.fn((room: string, options: NodeForgetOptions) => forget(room, { ...options, directory })),
  }
  await evaluate(blockOf(manual, 'onError'), page)

  await removeColleague(await roomAddress(name, secret), 'bob')

  await page.forget.mock.results[0]?.value
  await evaluate(blockOf(manual, 'onError'), page)
  expect(page.showError.mock.calls).toEqual([[expect.any(RemovedError)], [expect.any(RemovedError)]])
  expect(page.forget).toHaveResolvedTimes(2)
})

itRunsEveryBlock(manual)

import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, it, onTestFinished } from 'vitest'
import { createSignalingServer, type SignalingServer, type SignalingServerOptions } from '../../src/signaling/index.js'
import { newFolder } from '../../src/signaling/mailbox/test-mailbox.js'
import { accountAt, enterAs } from '../../src/signaling/server/test-logins.js'
import { Bench } from '../../src/signaling/test-kit.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const manual = 'docs/servers/logins.md'

it('[W10] a session opens its room, until the logout', async () => {
  const [httpServer, bench] = [createServer(), new Bench()]
  const sessions = new Map([['ann', { id: 7, name: 'Ann', companyId: 2 }]])
  await once(httpServer.listen(0, '127.0.0.1'), 'listening')
  const app = {
    httpServer,
    createSignalingServer: (options: SignalingServerOptions) =>
      createSignalingServer({ ...options, mailbox: { directory: newFolder() } }),
    accountOfCookie: async (cookie: string) => sessions.get(cookie),
    deleteSession: async (id: string) => sessions.delete(id),
  }
  const { signaling, logOut } = await evaluate<{ signaling: SignalingServer; logOut(session: object): Promise<void> }>(
    blockOf(manual, 'logOut'),
    app,
    '{ signaling, logOut }',
  )
  onTestFinished(async () => {
    await Promise.all([bench.dispose(), signaling.close()])
    httpServer.close().closeAllConnections()
  })
  const account = await accountAt(signaling.url, { cookie: 'ann' })
  const enter = () => enterAs(bench, signaling.url, { cookie: 'ann' }, account)
  const page = await enter()
  expect([account.user, page.answer.type]).toEqual(['7', 'entered'])

  await logOut({ id: 'ann', accountId: 7 })

  await page.closed
  expect((await enter()).answer.type).toBe('removed')
})

itRunsEveryBlock(manual)

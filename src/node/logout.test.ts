/** One page, whose user logs out. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { temporaryPath } from '../storage/lmdb/test-directories.js'
import { createSecret, RemovedError, RoomAuthError } from './index.js'
import { createNodeRooms } from './rooms.js'
import { ignore, name, Office } from './test-office.js'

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

it('forget() warns of a missing secret only if it finds nothing', async () => {
  const warn = vi.spyOn(console, 'warn').mockImplementation(ignore)
  onTestFinished(() => warn.mockRestore())
  const { join, forget } = createNodeRooms()
  const [directory, secret] = [temporaryPath(), await createSecret('private')]
  await (await join('open', { directory })).leave()
  await (await join('private', { directory, secret })).leave()
  warn.mockClear()

  await forget('open', { directory, acceptDataLoss: true })
  await forget('private', { directory, acceptDataLoss: true })
  await forget('private', { directory, secret, acceptDataLoss: true })

  expect(warn.mock.calls).toEqual([[expect.stringMatching(/nothing of the room "private".*secret/)]])
})

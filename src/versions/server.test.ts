/** Versions with a real server on loopback. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { mailbox } from '../mailbox/index.js'
import { createSecret, join } from '../node/index.js'
import { newFolder, start } from '../signaling/mailbox/test-mailbox.js'
import { keepVersions } from './index.js'

const usual = { defaults: '2027-02', partition: 'reopen', webrtc: false } as const

it('each request has the token of the room', async () => {
  const authorize = vi.fn(({ token }: { token?: string | undefined }) => token === 'valid')
  const { url } = await start({ mailbox: { directory: newFolder() }, authorize })
  const options = { signaling: url, mailbox: mailbox(url), token: () => 'valid' }
  const room = await join('trip', { create: true, ...usual, secret: await createSecret('trip'), ...options })
  onTestFinished(() => room.leave())
  const versions = keepVersions(room)
  await room.store.set('day', 'Monday')
  const id = await versions.save()
  await room.store.delete('day')
  await versions.restore(id)
  expect(await room.store.get('day')).toMatchObject({ value: 'Monday' })
  expect(authorize.mock.results.filter(({ value }) => !value)).toEqual([])
})

it('a room with a keeper says so, in each call and in `onError`', async () => {
  const { url } = await start({ keep: { directory: newFolder(), log() {} } })
  const room = await join('trip', { create: true, ...usual, signaling: url, mailbox: mailbox(url) })
  onTestFinished(() => room.leave())
  const refusal = { name: 'MailboxError', reason: 'no-mailbox', message: expect.stringContaining('keeper') }
  expect(await new Promise((onError) => keepVersions(room, { onError }))).toMatchObject(refusal)
  await expect(keepVersions(room).save()).rejects.toMatchObject(refusal)
  await expect(keepVersions(room).list()).rejects.toMatchObject(refusal)
})

import { randomBytes } from 'node:crypto'
import { expect, it, vi } from 'vitest'
import { Doc } from 'yjs'
import { forgetRoom, openRoom } from '../../src/app/index.js'
import { stopTimeForSecrets } from '../../src/app/test-window.js'
import { mailbox, observeSaving } from '../../src/mailbox/index.js'
import { planTrip, TestStorage } from '../../src/mailbox/test-trip.js'
import { doublesOf } from '../../src/testing/doubles.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { blockOf, evaluate } from './harness.js'

/** Ann is in a room with a mailbox, and answers the logout's question with `answer`. */
async function annAtWork(storage: TestStorage | string, answer: boolean) {
  const trip = await planTrip(storage)
  stopTimeForSecrets(trip.network)
  const page = trip.network.page('ann')
  page.install()
  const room = await trip.done(openRoom('trip', { secret: trip.secret, mailbox: mailbox(storage), until: 'ready' }))
  const ann = { page, room }
  await trip.until(() => observeSaving(room).current.state === 'saved')
  const confirm = vi.fn(() => answer)
  const given = { room, forgetRoom, confirm }
  const logOut = await evaluate<() => Promise<void>>(blockOf('docs/guide/backups.md', 'logOut'), given, 'logOut')
  const isUnsent = () => trip.done(ann.page.hasUnsentWork('trip', { secret: trip.secret }))
  return { ...trip, ann, confirm, isUnsent, logOut: () => trip.done(logOut()) }
}

it('logs out only after 1 MB has gone over a slow line', async () => {
  const storage = new TestStorage()
  const { ann, confirm, logOut, network, enter, until } = await annAtWork(storage, true)
  storage.before = (call) =>
    call === 'put' &&
    storage.bytes.up < 1_000_000 &&
    new Promise<void>((resolve) => doublesOf(network).world.after(20_000, 'upload', resolve))
  const { doc, loaded } = new ComityProvider(ann.room, 'photos', new Doc())
  await loaded
  doc.getMap().set('beach', new Uint8Array(randomBytes(1_000_000)))
  await logOut()
  ann.page.crash()
  expect([confirm.mock.calls, ann.room.status]).toEqual([[], 'left'])
  expect(storage.bytes.up).toBeLessThan(1_100_000)
  const ofBen = new ComityProvider((await enter('ben')).room, 'photos', new Doc())
  await until(() => ofBen.synced)
  expect(ofBen.doc.getMap<Uint8Array>().get('beach')?.length).toBe(1_000_000)
})

it.each([false, true])('asks a person who is offline, and deletes her work only if she agrees: %s', async (agrees) => {
  const { ann, confirm, logOut, network, isUnsent, visit, done } = await annAtWork('/signal', agrees)
  network.goOffline('ann')
  await done(ann.room.store.set('city', 'Porto'))
  await logOut()
  expect([confirm.mock.calls.length, await isUnsent()]).toEqual([1, !agrees])
  network.goOnline('ann')
  if (!agrees) await logOut()
  expect(await visit('ben', ({ store }) => store())).toEqual(agrees ? {} : { city: 'Porto' })
})

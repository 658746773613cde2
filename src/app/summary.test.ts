import { expect, it } from 'vitest'
import { Doc } from 'yjs'
import { MailboxError, mailbox } from '../mailbox/index.js'
import { TestStorage } from '../mailbox/test-trip.js'
import { ComityProvider } from '../yjs/index.js'
import { draftPlaceOf } from './drafts.js'
import { forgetRoom, observeSummary, openRoom } from './index.js'
import { listRooms } from './link/known-rooms.js'
import { planVisits } from './test-window.js'

/** Ann has saved a key and a document, and has gone offline. */
async function planOffline() {
  const visits = await planVisits()
  const { open, load, network, done } = visits
  visits.doubles.keepsDocuments = true
  const first = await open('ann')
  new ComityProvider(first.room, 'notes', new Doc()).doc.getText().insert(0, 'Boots')
  await done(first.room.store.set('milk', 1))
  await first.shows('Saved')
  await first.close()
  network.goOffline('ann')
  async function openOffline() {
    const tab = load('ann')
    tab.setOnline(false)
    const room = await done(openRoom('trip'))
    const provider = new ComityProvider(room, 'notes', new Doc())
    await network.advance(10_000)
    return { ...tab, room, text: provider.doc.getText() }
  }
  return { ...visits, openOffline }
}

it('calls a saved room saved when it opens offline, and no longer after an edit, also at the next visit', async () => {
  const { openOffline, done } = await planOffline()
  const { room: earlier } = await openOffline()
  await done(earlier.leave())
  const { room, text, status, shows, close } = await openOffline()
  expect([status(), observeSummary(room).current.state]).toEqual(['Saved · You are offline', 'saved'])
  text.insert(0, 'Red ')
  await shows('Only on this device · You are offline')
  await close()
  expect((await openOffline()).status()).toBe('Only on this device · You are offline')
})

it('removes such a room without a word of unsent work', async () => {
  const { openOffline, until, done } = await planOffline()
  const { room, press, texts } = await openOffline()
  await press('Menu')
  await until(() => texts('li').length === 1)
  await press('Remove')
  expect(texts('.notice').join()).not.toContain('only on this device')
  await done(forgetRoom(room))
  expect(await listRooms('trip')).toEqual([])
})

it('tells a new cause that has the same words as the last one', async () => {
  const { open, network, until, done } = await planVisits()
  const { room, shows, setOnline } = await open('ann', '/', { words: { offline: 'No line', noServer: 'No line' } })
  await shows('Saved')
  network.stopServer()
  await done(room.store.set('milk', 1))
  await shows('Only on this device · No line')
  const summary = observeSummary(room)
  await until(() => summary.current.cause === 'noServer')
  setOnline(false)
  expect(summary.current.cause).toBe('offline')
})

it('a page that the server refuses says that it is not logged in', async () => {
  const { open, done } = await planVisits()
  const storage = new TestStorage()
  const { room, shows } = await open('ann', '/', { mailbox: mailbox(storage) })
  await shows('Saved')
  storage.before = () => Promise.reject(new MailboxError('denied', 'refused', { refusal: 'unauthorized' }))
  await done(room.store.set('milk', 1))
  await shows('Only on this device · You are not logged in')
  storage.before = () => {}
  await shows('Saved')
})

it.each([
  ['requests', 'The server is too busy'],
  ['ofLaterRelease', 'The server refuses this page (ofLaterRelease)'],
])('names the refusal %s of a mailbox that does answer', async (refusal, text) => {
  const { open, done } = await planVisits()
  const storage = new TestStorage()
  const { room, shows } = await open('ann', '/', { mailbox: mailbox(storage) })
  await shows('Saved')
  storage.before = () => Promise.reject(new MailboxError('unreachable', 'refused', { refusal }))
  await done(room.store.set('milk', 1))
  await shows(`Only on this device · ${text}`)
  expect(observeSummary(room).current).toMatchObject({ cause: 'turnedAway', error: { refusal } })
  storage.before = () => {}
  await shows('Saved')
})

it('a decision that waits for a box that refuses it has that refusal as its cause', async () => {
  const { open, done, network } = await planVisits()
  const storage = new TestStorage()
  const { room, shows } = await open('ann', '/', { mailbox: mailbox(storage) })
  await shows('Saved')
  storage.before = (call) => call === 'put' && Promise.reject(new MailboxError('too-large', 'at most 1 KB'))
  const number = room.counter('invoices').add(1)
  await network.advance(10_000)
  await shows('Saving… · Absent people will not see new work yet: at most 1 KB')
  storage.before = () => {}
  expect(await done(number)).toBe(1)
})

it('a draft is not "Saved", and `forgetRoom` deletes it only if the app accepts that', async () => {
  const { open, done } = await planVisits()
  const { room, shows, localStorage } = await open('ann')
  await shows('Saved')
  const { prefix, changed, state } = await draftPlaceOf(room)
  localStorage.setItem(`${prefix}7`, 'call her back')
  changed()
  await shows('Unsaved changes on this device')
  await expect(done(forgetRoom(room))).rejects.toMatchObject({ name: 'UnsentWorkError' })
  expect([room.status, state.current]).toEqual(['ready', 'present'])
  await done(forgetRoom(room, { acceptDataLoss: true }))
  expect([localStorage.getItem(`${prefix}7`), state.current]).toEqual([null, 'forgotten'])
})

it('says why a write waits for a silent leader, while stalls have made the room slow to notice that', async () => {
  const { open, network, doubles, until, done } = await planVisits()
  const ann = await open('ann')
  await ann.shows('Saved')
  const ben = await open('ben', ann.location.href)
  await until(() => ben.room.members.current.filter(({ role }) => role === 'voter').length === 2)
  for (let stalls = 0; stalls < 4; stalls++) {
    for (const { page } of [ann, ben]) page.freeze(900)
    await network.advance(1_100)
    await done(ann.room.store.set('stalls', stalls))
  }
  const [leader, { room }] = ann.room.leader === ann.room.peerId ? [ann, ben] : [ben, ann]
  const summary = observeSummary(room)
  expect(summary.current.cause).toBeNull()
  doubles.setAsleep(leader.page.browser, true)
  const written = room.store.set('milk', 1)
  await until(() => summary.current.cause, 5_000)
  expect([room.status, summary.current.cause]).toEqual(['ready', 'connecting'])
  await done(written)
  await until(() => summary.current.cause === null)
})

it('says why a call waits for the only voter, which was busy when the page joined, and is then killed', async () => {
  const { open, load, network, until, done } = await planVisits()
  const ann = await open('ann')
  await ann.shows('Saved')
  load('ben', ann.location.href)
  const opening = openRoom('trip')
  let isReady = false
  void opening.then(({ ready }) => ready).then(() => (isReady = true))
  // The round trips seem long, and so Ben waits for his leader long after its link has closed.
  while (!isReady) {
    ann.page.freeze(1_500)
    await network.advance(1_520)
  }
  const room = await opening
  const summary = observeSummary(room)
  expect(summary.current.cause).toBeNull()
  ann.page.crash()
  const ticket = room.counter('tickets').add(1)
  await network.advance(5_000)
  expect([room.status, summary.current.cause]).toEqual(['ready', 'connecting'])
  expect(await done(ticket)).toBe(1)
  await until(() => summary.current.cause === null, 1_000)
})

it('names no cause while a lock is held in an idle room, its page is blocked, or the leader closes', async () => {
  const { open, network, until, done } = await planVisits()
  const ann = await open('ann')
  await ann.shows('Saved')
  const { room, page } = await open('ben', ann.location.href)
  await until(() => room.members.current.filter(({ role }) => role === 'voter').length === 2)
  await done(room.locks.acquire('desk'))
  const causes = new Set<unknown>()
  observeSummary(room).subscribe(({ cause }) => causes.add(cause))
  await network.advance(10_000)
  page.freeze(2_000)
  await network.advance(4_000)
  await ann.close()
  expect([room.leader, causes]).toEqual([room.peerId, new Set([null])])
})

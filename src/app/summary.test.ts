import { expect, it } from 'vitest'
import { Doc } from 'yjs'
import { ComityProvider } from '../yjs/index.js'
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

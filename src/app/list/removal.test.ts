/** What the next person at a shared computer finds after "Remove". */
import { expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { RoomAuthError } from '../../index.js'
import { forgetRoom, openRoom, roomsOf } from '../index.js'
import { listRooms } from '../link/known-rooms.js'
import { planVisits } from '../test-window.js'

/** Ann has opened one room and then another in one tab, and has removed the first. */
async function afterRemoval() {
  const visits = await planVisits()
  const first = await visits.open('library')
  await first.shows('Saved')
  const [removed, { sessionStorage }] = [first.location.hash, first]
  await first.close()
  const tab = await visits.open('library', '/#new', {}, { sessionStorage })
  await tab.press('Menu')
  await visits.until(() => tab.texts('li').length === 2)
  await tab.press('Remove', { index: 1 })
  const question = tab.texts('.notice').join()
  await tab.press('Remove anyway')
  await visits.until(() => tab.texts('li').length === 1)
  return { ...visits, tab, removed, question, kept: tab.location.hash, sessionStorage }
}

const loadBy = (type: string) => vi.spyOn(performance, 'getEntriesByType').mockReturnValueOnce([{ type } as never])

it('Back does not open a removed room, and the question advises closing the tab', async () => {
  const { tab, removed, kept, question, network } = await afterRemoval()
  expect.soft(question).toContain('close this tab')
  tab.location.hash = removed
  for (const type of ['popstate', 'hashchange']) tab.dispatch(Object.assign(new Event(type), { state: null }))
  await network.advance(1_000)
  expect([tab.location.hash, tab.location.reload.mock.calls]).toEqual([kept, []])
})

it.runIf(isThorough)('nor does Back from another page, but its link does', async () => {
  const { tab, removed, kept, open, sessionStorage } = await afterRemoval()
  await tab.close()
  loadBy('back_forward')
  const back = await open('library', `/${removed}`, {}, { sessionStorage })
  expect([back.location.hash, (await listRooms('trip')).length]).toEqual([kept, 1])
  await back.close()
  expect((await open('library', `/${removed}`, {}, { sessionStorage })).location.hash).toBe(removed)
})

it('nor does Back in a second tab, or a tab that the browser has discarded', async () => {
  const { tab, removed, kept, open, load, done } = await afterRemoval()
  await tab.close()
  loadBy('back_forward')
  const back = await open('library', `/${removed}`)
  await back.close()
  const discarded = load('library', `/${removed}`)
  Object.assign(discarded.document, { wasDiscarded: true })
  await done(openRoom('trip'))
  expect([back.location.hash, discarded.location.hash, (await listRooms('trip')).length]).toEqual([kept, kept, 1])
})

it('nor does a router that has read the address first', async () => {
  const { tab, removed, load, done, sessionStorage } = await afterRemoval()
  await tab.close()
  loadBy('back_forward')
  const { location } = load('library', `/board${removed}`, { sessionStorage })
  const rooms = roomsOf('trip', { link: (invite) => `/board#${invite}` })
  await expect(done(rooms.open(removed))).rejects.toThrow(RoomAuthError)
  expect(location.href).toBe('https://app.test/board')
})

it.runIf(isThorough)('a link that is pasted into the menu opens a removed room', async () => {
  const { tab, removed } = await afterRemoval()
  tab.type('Paste a link', removed)
  await tab.press('Open')
  await vi.waitFor(() => expect(tab.location.hash).toBe(removed), 30_000)
  for (const type of ['popstate', 'hashchange']) tab.dispatch(Object.assign(new Event(type), { state: null }))
  expect([tab.location.hash, tab.location.reload.mock.calls.length]).toEqual([removed, 1])
})

/** Ann gives her name in the room of her first visit, and leaves that by "I have a link". */
async function afterDetour() {
  const visits = await planVisits()
  await visits.visit('ben', ({ set }) => set('milk', 1))
  const first = await visits.openAs('Ann', 'library')
  const home = first.location.href
  await first.press('I have a link')
  first.type('Paste a link', visits.link)
  await first.press('Open')
  await vi.waitFor(() => expect(first.location.href).toContain(visits.secret), 30_000)
  await first.close()
  async function removeLinked(): Promise<void> {
    const tab = await visits.openAs('Ann', 'library', visits.link)
    await tab.shows('Saved')
    await visits.done(forgetRoom(tab.room))
  }
  return { ...visits, home, removeLinked }
}

it('the unused room of her first visit goes with the room that she removes, and so does her name', async () => {
  const { removeLinked, beAsked, storageOf } = await afterDetour()
  await removeLinked()
  expect(await listRooms('trip')).toEqual([])
  expect(JSON.stringify({ ...storageOf('library') })).not.toContain('Ann')
  const next = await beAsked('library')
  next.opening.catch(() => {})
  expect(next.texts('button')).not.toContain('I am Ann')
})

it('that room stays once she has worked in it', async () => {
  const { removeLinked, home, load, done } = await afterDetour()
  const tab = load('library', home)
  await done((await done(openRoom('trip'))).store.set('bread', 1))
  await tab.close()
  await removeLinked()
  expect(await listRooms('trip')).toMatchObject([{ secret: home.slice(-40) }])
})

it.each(everyNth(['online', 'offline'], 2, 1))(
  'her name leaves the unused room of the front page too, %s',
  async (line) => {
    const { visit, openAs, beAsked, link, done, storageOf, network } = await planVisits()
    await visit('ben', ({ set }) => set('milk', 1))
    const front = await openAs('Ann', 'library')
    await front.shows('Saved')
    await front.close()
    const tab = await openAs('Ann', 'library', link)
    await tab.shows('Saved')
    if (line === 'offline') network.goOffline('library')
    await done(forgetRoom(tab.room, { acceptDataLoss: true }))
    await tab.close()
    network.goOnline('library')
    expect(JSON.stringify({ ...storageOf('library') })).not.toContain('Ann')
    const next = await beAsked('library')
    next.opening.catch(() => {})
    // She may have sent that room's link to others, so the room stays.
    expect([next.location.href, next.bar()?.textContent]).toEqual([
      front.location.href,
      expect.not.stringContaining('Ann'),
    ])
  },
)

/** What the plain starter's header says, in simulated tabs. React's has the same words, and `test/package` has both in a browser. */
import { join } from 'node:path'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { root } from '../../scripts/tree.js'
import type { Room, Waiting } from '../../src/index.js'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { abroad, allInOne, get, night, ready, set, storeOf, visit } from '../scenario/apart.js'
import { blankPage, RecipeStory, withoutMailbox } from './harness.js'

vi.mock('comity', () => import('../../src/index.js'))
vi.mock('comity/mailbox', () => import('../../src/mailbox/index.js'))
// `comity create` puts these beside the plain starter's own files.
vi.mock('./status.ts', () => load('common/src/status.ts'))
vi.mock('./conflicts.ts', () => load('common/src/conflicts.ts'))
afterEach(() => void vi.unstubAllGlobals())

// The starter has compiler options of its own, so `tsc` must not follow these imports.
const load = (file: string) => import(join(root, 'starter', file))
const { showConflicts, showStatus, showWayOut } = await load('plain/src/header.ts')

/** Draws the header of a room. `after` and `pass` are those of the room's clock. */
function draw(room: Room, pass: (ms: number) => Promise<unknown>, after?: (ms: number, run: () => void) => unknown) {
  const [document, events, navigator] = [blankPage(), new EventTarget(), { onLine: true }]
  const window = { setTimeout: (run: () => void, ms: number) => after?.(ms, run) }
  const globals = { document, navigator, window, addEventListener: events.addEventListener.bind(events) }
  for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value)
  document.body.innerHTML = '<p id="status"></p><div id="way-out"></div><div id="conflict"></div>'
  const end = new AbortController()
  onTestFinished(() => end.abort())
  if (after) showWayOut(room, end.signal)
  showConflicts(room)
  return {
    onWaiting: showStatus(room, end.signal) as (why: Waiting) => void,
    get status() {
      return document.querySelector('#status')?.textContent
    },
    texts: (selector: string) => [...document.querySelectorAll(selector)].map(({ textContent }) => textContent),
    async press(label: string, clicks = 1): Promise<void> {
      const button = [...document.querySelectorAll('button')].find(({ textContent }) => textContent === label)
      const { MouseEvent } = document.defaultView ?? expect.fail()
      ;(button ?? expect.fail(`no button ${label}`)).dispatchEvent(new MouseEvent('click', { detail: clicks }))
      await pass(3_000)
    },
    setOnline(onLine: boolean): void {
      navigator.onLine = onLine
      events.dispatchEvent(new Event(onLine ? 'online' : 'offline'))
    },
  }
}

/** The header of a tab in an app without a server. */
async function look(story: RecipeStory, { page: { room, thread } }: SimTab) {
  const page = draw(
    room,
    (ms) => story.pass(ms),
    (ms, run) => thread.clock.after(ms, run),
  )
  await story.pass(500)
  return page
}

type Work = (room: Room) => Promise<unknown>

/** Ben and then Ann work alone. Ben returns to Ann, so his browser lists the conflicts. */
async function meetAfter(ofAnn: Work, ofBen: Work) {
  const story = Object.assign(new RecipeStory('conflicts', abroad), { joinOptions: withoutMailbox })
  const [a, b] = (await story.open(1, 1)) as [SimTab, SimTab]
  await set(story, a, 'title', 'old')
  await night(story, a)
  await story.settle(ofBen(b.page.room))
  await night(story, b)
  const ann = await ready(story, visit(story, withoutMailbox, a))
  await story.settle(ofAnn(ann.page.room))
  const ben = visit(story, withoutMailbox, b)
  await allInOne(story, [ann, ben])
  return { story, ann, ben, page: await look(story, ben) }
}

const write =
  (values: object): Work =>
  (room) =>
    Promise.all(Object.entries(values).map(([key, value]) => room.store.set(key, value)))

it('shows one conflict at a time, with both whole values and no author', async () => {
  const long = '<b>word</b> '.repeat(20)
  const { story, ann, page } = await meetAfter(
    write({ a: `${long}1`, b: new Set([1]) }),
    write({ a: `${long}2`, b: new Set([2]) }),
  )
  expect(page.texts('.notice')).toEqual([expect.not.stringMatching(/\b(you|your|yours|mine)\b/i)])
  expect(page.texts('h2, dd')).toEqual(['Two changes collided', `${long}1`, `${long}2`])
  for (const clicks of [1, 2]) await page.press('Use the unsaved value', clicks)
  expect(page.texts('h2, dd')).toEqual(['Two changes collided', '1', '2'])
  await page.press('Keep the current value')
  expect([page.texts('.notice'), await storeOf(story, ann)]).toEqual([
    [],
    { title: 'old', a: `${long}2`, b: new Set([1]) },
  ])
})

const remove: Work = (room) => room.store.delete('title')

it.each([
  ['two values', write({ title: 'A' }), write({ title: 'B' }), ['A', 'B'], 'B'],
  ['a deletion that was set aside', write({ title: 'A' }), remove, ['A', '(deleted)'], undefined],
  ['a key that the room has deleted', remove, write({ title: 'B' }), ['(none)', 'B'], 'B'],
])('replaces no value that it has not shown: %s', async (_what, ofAnn, ofBen, shown, chosen) => {
  const { story, ann, page } = await meetAfter(ofAnn, ofBen)
  expect(page.texts('dd')).toEqual(shown)
  story.watch(ann.page.room.store.set('title', 'newer'))
  await page.press('Use the unsaved value')
  expect([await get(story, ann, 'title'), page.texts('dd')]).toEqual(['newer', ['newer', shown[1]]])
  expect(page.texts('.notice').join()).toContain('Please choose again')
  await page.press('Use the unsaved value')
  expect([await get(story, ann, 'title'), page.texts('.notice')]).toEqual([chosen, []])
})

it.each([
  [
    'counter',
    (n: number): Work =>
      (room) =>
        room.counter('sold').add(n),
  ],
  [
    'semaphore',
    (n: number): Work =>
      (room) =>
        room.semaphore('desks', { permits: 1 }).resize(n),
  ],
])('shows the number of a %s, and offers no write', async (_what, change) => {
  const { page } = await meetAfter(change(2), change(3))
  expect(page.texts('dd, button')).toEqual(['3', 'Keep the current value'])
})

it('shows a key and a record in words, without a time, a UUID or JSON', async () => {
  const id = '1b9d6bcd-bbfd-4b2d-9b5d-ab8dfbbd4bed'
  const card = (title: string) => write({ [`card/1798948507936-${id}`]: { title, by: id, tags: ['a', 'b'] } })
  const { page } = await meetAfter(card('Milk'), card('Tea'))
  expect(page.texts('.notice p')[0]).toContain('“card”')
  expect(page.texts('dt')).toEqual(['Current', 'Unsaved'])
  expect(page.texts('dd')).toEqual(['Milk', 'Tea'].map((title) => `by: #1b9d, tags: (a, b), title: ${title}`))
})

it('without a server, says that a waiting write is not saved, and offers a way out', async () => {
  const story = Object.assign(new RecipeStory('waiting', abroad), { joinOptions: withoutMailbox })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const page = await look(story, c)
  expect(page.status).toBe('Saved on this device · 3 pages are here')
  for (const tab of [a, b]) tab.crash()
  await story.pass(20_000)
  const written = c.page.room.store.set('title', 'mine')
  await story.pass(100)
  page.setOnline(false)
  expect(page.status).toBe('Saving… · You are offline')
  await page.press('Go on without them')
  await story.settle(written)
  expect([page.status, page.texts('.notice')]).toEqual(['Saved on this device · You are offline', []])
  page.setOnline(true)
  expect(page.status).toBe('Saved on this device · Only this page is here')
})

it('with a server, one line follows offline work and a waiting call, each time', async () => {
  const { enter, network, until, done } = await planWitnessedTrip()
  let page: ReturnType<typeof draw> | undefined
  const ann = await enter('ann', { onWaiting: (why) => page?.onWaiting(why) })
  page = draw(ann.room, (ms) => network.advance(ms))
  const shows = (text: string) => until(() => page.status === text).catch(() => expect(page.status).toBe(text))
  for (const round of [1, 2]) {
    await shows('Saved · Only this page is here')
    network.goOffline('ann')
    page.setOnline(false)
    await ann.set('milk', round)
    await shows('Saved on this device · You are offline')
    const lock = ann.room.locks.request('microphone', () => {})
    await shows('Saved on this device · An action waits for a connection')
    network.goOnline('ann')
    page.setOnline(true)
    await done(lock)
  }
  await shows('Saved · Only this page is here')
})

it('counts no keeper as a page', async () => {
  const story = Object.assign(new RecipeStory('keeper', abroad), { joinOptions: withoutMailbox })
  const [a] = (await story.open(1)) as [SimTab]
  await ready(story, story.sim.openTab(story.sim.createKeeper()))
  const page = await look(story, a)
  expect([a.page.room.members.current.length, page.status]).toEqual([
    2,
    expect.stringContaining('Only this page is here'),
  ])
})

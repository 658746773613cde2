/** What the starters' status line and notices say, in simulated tabs. `test/package/second-visit.test.ts` has a browser. */
import { join } from 'node:path'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { root } from '../../scripts/tree.js'
import type { Room } from '../../src/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { abroad, allInOne, get, night, ready, set, storeOf, visit } from '../scenario/apart.js'
import { blankPage, guideOptions, RecipeStory } from './harness.js'

vi.mock('comity', () => import('../../src/index.js'))
vi.mock('comity/mailbox', () => import('../../src/mailbox/index.js'))
afterEach(() => void vi.unstubAllGlobals())

// The starter has compiler options of its own, so `tsc` must not follow these imports.
const { showNotices } = await import(join(root, 'starter/common/src/notices.ts'))
const { watchStatus } = await import(join(root, 'starter/common/src/status.ts'))

/** Draws the status line and the notices of a tab. */
async function look(story: RecipeStory, { page: { room, thread } }: SimTab) {
  const [document, events, navigator] = [blankPage(), new EventTarget(), { onLine: true }]
  const window = { setTimeout: (run: () => void, ms: number) => thread.clock.after(ms, run) }
  const globals = { document, navigator, window, addEventListener: events.addEventListener.bind(events) }
  for (const [name, value] of Object.entries(globals)) vi.stubGlobal(name, value)
  const page = {
    status: '',
    texts: (selector: string) => [...document.querySelectorAll(selector)].map(({ textContent }) => textContent),
    async press(label: string, clicks = 1): Promise<void> {
      const button = [...document.querySelectorAll('button')].find(({ textContent }) => textContent === label)
      const { MouseEvent } = document.defaultView ?? expect.fail()
      ;(button ?? expect.fail(`no button ${label}`)).dispatchEvent(new MouseEvent('click', { detail: clicks }))
      await story.pass(3_000)
    },
    setOnline(onLine: boolean): void {
      navigator.onLine = onLine
      events.dispatchEvent(new Event(onLine ? 'online' : 'offline'))
    },
  }
  watchStatus(room, (text: string) => (page.status = text))
  onTestFinished(showNotices(room, document.body))
  await story.pass(500)
  return page
}

type Work = (room: Room) => Promise<unknown>

/** Ben and then Ann work alone. Ben returns to Ann, so his browser lists the conflicts. */
async function meetAfter(ofAnn: Work, ofBen: Work) {
  const story = new RecipeStory('conflicts', abroad)
  const [a, b] = (await story.open(1, 1)) as [SimTab, SimTab]
  await set(story, a, 'title', 'old')
  await night(story, a)
  await story.settle(ofBen(b.page.room))
  await night(story, b)
  const ann = await ready(story, visit(story, guideOptions, a))
  await story.settle(ofAnn(ann.page.room))
  const ben = visit(story, guideOptions, b)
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
  expect(page.texts('h2, dd')).toEqual(['Conflict 1 of 2', `${long}1`, `${long}2`])
  for (const clicks of [1, 2]) await page.press('Use the other value', clicks)
  expect(page.texts('h2, dd')).toEqual(['Conflict', '[1]', '[2]'])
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
  await page.press('Use the other value')
  expect([await get(story, ann, 'title'), page.texts('dd')]).toEqual(['newer', ['newer', shown[1]]])
  expect(page.texts('.notice').join()).toContain('Please choose again')
  await page.press('Use the other value')
  expect([await get(story, ann, 'title'), page.texts('.notice')]).toEqual([chosen, []])
})

it.each([
  [
    'counter',
    (n: number): Work =>
      (room) =>
        room.counter('sold').add(n),
    '2',
  ],
  [
    'semaphore',
    (n: number): Work =>
      (room) =>
        room.semaphore('desks', { permits: 1 }).resize(n),
    '2 free',
  ],
])('shows both numbers of a %s, and offers no write', async (_what, change, current) => {
  const { page } = await meetAfter(change(2), change(3))
  expect(page.texts('dd, button')).toEqual([current, '3', 'Keep the current value'])
})

it('says that waiting writes are not saved, and blames no other page for a missing network', async () => {
  const story = new RecipeStory('waiting', abroad)
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const page = await look(story, c)
  for (const tab of [a, b]) tab.crash()
  await story.pass(20_000)
  expect(page.texts('.notice')).toEqual([expect.not.stringContaining('not saved')])
  const written = c.page.room.store.set('title', 'mine')
  await story.pass(100)
  expect(page.texts('.notice').join()).toContain('The others do not answer. Your latest changes are not saved yet')
  page.setOnline(false)
  expect([page.status, ...page.texts('.notice')]).toEqual([
    'You are offline',
    expect.stringMatching(/^You are offline/),
  ])
  await page.press('Go on without them')
  await story.settle(written)
  expect([page.status, page.texts('.notice')]).toEqual(['You are offline', []])
  page.setOnline(true)
  expect(page.status).toBe('Only this page is here')
})

it.each(['first', 'last'])(
  'without a mailbox, the %s to leave returns alone, and reads that work may be missing',
  async (order) => {
    const story = new RecipeStory('alone', abroad)
    const [a, b] = (await story.open(1, 1)) as [SimTab, SimTab]
    await night(story, ...(order === 'first' ? [a, b] : [b, a]))
    const ann = visit(story, guideOptions, a)
    const page = await look(story, ann)
    await allInOne(story, [ann, visit(story, guideOptions, a)])
    expect(page.texts('#delivery').join()).toContain('may lack what the others did')
    const ben = visit(story, guideOptions, b)
    await allInOne(story, [ann, ben])
    await night(story, ben)
    expect(page.texts('#delivery')).toEqual([''])
  },
)

it('counts no keeper as a page', async () => {
  const story = new RecipeStory('keeper', abroad)
  const [a] = (await story.open(1)) as [SimTab]
  await ready(story, story.sim.openTab(story.sim.createKeeper()))
  const page = await look(story, a)
  expect([a.page.room.members.current.length, page.status]).toEqual([2, 'Only this page is here'])
})

/** What the bar says of conflicts and waits, in simulated tabs. */
import { expect, it, onTestFinished } from 'vitest'
import { Bar } from '../../src/app/bar/bar.js'
import type { Words } from '../../src/app/index.js'
import { checkOptions } from '../../src/app/options.js'
import { namesOf } from '../../src/app/people/people.js'
import { openWindow, planVisits } from '../../src/app/test-window.js'
import type { Room } from '../../src/index.js'
import { addLabeller } from '../../src/shared/key-labels.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { RecipeStory, withoutMailbox } from '../recipes/harness.js'
import { everyNth, isThorough } from '../thorough.js'
import { abroad, allInOne, get, night, ready, set, storeOf, visit } from './apart.js'

/** The bar of a tab in an app without a server. */
async function look(story: RecipeStory, { page: { room } }: SimTab, words?: Partial<Words>) {
  const window = openWindow('/', () => story.pass(3_000))
  const end = new AbortController()
  onTestFinished(() => end.abort())
  const bar = new Bar(room.name, checkOptions({ server: false, secret: 'of the app', words }), undefined, end.signal)
  bar.follow(room)
  bar.open({ room, address: '', changePerson: async () => true })
  await story.pass(500)
  return window
}

type Work = (room: Room) => Promise<unknown>

/** Ben and then Ann work alone. Ben returns to Ann, so his browser lists the conflicts. */
async function meetAfter(ofAnn: Work, ofBen: Work, words?: Partial<Words>) {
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
  return { story, ann, ben, page: await look(story, ben, words) }
}

const write =
  (values: object): Work =>
  (room) =>
    Promise.all(Object.entries(values).map(([key, value]) => room.store.set(key, value)))

it('shows one conflict at a time, with the place that differs and no author', async () => {
  const long = '<b>word</b> '.repeat(20)
  const { story, ann, page } = await meetAfter(
    write({ a: `${long}1${long}`, b: new Set([1]) }),
    write({ a: `${long}2${long}`, b: new Set([2]) }),
  )
  expect(page.texts('.notice')).toEqual([expect.not.stringMatching(/\b(you|your|yours|mine)\b/i)])
  const around = (place: string) => `…${long.slice(-30)}${place}${long.slice(0, 30)}…`
  expect(page.texts('h2, h2 + p, dd')).toEqual(['Two changes collided', '1 of 2', around('1'), around('2')])
  expect(page.texts('mark')).toEqual(['1', '2'])
  for (const clicks of [1, 2]) await page.press('Use the unsaved value', { clicks })
  expect(page.texts('h2, dd')).toEqual(['Two changes collided', '1', '2'])
  await page.press('Keep the current value')
  expect([page.texts('.notice'), await storeOf(story, ann)]).toEqual([
    [],
    { title: 'old', a: `${long}2${long}`, b: new Set([1]) },
  ])
})

const remove: Work = (room) => room.store.delete('title')

it.each(
  everyNth(
    [
      ['two values', write({ title: 'A' }), write({ title: 'B' }), ['A', 'B'], 'B'],
      ['a deletion that was set aside', write({ title: 'A' }), remove, ['A', '(deleted)'], undefined],
      ['a key that the room has deleted', remove, write({ title: 'B' }), ['(deleted)', 'B'], 'B'],
    ] as const,
    3,
    1,
  ),
)('replaces no value that it has not shown: %s', async (_what, ofAnn, ofBen, shown, chosen) => {
  const { story, ann, page } = await meetAfter(ofAnn, ofBen)
  expect(page.texts('dd')).toEqual(shown)
  story.watch(ann.page.room.store.set('title', 'newer'))
  await page.press('Use the unsaved value')
  expect([await get(story, ann, 'title'), page.texts('dd')]).toEqual(['newer', ['newer', shown[1]]])
  expect(page.texts('.notice').join()).toContain('Please choose again')
  await page.press('Use the unsaved value')
  expect([await get(story, ann, 'title'), page.texts('.notice')]).toEqual([chosen, []])
})

it.each(
  everyNth(
    [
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
    ] as const,
    2,
  ),
)('shows the number of a %s, and offers no write', async (_what, change) => {
  const { page } = await meetAfter(change(2), change(3))
  expect(page.texts('dd, .notice button')).toEqual(['3', 'Keep the current value'])
})

it.runIf(isThorough)('shows a key and a record in words, without a time, a UUID or JSON', async () => {
  const id = '1b9d6bcd-bbfd-4b2d-9b5d-ab8dfbbd4bed'
  const card = (title: string) => write({ [`card/1798948507936-${id}`]: { title, by: id, tags: ['a', 'b'] } })
  const { page } = await meetAfter(card('Milk'), card('Tea'))
  expect(page.texts('.notice p')[0]).toContain('“card”')
  expect(page.texts('dt')).toEqual(['Current', 'Unsaved'])
  expect(page.texts('dd')).toEqual(['title: Milk', 'title: Tea'])
})

it.runIf(isThorough)(
  "shows each field that differs on a line of its own, under the app's title of the key",
  async () => {
    const card = (title: string, x: number, more: object) =>
      write({ 'card/k3j9x': { title, notes: 'same', at: { x, y: 1 }, photo: Uint8Array.of(x), ...more } })
    const keyTitle = (_key: string, value: unknown) => `the card ${Object(value).title}`
    const { page } = await meetAfter(card('Milk', 1, { tags: ['a', 'b'] }), card('Tea', 2, {}), { keyTitle })
    expect(page.texts('.notice > p')[0]).toContain('“the card Milk”')
    expect(page.texts('dd > div').sort()).toEqual([
      ...['at › x: 1', 'at › x: 2', 'photo: 1 bytes of data', 'photo: 1 bytes of data'],
      ...['tags: (none)', 'tags: a, b', 'title: Milk', 'title: Tea'],
    ])
  },
)

it('keeps both texts, and titles a question with the label of its control', async () => {
  const { story, ann, ben, page } = await meetAfter(
    write({ a: 'Roof fine. Door broken.', b: 'good' }),
    write({ a: 'Roof fine. Glass cracked.', b: 'bad' }),
  )
  const labeller = (key: string) => (key === 'b' ? '<b>State</b>' : undefined)
  addLabeller(ben.page.room, labeller, (key) => key === 'b')
  await page.press('Keep both')
  expect(await get(story, ann, 'a')).toBe('Roof fine. Door broken. Glass cracked.')
  expect(page.texts('.notice > p')[0]).toContain('“<b>State</b>”')
  expect(page.texts('.notice button')).toEqual(['Keep the current value', 'Use the unsaved value'])
})

it('asks nothing about two equal ticks, and still about two sales that leave the same stock', async () => {
  const sell: Work = (room) => room.store.update('stock', (left: number = 100) => left - 1)
  const { story, ben, page } = await meetAfter(
    (room) => room.store.update('done', () => true).then(() => sell(room)),
    (room) => room.store.set('done', true).then(() => sell(room)),
  )
  await story.pass(1_000)
  expect([page.texts('dd'), ben.page.room.unmerged.current.map(({ key }) => key)]).toEqual([['99', '99'], ['stock']])
})

it('keeps all current values at once', async () => {
  const { story, ann, ben, page } = await meetAfter(write({ a: 1, b: 1, c: 1 }), write({ a: 2, b: 2, c: 2 }))
  await page.press('Keep all 3 current values')
  expect([page.texts('.notice'), ben.page.room.unmerged.current]).toEqual([[], []])
  expect(await storeOf(story, ann)).toEqual({ title: 'old', a: 1, b: 1, c: 1 })
})

const move =
  (to: string): Work =>
  (room) =>
    room.store.transact({
      then: [
        { set: 'todo', value: [] },
        { set: to, value: ['milk'] },
      ],
    })

it.each(
  everyNth(
    [
      ['Keep the current value', { todo: ['milk', 'tea'] }],
      ['Use the unsaved value', { todo: [], done: ['milk'] }],
    ] as const,
    2,
    1,
  ),
)("asks once about a card's move, which is all or nothing: %s", async (answer, board) => {
  const { story, ann, page } = await meetAfter(write({ todo: ['milk', 'tea'] }), move('done'))
  expect(page.texts('h3').sort()).toEqual(['done', 'todo'])
  expect(page.texts('.notice button')).toEqual(['Keep the current value', 'Use the unsaved value'])
  await page.press(answer)
  expect([page.texts('.notice'), await storeOf(story, ann)]).toEqual([[], { title: 'old', ...board }])
})

it('writes no part of a move if one of its keys has changed again', async () => {
  const { story, ann, page } = await meetAfter(write({ todo: ['tea'] }), move('done'))
  story.watch(ann.page.room.store.set('done', ['jam']))
  await page.press('Use the unsaved value')
  expect(await storeOf(story, ann)).toEqual({ title: 'old', todo: ['tea'], done: ['jam'] })
  expect(page.texts('.notice').join()).toContain('Please choose again')
})

it.runIf(isThorough)('writes tied moves that fill more than one transaction', async () => {
  const columns = Array.from({ length: 140 }, (_, i) => `column ${i}`)
  const moves: Work = (room) => Promise.all(columns.map((column) => move(column)(room)))
  const { story, ann, page } = await meetAfter(write({ todo: ['tea'] }), moves)
  await page.press('Use the unsaved value')
  expect([page.texts('.notice'), Object.keys(await storeOf(story, ann)).length]).toEqual([[], 142])
})

it.each(
  everyNth(
    [
      ['a key', write({ todo: ['jam'] }), 'todo'],
      ['one key of a move', move('done'), 'done'],
    ] as const,
    2,
    1,
  ),
)('replaces no text that a colleague is editing, and says which person that is: %s', async (_what, ofBen, key) => {
  const { story, ann, page } = await meetAfter(write({ todo: ['tea'] }), ofBen)
  await story.settle(namesOf(ann.page.room).get(ann.page.room.user).set('Ann'))
  const lock = await story.settle(ann.page.room.locks.acquire(key))
  await page.press('Use the unsaved value')
  expect(page.texts('.warning')).toEqual(['Ann is editing this right now. Please choose again afterwards.'])
  expect(await storeOf(story, ann)).toEqual({ title: 'old', todo: ['tea'] })
  await story.settle(lock.release())
  await page.press('Use the unsaved value')
  expect([page.texts('.notice'), await get(story, ann, 'todo')]).toEqual([[], key === 'todo' ? ['jam'] : []])
})

it('without a server, says that a waiting write is not saved, and offers a way out', async () => {
  const story = Object.assign(new RecipeStory('waiting', abroad), { joinOptions: withoutMailbox })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const page = await look(story, c)
  expect(page.texts('.facts p')).toEqual(['On this device', '3 people are here'])
  for (const tab of [a, b]) tab.crash()
  await story.pass(20_000)
  const written = c.page.room.store.set('title', 'mine')
  await story.pass(100)
  expect(page.status()).toBe('Saving… · Waiting for the others to come back')
  page.setOnline(false)
  expect(page.status()).toBe('Saving… · You are offline')
  await page.press('Go on without them')
  await story.settle(written)
  expect([page.status(), page.texts('.notice')]).toEqual(['On this device · You are offline', []])
  page.setOnline(true)
  expect(page.texts('.facts p')).toEqual(['On this device', 'Only you are here'])
})

it('without a server, an invited person can start a room again that has no member', async () => {
  const { open, link, until } = await planVisits()
  const ben = await open('ben', link, { server: false, signaling: '/signal' })
  await until(() => ben.texts('.notice button').join() === 'Start this room again')
  await ben.press('Start this room again')
  await ben.shows('On this device')
})

it('with a server, one line follows offline work and a waiting call, each time', async () => {
  const { open, network, done } = await planVisits()
  const { room, shows, status, setOnline } = await open('ann')
  for (const round of [1, 2]) {
    await shows('Saved')
    network.goOffline('ann')
    setOnline(false)
    await done(room.store.set('milk', round))
    await shows('Only on this device · You are offline')
    const lock = room.locks.request('microphone', () => {})
    await shows('Only on this device · An action waits for a connection')
    network.goOnline('ann')
    setOnline(true)
    await done(lock)
  }
  await shows('Saved')
  network.stopServer()
  await done(room.store.set('milk', 3))
  const noServer = 'Only on this device · The server does not answer, or this network blocks it'
  await shows(noServer)
  // She is online, so the advice for a waiting action would not help.
  room.locks.request('microphone', () => {}).catch(() => {})
  await network.advance(10_000)
  expect(status()).toBe(noServer)
})

it.runIf(isThorough)('with a server, the hint of a slow list ends with the wait', async () => {
  const { open, network, doubles } = await planVisits()
  const { room, shows } = await open('ann')
  await network.advance(10_000)
  const delays = [2_800]
  doubles.mailbox.delay = () => delays.pop() ?? 0
  void room.locks.request('microphone', () => {})
  await shows('Saved · An action waits for a connection')
  await shows('Saved')
})

it.runIf(isThorough)('with a server, "Saved" follows the answer to a conflict', async () => {
  const { open, network, done } = await planVisits()
  const ben = await open('ben')
  await ben.shows('Saved')
  const ann = await open('ann', ben.location.href)
  await ann.shows('Saved')
  network.goOffline('ann')
  await done(Promise.all([ann.room.store.set('milk', 'oat'), ben.room.store.set('milk', 'soy')]))
  await ben.shows('Saved')
  network.goOnline('ann')
  await ann.shows('Only on this device · A change is not in the room yet')
  await ann.press('Use the unsaved value')
  await ann.shows('Saved')
  expect(await done(ben.room.store.get('milk'))).toMatchObject({ value: 'oat' })
})

it('counts no keeper as a person', async () => {
  const story = Object.assign(new RecipeStory('keeper', abroad), { joinOptions: withoutMailbox })
  const [a] = (await story.open(1)) as [SimTab]
  await ready(story, story.sim.openTab(story.sim.createKeeper()))
  const page = await look(story, a)
  expect([a.page.room.members.current.length, page.texts('.people')]).toEqual([2, ['Only you are here']])
})

it('stops the typing with a dialog when the room has lost its disk, and leaves the reload to her', async () => {
  const story = Object.assign(new RecipeStory('lost disk', abroad), { joinOptions: withoutMailbox })
  const [tab] = (await story.open(1)) as [SimTab]
  const page = await look(story, tab)
  tab.browser.disks.get(tab.page.peerId)?.delete()
  await story.pass(500)
  expect(page.texts('dialog[open] p')).toEqual([expect.stringContaining('can no longer store your work')])
  expect(page.location.reload).not.toHaveBeenCalled()
  await page.press('Reload')
  await page.press('Cancel')
  expect(page.texts('dialog')).toEqual([])
  await page.press('Reload')
  expect(page.location.reload).toHaveBeenCalledTimes(2)
})

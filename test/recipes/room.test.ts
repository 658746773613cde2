import { expect, it, onTestFinished, vi } from 'vitest'
import { observeSaving } from '../../src/mailbox/index.js'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { createNetwork } from '../../src/testing/index.js'
import {
  blankPage,
  blockOf,
  evaluate,
  failing,
  failure,
  guideOptions,
  itRunsEveryBlock,
  RecipeStory,
  threeTabs,
} from './harness.js'

const manual = ['docs/guide/room.md', 'docs/guide/interruptions.md', 'docs/reference/room.md']
const block = (quote: string) => blockOf(manual, quote)

it('joins with valid options, as the same peer after a reload', async () => {
  const { story, a } = await threeTabs('joining', { ...guideOptions, state: { name: 'Ann' } })
  const { peerId } = a.page
  a.reload()
  const result = 'room.ready.then(() => [room.status, room.peerId])'
  expect(await story.run(a, block('other members see it'), {}, result)).toEqual(['ready', peerId])
})

it('shows each person once, until their page closes', async () => {
  await using network = createNetwork()
  const [ann, ben] = [network.page(), network.page()]
  const room = await ann.join('r', { state: 'Ann' })
  await ben.join('r', { state: 'Ben' })
  await network.page(ann.browser).join('r', { state: 'Ann' })
  let people: string[] = []
  await evaluate(block('showPeople'), { room, showPeople: (states: string[]) => (people = states.sort()) })
  await network.settle()
  expect(people).toEqual(['Ann', 'Ben'])
  ben.close()
  await network.settle()
  expect(people).toEqual(['Ann'])
})

it('loads the stored title after a reload, and goes on after a failing subscriber', async () => {
  const reportError = vi.fn()
  vi.stubGlobal('reportError', reportError)
  onTestFinished(() => void vi.unstubAllGlobals())
  const { story, a, b } = await threeTabs('title')
  await story.settle(a.page.room.store.set('title', 'first'))
  b.reload()
  const shown = vi.fn()
  expect(await story.run(b, block('isUntitled'), { show: failing(1, shown) }, 'isUntitled')).toBe(false)
  await story.settle(a.page.room.store.set('title', 'second'))
  await story.pass(500)
  expect([reportError.mock.calls, shown.mock.calls]).toEqual([[[failure]], [['second']]])
  const unloaded = story.start(a, block('isUntitled'), { show: shown })
  await story.leave(a)
  await expect(story.end(unloaded)).rejects.toMatchObject({ code: 'room-left' })
})

it('hears of a lost quorum, a new history and leave()', async () => {
  const story = new RecipeStory('events', { registrar: true })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const [showStatus, keepForThePerson, report] = [vi.fn(), vi.fn(), vi.fn()]
  await story.run(a, block('showStatus'), { showStatus, keepForThePerson, report })
  b.crash()
  c.crash()
  await story.pass(12_000)
  expect(showStatus).toHaveBeenCalledWith('no-quorum', expect.arrayContaining([b.page.peerId, c.page.peerId]))
  expect(showStatus).toHaveBeenLastCalledWith('ready', [])
  await story.leave(a)
  expect(keepForThePerson.mock.calls).toMatchObject([['forked', { store: [] }]])
  expect(showStatus).toHaveBeenLastCalledWith('left', [])
  expect(report).not.toHaveBeenCalled()
})

it('the banner asks for a reload when the room has failed', async () => {
  const { story, a } = await threeTabs('failed')
  const document = blankPage()
  await story.run(a, block('Reconnecting…'), { document })
  const { condition } = a.browser.disks.get(a.page.peerId) ?? expect.fail()
  condition.isFull = true
  story.watch(a.page.room.store.set('title', 'too much'))
  await story.until(() => a.page.room.status === 'failed')
  await story.pass(100)
  expect(document.body.textContent).toBe(`Please reload: ${a.page.room.error?.message}`)
})

it('shows the banner only while the page is cut off', async () => {
  const story = new RecipeStory('banner', { registrar: true })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const document = blankPage()
  await story.run(a, block('Reconnecting…'), { document })
  await story.until(() => document.body.textContent === 'Ready')
  story.cutOff(a, [b, c])
  await story.until(() => document.body.textContent === 'Reconnecting…')
  expect(a.page.room.status).toBe('no-quorum')
  story.heal()
  await story.until(() => document.body.textContent === 'Ready', 30_000)
})

it('a spectator gives up its vote, and takes it again', async () => {
  const story = new RecipeStory('spectator', { registrar: true })
  const [a] = (await story.open(1, 1, 1)) as [SimTab]
  const showVote = vi.fn()
  const setWatching = (await story.run(a, block('setWatching'), { showVote }, 'setWatching')) as (
    isWatching: boolean,
  ) => Promise<void>
  for (const isWatching of [true, false]) await story.settle(setWatching(isWatching))
  expect(showVote.mock.calls).toEqual([[false], [true]])
})

it('says "Saved" only once the mailbox has a write', async () => {
  const { enter, network, until } = await planWitnessedTrip()
  const [{ room, set }, show] = [await enter('ann'), vi.fn()]
  const shows = (text: string) => until(() => show.mock.lastCall?.[0] === text)
  await evaluate(blockOf('docs/guide/room.md', 'observeSaving'), { room, observeSaving, show })
  await shows('Saved')
  await set('k', 1)
  for (const text of ['Saving…', 'Saved']) await shows(text)
  network.cutMailbox()
  await set('k', 2)
  await shows('Only on this device')
})

itRunsEveryBlock(manual)

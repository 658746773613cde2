import { expect, it, onTestFinished, vi } from 'vitest'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import { blankPage, blockOf, evaluate, failing, failure, itRunsEveryBlock, RecipeStory, threeTabs } from './harness.js'

const manual = ['docs/guide/room.md', 'docs/reference/room.md']
const block = (quote: string) => blockOf(manual, quote)

it('lists each person once, and as away when her pages have closed', async () => {
  await using network = createRepeatingNetwork()
  const open = async (yourName: string) => {
    const [page, document] = [network.page(yourName), blankPage()]
    await evaluate(block('isHere'), { join: page.join, document, yourName })
    await network.advance(3_000)
    return { page, lines: () => document.body.textContent.split('\n').sort() }
  }
  const [ann, ben, secondTab] = [await open('Ann'), await open('Ben'), await open('Ben')]
  expect(ann.lines()).toEqual(['Ann is here', 'Ben is here'])
  for (const { page } of [ben, secondTab]) page.close()
  await network.advance(10_000)
  expect(ann.lines()).toEqual(['Ann is here', 'Ben is away'])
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

it('says "Saved" only once the mailbox has a write', async () => {
  const { enter, network, until } = await planWitnessedTrip()
  const [{ room, set }, show] = [await enter('ann'), vi.fn()]
  const shows = (text: string) => until(() => show.mock.lastCall?.[0].startsWith(text))
  await evaluate(blockOf('docs/guide/room.md', 'observeSummary'), { room, show })
  await shows('Saved')
  await set('k', 1)
  for (const text of ['Saving…', 'Saved']) await shows(text)
  network.cutMailbox()
  await set('k', 2)
  await shows('Only on this device')
})

itRunsEveryBlock(manual)

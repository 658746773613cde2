import { expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { blockOf, failing, failure, itRunsEveryBlock, RecipeStory, threeTabs } from './harness.js'

const saving = blockOf('README.md', 'locks.request')
const turns = blockOf('README.md', 'playTurn')
const editing = blockOf('README.md', 'board.variable')

it('saves under the lock, and the text outlives a reload of all tabs', async () => {
  const { story, a, b, c } = await threeTabs('readme')
  await story.run(a, saving, { text: 'first' })
  await story.run(b, saving, { text: 'second' })
  await story.reload(a, b, c)
  expect(await story.settle(c.page.room.store.get('paragraph-3'))).toMatchObject({ value: 'second' })
})

it('writes nothing for a page that leaves while it waits, and frees the lock after a failed write', async () => {
  const { story, a, b, c } = await threeTabs('readme, leaving')
  await story.acquire(a, 'paragraph-3')
  const waiting = story.start(b, saving, { text: 'never' })
  await story.pass(500)
  await story.leave(b)
  await expect(story.end(waiting)).rejects.toMatchObject({ code: 'room-left' })
  await story.reload(a)
  await expect(story.run(a, saving, { text: 'x'.repeat(70_000) })).rejects.toMatchObject({ code: 'limit-exceeded' })
  expect((await story.acquire(c, 'paragraph-3')).state).toBe('held')
  expect(await story.settle(c.page.room.store.get('paragraph-3'))).toBeUndefined()
})

it('a quick player waits for a slow one in each turn, and a player whose turn throws frees its place', async () => {
  const { story, a, b, c } = await threeTabs('readme, turns')
  await expect(story.run(c, turns, { isOver: () => false, playTurn: failing() })).rejects.toBe(failure)
  const played: string[] = []
  const play = (tab: SimTab, name: string, ms: number) => {
    const playTurn = async (turn: number) => {
      await tab.page.thread.sleep(ms)
      played.push(`${name} ${turn}`)
    }
    return story.start(tab, turns, { isOver: () => played.includes(`${name} 2`), playTurn })
  }
  for (const player of [play(a, 'quick', 10), play(b, 'slow', 2_000)]) await story.end(player)
  expect(played).toEqual(['quick 1', 'slow 1', 'quick 2', 'slow 2'])
})

it('a title that is typed offline outlives a reload, and reaches the other browser later', async () => {
  const story = new RecipeStory('readme, offline', { registrar: true })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const open = async (tab: SimTab) => {
    const input = { value: '', oninput: async () => {} }
    await story.run(tab, editing, { input })
    await story.pass(1_000)
    return input
  }
  story.cutOff(a, [b, c])
  const [mine, other] = [await open(a), await open(b)]
  mine.value = 'Plans'
  await story.settle(mine.oninput())
  a.reload()
  expect([(await open(a)).value, other.value]).toEqual(['Plans', 'Untitled'])
  story.heal()
  await story.until(() => other.value === 'Plans', 30_000)
})

itRunsEveryBlock('README.md')

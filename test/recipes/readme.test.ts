import { expect, it, vi } from 'vitest'
import { replicate } from '../../src/reducer/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { createNetwork } from '../../src/testing/index.js'
import { blockOf, evaluate, itRunsEveryBlock, RecipeStory, threeTabs } from './harness.js'

const saving = blockOf('README.md', 'locks.request')
const turns = blockOf('README.md', "(table, 'race'")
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

it('two tabs roll in turns, and a double click rolls once', async () => {
  await using network = createNetwork()
  const open = async (playerName: string) => {
    const page = { draw: vi.fn(), showError: vi.fn(), button: { onclick: async () => {} } }
    await evaluate(turns, { ...page, playerName, replicate, join: network.page('laptop').join })
    return page
  }
  const [ada, ben] = [await open('Ada'), await open('Ben')]
  await Promise.all([ada.button.onclick(), ada.button.onclick()])
  await ben.button.onclick()
  await network.settle()
  expect(ada.showError.mock.calls).toMatchObject([[{ message: 'It is not your turn' }]])
  const face = expect.toBeOneOf([1, 2, 3, 4, 5, 6])
  expect(ada.draw).toHaveBeenLastCalledWith({ fields: { Ada: face, Ben: face }, last: 'Ben' })
  expect(ben.draw.mock.lastCall).toEqual(ada.draw.mock.lastCall)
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

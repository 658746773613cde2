import { expect, it } from 'vitest'
import { blockOf, itRunsEveryBlock, threeTabs } from './harness.js'

const saving = blockOf('README.md', 'async function save')

it('saves under the lock, and the text outlives a reload of all tabs', async () => {
  const { story, a, b, c } = await threeTabs('readme')
  await story.run(a, saving, {}, `save('first')`)
  await story.run(b, saving, {}, `save('second')`)
  await story.reload(a, b, c)
  expect(await story.settle(c.page.room.store.get('paragraph-3'))).toMatchObject({ value: 'second' })
})

it('writes nothing for a page that leaves while it waits, and frees the lock after a failed write', async () => {
  const { story, a, b, c } = await threeTabs('readme, leaving')
  await story.acquire(a, 'paragraph-3')
  const waiting = story.start(b, saving, {}, `save('never')`)
  await story.pass(500)
  await story.leave(b)
  await expect(story.end(waiting)).rejects.toMatchObject({ code: 'room-left' })
  await story.reload(a)
  await expect(story.run(a, saving, {}, `save('x'.repeat(70_000))`)).rejects.toMatchObject({ code: 'limit-exceeded' })
  expect((await story.acquire(c, 'paragraph-3')).state).toBe('held')
  expect(await story.settle(c.page.room.store.get('paragraph-3'))).toBeUndefined()
})

itRunsEveryBlock('README.md')

import { expect, it, vi } from 'vitest'
import { endings, Work } from './endings.js'
import { blockOf, itRunsEveryBlock, threeTabs } from './harness.js'

const manual = 'docs/guide/semaphore-counter.md'
const block = (quote: string) => blockOf(manual, quote)

it.each(endings)('a fourth download waits, and begins after %s', async (ending) => {
  const { story, a, b } = await threeTabs(ending)
  const work = new Work()
  const download = vi.fn((_signal: AbortSignal) => work.run())
  const started = story.start(a, block('downloads'), { download }, 'button.onclick()')
  await story.until(() => work.isBegun)
  const others = [new Work(), new Work(), new Work()]
  for (const { run } of others) story.start(b, block('downloads'), { download: run }, 'button.onclick()')
  await story.pass(500)
  expect(others.map(({ isBegun }) => isBegun)).toEqual([true, true, false])
  await work.end(story, a, started, ending)
  expect(others[2]?.isBegun).toBe(true)
  expect(download.mock.lastCall?.[0].aborted).toBe(ending === 'a reload' || ending === 'leave()')
})

it('the counter outlives a reload, and counts nothing after leave()', async () => {
  const { story, a, b, c } = await threeTabs('counter')
  await story.settle(a.page.room.counter('visits').add(4))
  await story.reload(a, b, c)
  expect(await story.run(a, block('visits'), {}, 'mine')).toBe(5)
  await story.leave(a)
  await expect(story.run(a, block('visits'))).rejects.toMatchObject({ code: 'room-left' })
  expect(await story.settle(b.page.room.counter('visits').get())).toBe(0)
})

itRunsEveryBlock(manual)

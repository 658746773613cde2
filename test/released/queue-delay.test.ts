import { expect, it } from 'vitest'
import type { TakeOptions } from '../../src/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { Story } from '../scenario/story.js'

/** The time from `release()` until the task is handed out again, virtual ms. */
async function pauseAfterRelease(options: TakeOptions): Promise<number> {
  const story = new Story('way back')
  const [tab] = (await story.open(1)) as [SimTab]
  const queue = tab.page.room.queue('jobs/')
  await story.settle(queue.push('print'))
  const task = await story.settle(queue.take(options))
  const since = story.now
  await story.settle(task.release())
  expect((await story.settle(queue.take(options))).tries).toBe(2)
  return story.now - since
}

it('a released task pauses, and with `delay: 0` is free at once as in 0.2.0', async () => {
  expect(await pauseAfterRelease({})).toBeGreaterThanOrEqual(1_000)
  expect(await pauseAfterRelease({ delay: 0 })).toBeLessThan(100)
})

import { expect, it } from 'vitest'
import type { Room } from '../../src/index.js'
import { blockOf, failure, itRunsEveryBlock, threeTabs } from './harness.js'

const block = (quote: string) => blockOf('docs/reference/deployment.md', quote)

it('joins after a reload without waiting for the room, also if the service worker is refused', async () => {
  const { story, a } = await threeTabs('offline start')
  a.reload()
  const navigator = { serviceWorker: { register: () => Promise.reject(failure) } }
  const room = await story.run<Room>(a, block('serviceWorker'), { navigator }, 'room')
  expect([room.status, story.logged]).toEqual(['joining', [[failure]]])
  await story.settle(room.ready)
})

itRunsEveryBlock('docs/reference/deployment.md')

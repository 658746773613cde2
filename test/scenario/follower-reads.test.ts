/** What a follower's read takes among two and three browsers, and that it misses no write (R3). */
import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { checkHistory } from '../simulation/linearizability/check.js'
import { Recorder } from '../simulation/linearizability/recorder.js'
import { distantRoom } from './distant-room.js'

const roundTrip = 100

describe('[R3] a follower reads in one round trip', () => {
  it.each([2, 3])('among %i voters', async (voters) => {
    const { story, leader, followers, tripsOf } = await distantRoom('quiet', Array(voters - 1).fill(roundTrip))
    await story.settle(leader.page.room.store.set('k', 1))
    for (const { page } of followers) {
      expect(await tripsOf(() => page.room.store.get('k'), roundTrip)).toBeLessThan(1.2)
      expect(await tripsOf(() => page.room.locks.query(), roundTrip)).toBeLessThan(1.2)
    }
  })

  it('together with its own write, which it sees', async () => {
    const { followers, tripsOf } = await distantRoom('own write', [roundTrip])
    const { store } = (followers[0] as SimTab).page.room
    const both = async (): Promise<void> => {
      const [, found] = await Promise.all([store.set('k', 1), store.get('k')])
      expect(found?.value).toBe(1)
    }
    expect(await tripsOf(both, roundTrip)).toBeLessThan(1.2)
  })

  it('while the other follower writes without a pause', async () => {
    const { story, followers, tripsOf } = await distantRoom('busy', [roundTrip, roundTrip])
    const [reader, writer] = followers as [SimTab, SimTab]
    const write = async (): Promise<void> => {
      for (let i = 0; i < 40; i++) await writer.page.room.store.set('k', i)
    }
    story.watch(write())
    for (let i = 0; i < 10; i++) {
      await story.pass(0.13 * roundTrip)
      expect(await tripsOf(() => reader.page.room.store.get('k'), roundTrip)).toBeLessThan(1.2)
    }
  })
})

it('[R3] the history is linearizable when a follower sees a commit before its leader', async () => {
  const { story, followers } = await distantRoom('ahead', [4, roundTrip])
  const [reader, writer] = followers as [SimTab, SimTab]
  // The reader's request overtakes both acknowledgements: its own waits for the disk, the writer's is far.
  for (const disk of reader.browser.disks.values()) disk.condition.writeMs = 2 * roundTrip
  const recorder = new Recorder()
  const writeThenRead = async (value: string): Promise<void> => {
    const set = recorder.call({ client: 'writer', op: 'set', key: 'k', input: { value }, call: story.now })
    set.returned({ revision: await writer.page.room.store.set('k', value) }, story.now)
    const get = recorder.call({ client: 'reader', op: 'get', key: 'k', input: null, call: story.now + 0.001 })
    get.returned((await reader.page.room.store.get('k')) ?? null, story.now)
  }
  for (let i = 0; i < 5; i++) await story.settle(writeThenRead(`value ${i}`))
  expect(checkHistory(recorder.history).verdict).toBe('linearizable')
})

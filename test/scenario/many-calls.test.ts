import { expect, it } from 'vitest'
import { waitingMax } from '../../src/host/page/session.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { Story } from './story.js'

it('applies 500 calls of each kind once and in order, through a crash of the leader', async () => {
  const story = new Story('many calls')
  const tabs = await story.open(3)
  const leader = story.leaderOf(tabs)
  const { room } = (tabs.find((tab) => tab !== leader) as SimTab).page
  const numbers = Array.from({ length: 500 }, (_, i) => i + 1)
  const sets = numbers.map((n) => room.store.set('k', n))
  const adds = Promise.all(numbers.map(() => room.counter('c').add()))
  const reads = Promise.all(numbers.map(async () => (await room.store.get('k'))?.value))
  await story.settle(Promise.all(sets.slice(0, 200)))
  leader.crash()
  const revisions = await story.settle(Promise.all(sets))
  expect(revisions).toEqual([...new Set(revisions)].sort((a, b) => a - b))
  expect(await story.settle(adds)).toEqual(numbers)
  expect(new Set(await story.settle(reads))).toEqual(new Set([500]))
})

it('accepts a release and `done()` while writes are refused', async () => {
  const story = new Story('full line')
  const [tab] = (await story.open(1)) as [SimTab]
  const { room } = tab.page
  await story.settle(room.queue('jobs/').push(1))
  const task = await story.settle(room.queue('jobs/').take())
  const lock = await story.acquire(tab, 'doc')
  const writes = Array.from({ length: waitingMax + 3_000 }, (_, i) => story.watch(room.store.set('k', i)))
  await story.settle(Promise.all([task.done(), lock.release()]), 120_000)
  expect(writes.at(-1)?.error).toMatchObject({ code: 'limit-exceeded', value: waitingMax })
  expect(await story.settle(room.store.entries('jobs/'))).toEqual([])
})

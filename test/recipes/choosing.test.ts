import { expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { codeIn, tableOf } from './blocks.js'
import { RecipeStory } from './harness.js'

const page = 'docs/guide/choosing.md'

it('each call works or waits without a majority as its row says, and succeeds when the majority is back', async () => {
  const story = new RecipeStory('choosing', { registrar: true })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  story.watch(b.page.room.barrier('start', { parties: 2, count: 'users' }).wait())
  await story.settle(b.page.room.ballots.respond('budget', () => ({ vote: 'accept' })))
  story.cutOff(a, [b, c])
  await story.until(() => a.page.room.status === 'no-quorum')
  const rows = tableOf(page, 'Find the call').map(([, call, withoutMajority]) => {
    const text = `await ${codeIn(call)[0]}`
    return { text, withoutMajority, started: story.start(a, { at: page, text, extension: 'ts' }) }
  })
  await story.pass(3_000)
  expect(new Set(rows.map((row) => row.withoutMajority))).toEqual(new Set(['works', 'waits']))
  for (const { text, withoutMajority, started } of rows)
    expect([started.error, started.at === null ? 'waits' : 'works'], text).toEqual([undefined, withoutMajority])
  story.heal()
  for (const { started } of rows) await story.end(started)
})

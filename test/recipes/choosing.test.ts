import { expect, it, onTestFinished } from 'vitest'
import { Doc } from 'yjs'
import type { SimTab } from '../../src/simulation/tab.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { codeIn, tableOf } from './blocks.js'
import { countPeople, RecipeStory } from './harness.js'

const page = 'docs/guide/choosing.md'

it('each call works or waits offline as its row says, and succeeds when the page is back', async () => {
  const story = new RecipeStory('choosing', { registrar: true })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  for (const { page } of [a, b]) countPeople(page.room)
  story.watch(b.page.room.barrier('start', { parties: 2 }).wait())
  for (const { page } of [b, c]) await story.settle(page.room.ballots.respond('budget', () => ({ vote: 'accept' })))
  story.cutOff(a, [b, c])
  await story.pass(15_000)
  const doc = new Doc()
  onTestFinished(() => doc.destroy())
  const rows = [...tableOf(page, 'Choose a call'), ...tableOf(page, 'The other calls')].map(([, call, offline]) => {
    // `lead` has succeeded once it calls `host`.
    const text = `await new Promise((host, fail) => Promise.resolve(${codeIn(call)[0]}).then(host, fail))`
    return {
      text,
      offline,
      started: story.start(a, { at: page, text, extension: 'ts' }, { ComityProvider, doc }),
    }
  })
  await story.pass(3_000)
  expect(new Set(rows.map((row) => row.offline))).toEqual(new Set(['works', 'waits']))
  for (const { text, offline, started } of rows)
    expect([started.error, started.at === null ? 'waits' : 'works'], text).toEqual([undefined, offline])
  story.heal()
  for (const { started } of rows) await story.end(started)
})

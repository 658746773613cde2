import { expect, it, onTestFinished, vi } from 'vitest'
import { Doc } from 'yjs'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { codeIn, tableOf } from './blocks.js'
import { formPage, typeInto } from './form-page.js'
import { blockOf, countPeople, evaluate, itRunsEveryBlock, RecipeStory } from './harness.js'

const page = 'docs/guide/choosing.md'

it('each call works or waits offline as its row says, and succeeds when the page is back', async () => {
  const story = new RecipeStory('choosing', { registrar: true })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  for (const { page } of [a, b]) countPeople(page.room)
  story.watch(b.page.room.barrier('start', { parties: 2 }).wait())
  await story.settle(b.page.room.ballots.respond('budget', () => ({ vote: 'accept' })))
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

async function planQuiz() {
  const trip = await planWitnessedTrip()
  async function open(browser: string) {
    const [document, tab] = [formPage(), trip.network.page(browser)]
    const setTimeout = vi.fn()
    await trip.done(evaluate(blockOf(page, 'buzzer'), { document, join: tab.join, setTimeout }))
    const input = document.querySelector('input') as HTMLInputElement
    const button = document.querySelector('button') as HTMLButtonElement
    const type = (text: string): void => typeInto(input, text)
    await trip.until(() => !input.readOnly)
    const says = (label: string) => trip.until(() => button.textContent === label)
    return { tab, input, type, button, says, endAnswer: () => setTimeout.mock.lastCall?.[0]() }
  }
  const [ann, ben] = [await open('ann'), await open('ben')]
  for (const { says } of [ann, ben]) await says('Buzz')
  await trip.network.advance(3_000)
  return { ...trip, open, ann, ben }
}

it('one of two players who press at once wins the buzzer, which is then free again', async () => {
  const { ann, ben, network } = await planQuiz()
  for (const { button } of [ann, ben]) button.click()
  await network.advance(1_000)
  expect([ann, ben].map(({ button }) => button.textContent).sort()).toEqual(['Too late', 'Your answer!'])
  for (const { endAnswer } of [ann, ben]) endAnswer()
  for (const { says } of [ann, ben]) await says('Buzz')
})

it('a question that is typed offline outlives its tab, and reaches the other browser later', async () => {
  const { ann, ben, open, network, until } = await planQuiz()
  network.goOffline('ann')
  ann.type('Why?')
  await network.advance(1_000)
  ann.tab.crash()
  expect([(await open('ann')).input.value, ben.input.value]).toEqual(['Why?', 'Type a question'])
  network.goOnline('ann')
  await until(() => ben.input.value === 'Why?')
})

it('a player whose only partner has vanished plays on', async () => {
  const { ann, ben } = await planQuiz()
  ann.tab.crash()
  ben.button.click()
  await ben.says('Your answer!')
})

itRunsEveryBlock(page)

/** The README's sample is a whole app: it gets a document, and no name of its reader. */
import { JSDOM } from 'jsdom'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { blockOf, itRunsEveryBlock, RecipeStory } from './harness.js'

// `join` resolves the path `/signal` against the page's address.
beforeAll(() => void vi.stubGlobal('document', { baseURI: 'http://localhost/' }))
afterAll(() => void vi.unstubAllGlobals())

async function open(story: RecipeStory, tab: SimTab, env = { VITE_SIGNALING: '/signal' }) {
  const { document, Event } = new JSDOM().window
  const block = blockOf('README.md', 'buzzer')
  await story.run(tab, { ...block, text: block.text.replace('import.meta.env', 'env') }, { document, env })
  await story.pass(1_000)
  const input = document.querySelector('input') as HTMLInputElement
  const type = (text: string): void => {
    input.value = text
    input.dispatchEvent(new Event('input'))
  }
  return { input, type, button: document.querySelector('button') as HTMLButtonElement }
}

it('one of two players who press at once wins the buzzer, which is then free again', async () => {
  const story = new RecipeStory('readme', { registrar: true })
  const [a, b] = (await story.open(1, 1)) as [SimTab, SimTab]
  const players = [await open(story, a), await open(story, b)]
  const labels = () => players.map(({ button }) => button.textContent).sort()
  for (const { button } of players) button.click()
  await story.pass(1_000)
  expect(labels()).toEqual(['Too late', 'Your answer!'])
  await story.pass(3_000)
  expect(labels()).toEqual(['Buzz', 'Buzz'])
})

it('a question that is typed offline outlives a reload, and reaches the other browser later', async () => {
  const story = new RecipeStory('readme, offline', { registrar: true })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  story.cutOff(a, [b, c])
  const [mine, other] = [await open(story, a), await open(story, b)]
  mine.type('Why?')
  await story.pass(1_000)
  a.reload()
  expect([(await open(story, a)).input.value, other.input.value]).toEqual(['Why?', 'Type a question'])
  story.heal()
  await story.until(() => other.input.value === 'Why?', 30_000)
})

it('a player whose only partner has vanished is told so, and goes on after a reload', async () => {
  const story = new RecipeStory('readme, alone', { registrar: true })
  const [a, b] = (await story.open(1, 1)) as [SimTab, SimTab]
  const waiting = (await open(story, b)).button
  story.cutOff(a, [b])
  await story.pass(15_000)
  expect([waiting.textContent, waiting.disabled]).toEqual(['Waiting for the others', true])
  b.reload()
  const { button } = await open(story, b)
  await story.until(() => button.textContent === 'Buzz')
  button.click()
  await story.until(() => button.textContent === 'Your answer!')
})

itRunsEveryBlock('README.md')

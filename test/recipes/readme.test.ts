/** The README's samples are whole programs: they get a page, and no name of their reader. */
import { JSDOM } from 'jsdom'
import { expect, it, vi } from 'vitest'
import type { Room } from '../../src/index.js'
import { observeSaving } from '../../src/mailbox/index.js'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

async function planQuiz() {
  const trip = await planWitnessedTrip()
  async function open(browser: string) {
    const [{ document, Event }, page] = [new JSDOM().window, trip.network.page(browser)]
    const setTimeout = vi.fn()
    await trip.done(evaluate(blockOf('README.md', 'buzzer'), { document, join: page.join, setTimeout }))
    const input = document.querySelector('input') as HTMLInputElement
    const button = document.querySelector('button') as HTMLButtonElement
    const type = (text: string): void => {
      input.value = text
      input.dispatchEvent(new Event('input'))
    }
    await trip.until(() => !input.disabled)
    const says = (label: string) => trip.until(() => button.textContent === label)
    return { page, input, type, button, says, endAnswer: () => setTimeout.mock.lastCall?.[0]() }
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
  ann.page.crash()
  expect([(await open('ann')).input.value, ben.input.value]).toEqual(['Why?', 'Type a question'])
  network.goOnline('ann')
  await until(() => ben.input.value === 'Why?')
})

it('a player whose only partner has vanished plays on', async () => {
  const { ann, ben } = await planQuiz()
  ann.page.crash()
  ben.button.click()
  await ben.says('Your answer!')
})

it('the lines for an existing app show the title of a person who has left', async () => {
  const { network, done, until } = await planWitnessedTrip()
  const log = vi.fn()
  const open = (join: unknown) =>
    done(evaluate<Room>(blockOf('README.md', 'askName'), { join, console: { log } }, 'room'))
  const ann = network.page('ann')
  const room = await open(ann.join)
  await done(room.variable('title').set('Porto'))
  await until(() => observeSaving(room).current.state === 'saved')
  ann.crash()
  log.mockClear()
  await open(network.page('ben').join)
  await until(() => log.mock.lastCall?.[0] === 'Porto')
})

itRunsEveryBlock('README.md', { 'comity/vite': 'it is the configuration of test/package/first-samples.test.ts' })

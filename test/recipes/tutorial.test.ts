/** The tutorial's app after its fourth step. `test/package/tutorial.ts` follows all steps in Chromium. */
import { expect, it } from 'vitest'
import { planWitnessedTrip } from '../../src/mailbox/test-trip.js'
import { isThorough } from '../thorough.js'
import { formPage, typeInto } from './form-page.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const page = 'docs/guide/tutorial.md'

async function planMeeting() {
  const trip = await planWitnessedTrip()
  async function open(yourName: string) {
    const [tab, document] = [trip.network.page(yourName), formPage()]
    document.body.append(document.createElement('main'))
    const given = { join: tab.join, document, yourName, console: { warn() {} } }
    const form = await trip.done(evaluate<object>(blockOf(page, 'bind('), given, '{ room, main }'))
    for (const step of ['room.locks', 'room.barrier']) await evaluate(blockOf(page, step), { ...given, ...form })
    const topic = document.querySelector('input') as HTMLInputElement
    const [speak, ready] = [...document.querySelectorAll('button')] as [HTMLButtonElement, HTMLButtonElement]
    const shows = (text: string) => trip.until(() => document.body.textContent.includes(text))
    await trip.until(() => !topic.readOnly)
    return { tab, topic, speak, ready, shows }
  }
  const [ann, ben] = [await open('Ann'), await open('Ben')]
  await trip.network.advance(3_000)
  return { ...trip, open, ann, ben }
}

it.runIf(isThorough)(
  'a double click asks for the microphone once, and a speaker who has lost it can ask again',
  async () => {
    const { ann, ben, network, until } = await planMeeting()
    for (const _ of [1, 2]) ann.speak.click()
    await ben.shows('Ann speaks')
    ben.speak.click()
    await network.advance(1_000)
    expect([ann.speak.textContent, ben.speak.textContent]).toEqual(['Done', 'Waiting'])
    ann.speak.click()
    await ann.shows('Ben speaks')
    await until(() => ben.speak.textContent === 'Done')
    network.goOffline('Ben')
    await until(() => ben.speak.textContent === 'Speak')
    await ann.shows('No speaker')
    network.goOnline('Ben')
    ben.speak.click()
    await ann.shows('Ben speaks')
  },
)

it.runIf(isThorough)('the ready check counts a person once, also after her tab has closed', async () => {
  const { ann, ben, open, network } = await planMeeting()
  for (const { ready } of [ann, await open('Ann')]) ready.click()
  await ben.shows('1 of 2 are ready')
  ann.tab.close()
  await network.advance(30_000)
  await ben.shows('1 of 2 are ready')
  ben.ready.click()
  await ben.shows('The meeting has begun')
  const again = await open('Ann')
  await again.shows('The meeting has begun')
  expect(again.ready.disabled).toBe(true)
})

it('a topic that is typed offline outlives its tab, and reaches the other browser later', async () => {
  const { ann, ben, open, network, until } = await planMeeting()
  network.goOffline('Ann')
  typeInto(ann.topic, 'Release')
  await network.advance(1_000)
  ann.tab.crash()
  expect([(await open('Ann')).topic.value, ben.topic.value]).toEqual(['Release', ''])
  network.goOnline('Ann')
  await until(() => ben.topic.value === 'Release')
})

itRunsEveryBlock(page)

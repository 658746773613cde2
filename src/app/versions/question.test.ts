import { expect, it } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import type { Room } from '../../client/room.js'
import { planVisits } from '../test-window.js'
import { options, planVersions } from './test-versions.js'
import { checkWords, english } from './words.js'

const question = 'Take the room back to this version? You can undo that.'
const editing = '<i>Ben</i> is editing right now. A restore ends that, and replaces the work.'

async function planQuestions() {
  const plan = planVersions(await planVisits())
  const { openAs, done, until } = plan
  const ann = await plan.makeMistake()
  const dayOf = async (room: Room) => (await done(room.store.get('day')))?.value
  const asks = (...lines: string[]) =>
    until(() => ann.texts('.panel .notice p').join() === lines.join()).catch(() =>
      expect(ann.texts('.panel .notice p')).toEqual(lines),
    )
  /** The globals are then Ben's, and Ann's bar builds its elements with them. */
  const enterBen = () => openAs('<i>Ben</i>', 'ben', ann.location.href, options)
  return { ...plan, ann, dayOf, asks, enterBen }
}

it('names the holder of a key that changes, and says what stays', async () => {
  const { ann, enterBen, done, chooseAtGood, asks } = await planQuestions()
  const { room } = await enterBen()
  await done(room.locks.acquire('day'))
  await done(Promise.all([ann.room.counter('tickets').add(1), ann.room.queue('mails/').push('Hello')]))
  await chooseAtGood(ann, 'Restore')
  await asks(question, editing, 'The room’s counters and queued tasks stay as they are now.')
})

it('asks again if a colleague has begun to edit while the question stood', async () => {
  const { ann, enterBen, done, chooseAtGood, asks, dayOf, until } = await planQuestions()
  const { room } = await enterBen()
  await chooseAtGood(ann, 'Restore')
  await asks(question)
  await done(room.locks.acquire('day'))
  await ann.press('Restore for everyone')
  await asks(question, editing)
  expect(await dayOf(room)).toBe('Friday')
  await ann.press('Restore for everyone')
  await until(() => ann.texts('button').includes('Undo'))
  expect(await dayOf(room)).toBe('Monday')
})

it.runIf(isThorough)(
  'asks before an "Undo" only if that would end an edit, and keeps "Undo" after "Cancel"',
  async () => {
    const { ann, enterBen, done, chooseAtGood, choose, asks, dayOf, until } = await planQuestions()
    const { room } = await enterBen()
    await chooseAtGood(ann, 'Restore')
    await choose(ann, 'Restore for everyone')
    await until(() => ann.texts('button').includes('Undo'))
    const lock = await done(room.locks.acquire('day'))
    await ann.press('Undo')
    await asks(english.undoQuestion, english.undoKeeps, editing)
    await ann.press('Cancel')
    expect(await dayOf(room)).toBe('Monday')
    await done(lock.release())
    await ann.press('Undo')
    await asks('The restore is undone.')
    expect(await dayOf(room)).toBe('Friday')
  },
)

it.runIf(isThorough)('says why it cannot ask', async () => {
  const { ann, chooseAtGood, asks, network } = await planQuestions()
  await chooseAtGood(ann, 'Restore')
  await asks(question)
  await ann.press('Cancel')
  network.goOffline('ann')
  await ann.press('Restore')
  await asks('The server does not answer. Try again when you are online.')
  network.goOnline('ann')
  await ann.press('Try again')
  await asks(question)
})

it('undoes a restore that was cut off and tried again', async () => {
  const { ann, chooseAtGood, choose, network, dayOf, until } = await planQuestions()
  let isCutOff = false
  ann.room.store.observeAll('').subscribe((all) => {
    if (isCutOff || !JSON.stringify([...all]).includes('Monday')) return
    isCutOff = true
    network.goOffline('ann')
  })
  await chooseAtGood(ann, 'Restore')
  await choose(ann, 'Restore for everyone')
  await until(() => ann.texts('button').includes('Try again'), 120_000)
  network.goOnline('ann')
  expect([isCutOff, await dayOf(ann.room)]).toEqual([true, 'Monday'])
  await choose(ann, 'Try again')
  await choose(ann, 'Undo')
  await until(() => ann.texts('.panel p').includes('The restore is undone.'))
  expect(await dayOf(ann.room)).toBe('Friday')
})

it('has the words that a translation lacks in English', () => {
  expect(checkWords({ title: 'Frühere Fassungen' })).toEqual({ ...english, title: 'Frühere Fassungen' })
})

/** A save that she was promised is sent, or listed as one that needs her. */
import { once } from 'node:events'
import { expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { httpError, planOffice } from './test-office.js'

const hour = 3_600_000

/** Her save of a phone number waits, and the backend answers 503. */
async function afterWaiting() {
  const office = await planOffice()
  const ann = await office.desk('ann')
  office.database.before = () => Promise.reject(httpError(503))
  ann.type({ phone: '222' })
  expect(await ann.save()).toBe('waiting')
  const mend = (): void => {
    office.database.before = () => {}
  }
  const sent = () => office.until(() => office.database.values['phone'] === '222', 200_000)
  return { ...office, ann, mend, sent }
}

it('outlasts a browser that is killed at once', async () => {
  const { ann, kill, tab, mend, sent } = await afterWaiting()
  ann.end('crash')
  kill('ann')
  mend()
  await tab('ann')
  expect(await sent()).toBeLessThan(1_000)
})

it('does not return with a browser that is killed after her Cancel', async () => {
  const { ann, kill, tab, mend, pass, database } = await afterWaiting()
  ann.record.discard()
  ann.end('crash')
  kill('ann')
  mend()
  await tab('ann')
  await pass(10_000)
  expect(database.writes).toEqual([])
})

it('is not promised while the page cannot store it', async () => {
  const { tab, database, pass, until, done } = await planOffice()
  const late = new AbortController()
  const { record, type } = (await tab('ann', { late: once(late.signal, 'abort') })).open()
  await until(() => record.current.mayEdit)
  database.before = () => Promise.reject(httpError(503))
  type({ phone: '222' })
  const outcomes: string[] = []
  const saving = record.save().then((outcome) => outcomes.push(outcome))
  await pass(10_000)
  expect([outcomes, record.current]).toMatchObject([[], { draft: 'waiting', isStored: false }])
  late.abort()
  await done(saving)
  expect([outcomes, record.current.isStored]).toEqual([['waiting'], true])
})

it('asks after a day, and is listed then also without a page that sends it', async () => {
  const { ann, desk, mend, pass, database, done } = await afterWaiting()
  ann.end('close')
  mend()
  await pass(23 * hour)
  expect(ann.listed()).toEqual({})
  await pass(2 * hour)
  expect(ann.listed()).toMatchObject({ 1: { why: 'question', kind: 'customer', id: '1', name: 'Acme' } })
  const { record } = await desk('ann')
  await pass(60_000)
  expect([database.writes, record.current]).toMatchObject([[], { draft: 'unconfirmed', unconfirmed: 'old' }])
  await done(record.send())
  expect([database.values['phone'], ann.listed()]).toEqual(['222', {}])
})

it.each([
  ['load', 5_000, 'waiting'],
  ['save', 5_000, 'waiting'],
  ['load', 60_000, 'refused'],
])('goes out after a proxy has answered its %s with 404 for %i ms', async (denied, ms, draft) => {
  const { ann, database, mend, pass, sent, until } = await afterWaiting()
  database.before = (call) => call === denied && Promise.reject(httpError(404))
  await pass(ms)
  const isLong = draft === 'refused'
  expect(ann.record.current).toMatchObject({ draft, status: isLong ? 'deleted' : 'ready' })
  expect(ann.listed()['1']?.why).toBe(isLong ? 'deleted' : undefined)
  mend()
  await sent()
  await until(() => ann.record.current.notice === 'saved' && ann.record.current.status === 'ready')
})

it('is listed with the reason when the backend refuses it in a later page', async () => {
  const { ann, database, tab, until } = await afterWaiting()
  ann.end('close')
  database.before = (call) => call === 'save' && Promise.reject(httpError(422, 'No such phone'))
  const { listed } = await tab('ann')
  await until(() => listed()['1'])
  expect(listed()['1']).toMatchObject({ why: 'refused', message: 'No such phone' })
})

it('stores no reason of a refusal that may repeat her password', async () => {
  const { desk, database } = await planOffice({ name: 'Acme', password: '' })
  const ann = await desk('ann')
  database.before = (call) => call === 'save' && Promise.reject(httpError(422, '"hunter2" is too short'))
  ann.type({ name: 'Birch', password: 'hunter2' })
  await expect(ann.save()).rejects.toThrow('hunter2')
  expect([ann.record.current.error?.message, ann.listed()['1']?.why]).toEqual(['"hunter2" is too short', 'refused'])
  expect([...ann.texts.values(), ...ann.browser.disk.values()].join()).not.toContain('hunter2')
})

it('lists the draft of a record that was deleted while she was away', async () => {
  const { desk, tab, database, pass, until } = await planOffice()
  const ann = await desk('ann')
  ann.type({ phone: '222' })
  ann.end('close')
  database.rows.clear()
  await pass(2 * hour)
  const { listed } = await tab('ann')
  await until(() => listed()['1'])
  expect(listed()['1']).toMatchObject({ why: 'deleted', changes: [['Phone', '222']] })
})

it.runIf(isThorough)('honours Retry-After in all tabs', async () => {
  const { desk, tab, database, pass, until } = await planOffice()
  const [ann, other] = [await desk('ann'), await tab('ann')]
  let calls = 0
  const busy = { status: 429, headers: new Headers({ 'retry-after': '120' }) }
  database.before = (call) => call === 'save' && ++calls === 1 && Promise.reject(busy)
  ann.type({ phone: '222' })
  await ann.save()
  await pass(60_000)
  other.show()
  await pass(59_000)
  expect(calls).toBe(1)
  await until(() => database.values['phone'] === '222', 32_000)
})

it('an open question follows the record, and ends when the overlap has gone', async () => {
  const { desk, database, until } = await planOffice()
  const ann = await desk('ann')
  ann.type({ phone: '222' })
  database.job({ phone: '333' })
  expect(await ann.save()).toBe('conflict')
  expect(ann.listed()['1']?.why).toBe('question')
  database.job({ phone: '444' })
  ann.show()
  await until(() => ann.record.current.conflicts[0]?.theirs === '444', 5_000)
  database.job({ phone: '111' })
  ann.show()
  await until(() => ann.record.current.notice === 'saved', 5_000)
  expect(database.values['phone']).toBe('222')
})

it.each([
  ['passes', () => {}, 'saved', 'goneOut'],
  ['is refused', () => Promise.reject(httpError(422)), 'discarded', null],
])('Cancel says that a slow save has gone out, which then %s', async (_, end, outcome, notice) => {
  const { desk, database, sleep, pass, done } = await planOffice()
  const { record, type } = await desk('ann')
  database.before = (call) => call === 'save' && sleep(5_000).then(end)
  type({ phone: '222' })
  const saving = record.save()
  await pass(1_000)
  record.discard()
  expect(record.current.notice).toBe('goneOut')
  expect([await done(saving), record.current.notice]).toEqual([outcome, notice])
})

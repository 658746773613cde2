/** Forms for a new record, and what the app tells of its own changes and deletions. */
import { expect, it } from 'vitest'
import { everyNth } from '../../test/thorough.js'
import { acme, httpError, planOffice } from './test-office.js'

const blank = { name: '', phone: '', status: 'Lead' }

async function atNewForm() {
  const office = await planOffice()
  async function sit(user = 'ann') {
    const one = await office.tab(user)
    const opened = one.open('new', blank)
    await office.pass(500)
    return { ...one, ...opened }
  }
  const names = () => [...office.database.rows.values()].slice(1).map(({ values }) => values['name'])
  return { ...office, sit, names, ann: await sit() }
}

it("a new record's form locks nobody, loads nothing, and is that record's once the backend has made it", async () => {
  const { ann, sit, database, pass, desk, until } = await atNewForm()
  const ben = await sit('ben')
  ann.type({ name: 'Hers' })
  await pass(2_000)
  expect([ben.record.current, ben.form.values]).toMatchObject([{ mayEdit: true, editor: null, viewers: [] }, blank])
  expect([database.loads, [...ann.records.observe().current.keys()]]).toEqual([0, ['new']])
  database.after = () => ann.type({ phone: '2' })
  expect([await ann.save(), ann.record.current.id]).toEqual(['saved', 101])
  expect(database.rows.get('101')?.values).toEqual({ ...blank, name: 'Hers' })

  const other = (await desk('cem')).open(101)
  await until(() => other.record.current.editor?.user === 'ann')
  await ann.save()
  expect([database.rows.size, database.rows.get('101')?.values['phone'], ann.texts.size]).toEqual([2, '2', 0])
})

it('a double click makes one record, also of a form that she has not touched', async () => {
  const { ann, done, names } = await atNewForm()
  expect(await done(Promise.all([ann.record.save(), ann.record.save()]))).toEqual(['saved', 'saved'])
  expect([names(), ann.texts.size]).toEqual([[''], 0])
})

it.each(everyNth([new TypeError('Failed to fetch'), httpError(504)], 2))(
  'asks after a lost answer, also in the next page, and repeats only at her word: %o',
  async (failure) => {
    const { ann, sit, database, pass, done, names } = await atNewForm()
    database.after = () => Promise.reject(failure)
    ann.type({ name: 'Hers' })
    expect([await ann.save(), await ann.save()]).toEqual(['conflict', 'conflict'])
    database.after = () => {}
    ann.end('close')
    const next = await sit()
    await pass(120_000)
    expect([names(), next.form.values['name'], next.record.current.unconfirmed]).toEqual([
      ['Hers'],
      'Hers',
      'maybeCreated',
    ])
    expect(Object.values(next.listed())).toMatchObject([{ why: 'question', name: 'Hers' }])
    await done(next.record.send())
    expect([names(), next.record.current.id]).toEqual([['Hers', 'Hers'], 102])
  },
)

it('asks if the browser is killed at any instant of the request, and never makes two records', async () => {
  for (const ms of everyNth([0, 10, 40, 59, 70], 2)) {
    const { ann, sit, kill, pass, names } = await atNewForm()
    ann.type({ name: 'Hers' })
    await pass(6_000)
    void ann.record.save().catch(() => {})
    await pass(ms)
    ann.end('crash')
    kill('ann')
    const { listed } = await sit()
    await pass(60_000)
    expect([names(), Object.keys(listed()).length], `${ms} ms`).toEqual([['Hers'], ms < 60 ? 1 : 0])
  }
})

it('a refusal keeps the draft, and her mended one goes out without a question', async () => {
  const { ann, database, names } = await atNewForm()
  database.before = (_, __, values) => values?.['name'] === '' && Promise.reject(httpError(422, 'No name'))
  ann.type({ phone: '2' })
  await expect(ann.save()).rejects.toThrow('No name')
  ann.type({ name: 'Hers' })
  expect([await ann.save(), names()]).toEqual(['saved', ['Hers']])
})

it('several new records wait side by side, and each tab has its own draft', async () => {
  const { ann, sit, database, until, names } = await atNewForm()
  database.before = () => Promise.reject(httpError(429))
  ann.type({ name: 'First' })
  expect(await ann.save()).toBe('waiting')
  const second = ann.open('new', blank)
  ann.record.close()
  await until(() => second.record.current.notice === 'earlierWaits')
  second.type({ name: 'Second' })
  const tab = await sit()
  expect(tab.form.values).toEqual(blank)
  tab.type({ name: 'Third' })
  await second.save()
  database.before = () => {}
  await until(() => second.record.current.id !== 'new' && names().length === 2, 60_000)
  expect([names().sort(), tab.form.values['name']]).toEqual([['First', 'Second'], 'Third'])
  tab.end('close')
  expect((await sit()).form.values['name']).toBe('Third')
})

it('what she types after a Cancel is another record than the one that has gone out', async () => {
  const { ann, database, sleep, pass, done, names } = await atNewForm()
  database.after = () => sleep(2_000)
  ann.type({ name: 'First' })
  const saving = ann.record.save()
  await pass(500)
  ann.record.discard()
  expect(ann.record.current.notice).toBe('goneOut')
  ann.type({ name: 'Second' })
  expect([await done(saving), ann.record.current.id]).toEqual(['saved', 'new'])
  await ann.save()
  expect(names()).toEqual(['First', 'Second'])
})

it("opens the draft that release 0.17.0 has stored under the id 'new', and asks about its lost answer", async () => {
  const { ann, sit, names, pass } = await atNewForm()
  const [base, hers] = [JSON.stringify(blank), '{"name":"Hers"}']
  ann.texts.set(
    'ann/customer/new',
    `{"id":"new","base":${base},"values":${base.replace('""', '"Hers"')},"prose":[],"due":${hers},
    "fault":{"state":"waiting","message":"Failed to fetch"},"sent":[{"version":0,"over":{"name":""},"mine":${hers},"values":${hers}}]}`,
  )
  await sit()
  await pass(5_000)
  const { form, record } = await sit()
  expect([names(), form.values['name'], record.current.unconfirmed]).toEqual([[], 'Hers', 'maybeCreated'])
})

it('names a missing `create`, and an answer without an id', async () => {
  const { tab, pass } = await planOffice()
  expect((await tab('ann', { create: undefined })).open.bind(null, 'new')).toThrow(/^options.create: /)
  const ben = (await tab('ben', { create: (values) => ({ values, version: 1 }) as never })).open('new', blank)
  await pass(100)
  await expect(ben.save()).rejects.toThrow('the answer of create(): id has to be')
  expect(await ben.save()).toBe('conflict')
})

it('`changed` and `deleted` reach the open pages, and a deletion ends only her own draft', async () => {
  const { desk, tab, database, until } = await planOffice()
  const [ann, ben, cem] = [await desk('ann'), await desk('ben'), await desk('cem')]
  database.job({ name: 'Renamed' })
  ann.records.changed(1)
  await until(() => [ann, ben].every(({ form }) => form.values['name'] === 'Renamed'), 1_000)

  cem.type({ notes: 'Call her.' })
  cem.end('close')
  const list = await tab('cem')
  await until(() => ann.record.current.mayEdit && list.room.status === 'ready')
  ann.type({ phone: '222' })
  database.rows.clear()
  ann.records.deleted(1)
  await until(() => [ann, ben].every(({ record }) => record.current.status === 'deleted') && list.listed()['1'], 1_000)
  expect([ann.texts.size, ann.form.values['phone']]).toEqual([0, acme.phone])
  expect(list.listed()['1']).toMatchObject({ why: 'deleted', name: 'Renamed', changes: [['Notes', 'Call her.']] })
})

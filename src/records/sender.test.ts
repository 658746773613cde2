/** Drafts and saves, with a backend that others change, that fails, and whose answers get lost. */
import { once } from 'node:events'
import { expect, it } from 'vitest'
import { everyNth } from '../../test/thorough.js'
import { RecordError } from './errors.js'
import { acme, httpError, planOffice } from './test-office.js'
import type { Values } from './values.js'

async function alone(start?: Values) {
  const office = await planOffice(start)
  const ann = await office.desk('ann')
  /** The backend applies her next save, and the answer is lost. */
  const loseAnswer = (meanwhile = (): unknown => undefined): void => {
    office.database.after = () => {
      office.database.after = () => {}
      meanwhile()
      throw new TypeError('Failed to fetch')
    }
  }
  const sent = () => office.until(() => !/waiting|saving/.test(`${ann.record.current.draft}`), 70_000)
  return { ...office, ann, loseAnswer, sent }
}

it("keeps a job's changes, of other fields and of other sentences, also one between her load and her save", async () => {
  const { ann, database } = await alone()
  ann.type({ phone: '222', notes: 'One!\nTwo.\nThree.', credit: '100', fax: '' })
  database.job({ credit: 5, notes: 'One.\nTwo.\nThree!' })
  database.before = (call) => call === 'save' && database.writes.length === 1 && database.job({ name: 'Acme Ltd' })
  expect(await ann.save()).toBe('saved')
  const merged = { name: 'Acme Ltd', phone: '222', credit: 5, notes: 'One!\nTwo.\nThree!', fax: null }
  expect([database.values, ann.form.values]).toEqual([merged, merged])
})

it('asks only about overlaps, writes nothing before the last answer, and asks again after a reload', async () => {
  const { ann, database, desk, done } = await alone()
  ann.type({ name: 'Same', phone: '222', credit: 99, notes: 'Uno.\nTwo.\nThree.\nMine.' })
  database.job({ name: 'Same', phone: '333', credit: 99, notes: 'Eins.\nZwei!\nThree.', fax: '9' })
  expect(await ann.save()).toBe('conflict')
  ann.end('crash')
  const { record, form } = await desk('ann')
  expect(record.current.conflicts.map(({ field, mayKeepBoth }) => [field, mayKeepBoth])).toEqual([
    ['phone', false],
    ['credit', false],
    ['notes', true],
  ])
  await done(record.answer('phone', 'theirs'))
  form.type({ credit: 98 })
  await done(record.answer('credit', 'mine'))
  expect(database.writes.length).toBe(1)
  await done(record.answer('notes', 'theirs'))
  expect(database.values).toEqual({
    name: 'Same',
    phone: '333',
    credit: 98,
    notes: 'Eins.\nZwei!\nThree.\nMine.',
    fax: '9',
  })
  expect(record.current.draft).toBe(null)
})

it('merges a group by member, and never mixes two options or two lists', async () => {
  const start = { address: { street: 'A', town: 'B' }, owner: { id: 1, label: 'Al', team: 'x' }, rows: [{ n: 1 }] }
  const { ann, database, done } = await alone(start)
  ann.type({ address: { street: 'C', town: 'B' }, owner: { id: 2, label: 'Bo', team: 'x' }, rows: [] })
  database.job({
    address: { street: 'A', town: 'D' },
    owner: { ...start.owner, team: 'y' },
    rows: [{ n: 1 }, { n: 2 }],
  })
  await ann.save()
  expect(ann.record.current.conflicts.map(({ field }) => field)).toEqual(['owner', 'rows'])
  await expect(ann.record.answer('rows', 'both')).rejects.toThrow(TypeError)
  await done(ann.record.answer('owner', 'mine'))
  await done(ann.record.answer('rows', 'theirs'))
  expect(database.values).toEqual({
    address: { street: 'C', town: 'D' },
    owner: { id: 2, label: 'Bo', team: 'x' },
    rows: [{ n: 1 }, { n: 2 }],
  })
})

it.each(everyNth([httpError(422, 'No such phone'), httpError(409, 'No such phone'), new Error('No such phone')], 3, 1))(
  'rejects a refused save, keeps the draft and does not send it again: %o',
  async (refusal) => {
    const { ann, database, pass } = await alone()
    let calls = 0
    database.before = (_, __, values) => values?.['phone'] === 'x' && ++calls && Promise.reject(refusal)
    ann.type({ phone: 'x' })
    await expect(ann.save()).rejects.toBe(refusal)
    await pass(5_000)
    expect([calls, ann.record.current]).toMatchObject([1, { draft: 'refused', error: refusal, hasLock: true }])
    ann.type({ phone: '222' })
    expect(await ann.save()).toBe('saved')
  },
)

it('keeps the draft of a deleted record, also in the next page', async () => {
  const { ann, database, desk } = await alone()
  ann.type({ phone: '222' })
  database.rows.clear()
  await expect(ann.save()).rejects.toMatchObject({ name: 'RecordError', reason: 'deleted' })
  ann.end('close')
  const [next, ben] = [await desk('ann'), await desk('ben')]
  expect([next.record.current.status, next.form.values]).toEqual(['deleted', { ...acme, phone: '222' }])
  expect(ben.record.current).toMatchObject({ status: 'deleted', mayEdit: false })
})

it('sends a save from a tunnel once, by a page without the form, and not the typing after it', async () => {
  const { ann, database, setOffline, tab, pass, until } = await alone()
  setOffline('ann', true)
  ann.type({ phone: '222', since: new Date(5) })
  expect(await ann.save()).toBe('waiting')
  ann.type({ name: 'Half a na' })
  ann.end('crash')
  const [list, other] = [(await tab('ann')).records.observe(), await tab('ann')]
  await until(() => list.current.get(1)?.draft === 'waiting')
  setOffline('ann', false)
  await until(() => list.current.get(1)?.draft === 'unsaved')
  await pass(5_000)
  expect(database.writes.map(({ values }) => values)).toEqual([{ ...acme, phone: '222', since: new Date(5) }])
  expect(other.open().form.values).toEqual({ ...database.values, name: 'Half a na' })
})

it.each([
  ['hangs', () => new Promise(() => {})],
  ['answers 503', () => Promise.reject({ response: { status: 503 } })],
  ['is cut off behind a wrapper', () => Promise.reject(new Error('query', { cause: new TypeError('Load failed') }))],
])('sends the save later if the backend %s', async (_, fail) => {
  const { ann, database, until, sent } = await alone()
  ann.type({ phone: '222' })
  database.before = fail
  const saving = ann.record.save()
  await until(() => ann.record.current.draft === 'waiting', 31_000)
  expect(await saving).toBe('waiting')
  database.before = () => {}
  await sent()
  expect([database.values['phone'], ann.record.current.notice]).toEqual(['222', 'saved'])
})

it('applies a save whose answer is lost once, and asks nothing, after a backend has tidied it and a colleague has gone on', async () => {
  const { ann, database, loseAnswer, sent } = await alone({ ...acme, rows: [] })
  database.normalise = (values) => ({ ...values, name: 'acme ltd', rows: [{ id: 7, n: 1 }] })
  loseAnswer(() => database.job({ notes: `${database.values['notes']}\nHis.`, phone: '333' }))
  ann.type({ name: ' Acme Ltd', rows: [{ n: '1' }], notes: `${acme.notes}\nHers.` })
  expect(await ann.save()).toBe('waiting')
  await sent()
  expect(ann.record.current).toMatchObject({ draft: null, notice: 'saved' })
  expect([database.writes.map(({ by }) => by), ann.form.values]).toEqual([['ann', 'job'], database.values])
})

it.each(['2223', '111'])('saves what she has made of a field after its lost answer: %s', async (phone) => {
  const { ann, database, loseAnswer } = await alone()
  loseAnswer()
  ann.type({ phone: '222' })
  await ann.save()
  ann.type({ phone })
  expect([await ann.save(), database.values['phone']]).toEqual(['saved', phone])
})

it.each([
  [{ phone: '222' }, 'saved'],
  [{ credit: 99 }, 'conflict'],
])('writes %o once if the browser has repeated her request, which got a 409 from itself', async (changes, outcome) => {
  const { ann, database } = await alone()
  database.after = () => Promise.reject(httpError(409))
  ann.type(changes)
  expect([await ann.save(), database.writes.length]).toEqual([outcome, 1])
})

it('does not let a late request overwrite her next save', async () => {
  const { ann, database, sleep, until, pass } = await alone()
  database.before = (_, __, values) => values?.['phone'] === '222' && sleep(30_500)
  ann.type({ phone: '222' })
  void ann.record.save()
  await until(() => ann.record.current.draft === 'waiting', 31_000)
  ann.type({ phone: '111' })
  expect(await ann.save()).toBe('saved')
  await pass(2_000)
  expect(database.values['phone']).toBe('111')
})

it('asks if a colleague has either taken back a part of her lost save, or made the other part himself', async () => {
  const { ann, database, loseAnswer, sent } = await alone()
  loseAnswer(() => database.job({ phone: '111' }))
  ann.type({ phone: '222', name: 'Acme Ltd' })
  await ann.save()
  await sent()
  expect(ann.record.current.conflicts).toMatchObject([{ field: 'phone', theirs: '111', mine: '222' }])
})

it('keeps what she types during a save, and a second press saves nothing twice', async () => {
  const { ann, database, done } = await alone()
  database.after = () => ann.type({ phone: '2223' })
  ann.type({ phone: '222' })
  expect(await done(Promise.all([ann.record.save(), ann.record.save()]))).toEqual(['saved', 'saved'])
  expect([database.writes.length, ann.form.values['phone'], ann.record.current.draft]).toEqual([1, '2223', 'unsaved'])
  expect([await ann.save(), database.values['phone']]).toEqual(['saved', '2223'])
})

it('sends nothing after a discard that comes before the request', async () => {
  const { ann, database, done } = await alone()
  ann.type({ phone: '222' })
  const saving = ann.record.save()
  ann.record.discard()
  expect([await done(saving), database.writes]).toEqual(['discarded', []])
})

it('loads, edits and saves without a room', async () => {
  const { tab, until, database } = await planOffice()
  const { open, events } = await tab('ann', { late: new Promise(() => {}) })
  const { record, type, save } = open()
  const mayLeave = () => events.dispatchEvent(new Event('beforeunload', { cancelable: true }))
  await until(() => record.current.mayEdit, 100)
  type({ phone: '222' })
  expect([record.current.isStored, mayLeave()]).toEqual([false, false])
  expect([await save(), database.values['phone'], mayLeave()]).toEqual(['saved', '222', true])
})

it('keeps both her stored draft and what she types before the page knows her', async () => {
  const { ann, tab, until, done, database } = await alone()
  ann.type({ phone: '222', name: 'Stored' })
  ann.end('close')
  const late = new AbortController()
  const { record, form, save } = (await tab('ann', { late: once(late.signal, 'abort') })).open()
  await until(() => record.current.mayEdit)
  form.type({ name: 'Typed', credit: 5 })
  late.abort()
  await until(() => record.current.isStored)
  expect(record.current.conflicts).toMatchObject([{ field: 'name', theirs: 'Stored', mine: 'Typed', isOwn: true }])
  await done(record.answer('name', 'theirs'))
  expect(database.writes).toEqual([])
  await save()
  expect(database.values).toEqual({ ...acme, phone: '222', name: 'Stored', credit: 5 })
})

it('loads again when the page is shown and when the lock comes, and leaves her fields alone', async () => {
  const { ann, database, until } = await alone()
  database.job({ name: 'Shown' })
  ann.events.dispatchEvent(new Event('visibilitychange'))
  await until(() => ann.form.values['name'] === 'Shown')
  database.job({ name: 'Locked', phone: '333' })
  ann.type({ phone: '222' })
  await until(() => ann.form.values['name'] === 'Locked')
  expect([ann.form.values['phone'], await ann.save()]).toEqual(['222', 'conflict'])
})

it('tries a failed first load again, and shows a draft meanwhile', async () => {
  const { ann, database, desk, until } = await alone()
  ann.type({ phone: '222' })
  ann.end('close')
  database.before = () => Promise.reject(httpError(500))
  const [next, ben] = [await desk('ann'), await desk('ben')]
  expect([next.form.values, next.record.current.mayEdit]).toEqual([{ ...acme, phone: '222' }, true])
  expect(ben.record.current).toMatchObject({ status: 'failed', mayEdit: false, error: { status: 500 } })
  database.before = () => {}
  await until(() => ben.record.current.status === 'ready' && !ben.record.current.error)
})

it('merges for a backend without versions', async () => {
  const { desk, database } = await planOffice()
  const ann = await desk('ann', {
    load: () => ({ values: database.values, version: null }),
    save: (_, values) => ({ values: database.job(values).values, version: null }),
  })
  ann.type({ phone: '222' })
  database.job({ credit: 5 })
  await ann.save()
  expect(database.values).toEqual({ ...acme, phone: '222', credit: 5 })
})

it('names the field of a malformed answer, and of a value that no draft can hold', async () => {
  const { tab, until, database } = await planOffice()
  let answer: unknown
  const { open } = await tab('ann', {
    load: (id) => (id === 1 ? database.rows.get('1') : answer) as never,
    save: (_, values) => void database.job(values) as never,
  })
  const cycle: Record<string, unknown> = {}
  cycle['self'] = cycle
  for (const [given, field] of [
    [undefined, 'values'],
    [acme, 'values'],
    [{ values: [], version: 1 }, 'values'],
    [{ values: acme }, 'version'],
    [{ values: acme, version: Number.NaN }, 'version'],
    [{ values: { rows: [{ at: new URL('a:b') }] }, version: 1 }, 'values.rows.0.at'],
    [{ values: cycle, version: 1 }, 'values.self'],
  ] as const) {
    answer = given
    const { record } = open(2)
    await until(() => record.current.status === 'failed')
    expect(record.current.error).toBeInstanceOf(RecordError)
    expect(record.current.error).toMatchObject({
      reason: 'malformed',
      field,
      message: expect.stringContaining(`load(2): ${field} `),
    })
    record.close()
  }

  const { record, type, save, form } = open()
  await until(() => record.current.mayEdit)
  type({ fax: new Blob([]) })
  await expect(save()).rejects.toMatchObject({ field: 'values.fax' })
  record.discard()
  expect([form.values, record.current.error]).toEqual([acme, null])
  type({ phone: '222' })
  await expect(save()).rejects.toThrow('the answer of save(1): values has to be')
  expect(record.current.draft).toBe('refused')
  expect([await save(), database.writes.length]).toEqual(['saved', 1])
})

it('opens a draft as the first release of records stored it, and ignores a damaged one', async () => {
  const { tab, desk, until, database } = await planOffice({ phone: '222', name: 'Acme', since: null })
  const { texts } = await tab('ann', { late: new Promise(() => {}) })
  const since = '{"comity:date":5}'
  texts.set('ann/customer/2', '{"base":')
  texts.set(
    'ann/customer/1',
    `{"id":1,"base":{"phone":"111","name":"Acme","since":null},"values":{"phone":"222","name":"Ac","since":${since}},"prose":[],
    "due":{"phone":"222","since":${since}},"fault":{"state":"waiting","message":"Failed to fetch"},
    "sent":[{"version":0,"over":{"phone":"111"},"mine":{"phone":"222"},"values":{"phone":"222"}}]}`,
  )
  const { record, form, records } = await desk('ann')
  await until(() => record.current.draft === 'unsaved')
  expect([database.values, form.values['name']]).toEqual([{ phone: '222', name: 'Acme', since: new Date(5) }, 'Ac'])
  expect([...records.observe().current.keys()]).toEqual(['1'])
})

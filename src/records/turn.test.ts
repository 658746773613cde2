/** The lock of a record, and who sees what. */
import { expect, it } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { acme, planOffice, type TabOptions } from './test-office.js'

/** Ann has typed and has the lock, which Ben sees. */
async function annEdits(options?: TabOptions) {
  const office = await planOffice()
  const [ann, ben] = [await office.desk('ann', options), await office.desk('ben', options)]
  await office.until(() => ben.record.current.viewers[0]?.name === 'ANN')
  ann.type({ phone: '222' })
  await office.until(() => ann.record.current.hasLock && ben.record.current.editor)
  return { ...office, ann, ben }
}

it('gives the lock at the first change, and a save passes the record on', async () => {
  const { ann, ben, until, database } = await annEdits()
  expect(ben.record.current).toMatchObject({
    mayEdit: false,
    viewers: [],
    editor: { user: 'ann', name: 'ANN', isSelf: false },
  })
  expect(ben.form.values).toEqual(acme)
  expect(await ann.save()).toBe('saved')
  expect(ann.record.current).toMatchObject({ draft: null, hasLock: false, notice: 'saved' })
  await until(() => ben.record.current.mayEdit && ben.form.values['phone'] === '222')
  expect([database.writes.length, ann.form.sets, ann.texts.size]).toEqual([1, 1, 0])
})

it.each(everyNth(['discard', 'close', 'undo', 'closed tab', 'crash'] as const, 4))(
  'releases the lock after: %s',
  async (how) => {
    const { ann, ben, until } = await annEdits()
    if (how === 'discard' || how === 'close') ann.record[how]()
    else if (how === 'undo') ann.type({ phone: '111' })
    else ann.end(how === 'crash' ? 'crash' : 'close')
    const seconds = Math.round((await until(() => ben.record.current.mayEdit)) / 1_000)
    if (how !== 'crash') expect(seconds).toBe(how === 'closed tab' ? 10 : 0)
    const isKept = how !== 'discard' && how !== 'undo'
    expect([ann.texts.size, ann.form.values['phone']]).toEqual(isKept ? [1, '222'] : [0, '111'])
  },
)

it('lets one of two people who begin at once edit, and keeps the letter of the other', async () => {
  const { desk, until, pass } = await planOffice()
  const both = [await desk('ann'), await desk('ben')]
  for (const one of both) one.type({ name: `Acme ${one.room.user}` })
  await until(() => both.some(({ record }) => record.current.editor))
  const [first, second] = both[0]?.record.current.editor ? both.reverse() : both
  await until(() => first?.record.current.hasLock)
  expect([first?.record.current.asker, second?.record.current.draft]).toEqual([null, 'unsaved'])
  first?.record.discard()
  await pass(3_000)
  expect(second?.record.current).toMatchObject({ mayEdit: true, hasLock: false })
})

it('hands over on request, and the former holder keeps her draft', async () => {
  const { ann, ben, until, database } = await annEdits()
  ben.record.ask()
  await until(() => ann.record.current.asker?.name === 'BEN')
  ann.record.handOver()
  await until(() => ben.record.current.hasLock && ann.record.current.editor)
  expect(ben.record.current.isAsking).toBe(false)
  ben.type({ name: 'Acme Ltd' })
  await ben.save()
  await until(() => ann.record.current.mayEdit && ann.form.values['name'] === 'Acme Ltd')
  await ann.save()
  expect(database.values).toEqual({ ...acme, name: 'Acme Ltd', phone: '222' })
})

it.each(everyNth(['decline', 'withdraw'] as const, 2))('leaves the lock with its holder after: %s', async (how) => {
  const { ann, ben, until, pass } = await annEdits()
  ben.record.ask()
  await until(() => ann.record.current.asker)
  ;(how === 'decline' ? ann : ben).record[how]()
  await pass(31_000)
  expect(ann.record.current).toMatchObject({ hasLock: true, asker: null })
  expect(ben.record.current).toMatchObject({ isAsking: false, notice: how === 'decline' ? 'declined' : null })
})

it('passes the lock after 30 s without an answer, to one asker at a time', async () => {
  const { ann, ben, desk, until, pass } = await annEdits({ takeOver: false })
  const cem = await desk('cem')
  ben.record.takeOver()
  ben.record.ask()
  await until(() => ann.record.current.asker)
  cem.record.ask()
  await pass(29_000)
  expect([ann.record.current.hasLock, ben.record.current.mayTakeOver]).toEqual([true, false])
  await until(() => ben.record.current.hasLock, 2_000)
  await pass(25_000)
  expect(ben.record.current).toMatchObject({ hasLock: true, asker: { user: 'cem' } })
})

it('takes over at once, and tells the former holder', async () => {
  const { ann, ben, until, pass } = await annEdits()
  ben.record.takeOver()
  await until(() => ben.record.current.hasLock && ann.record.current.editor)
  expect(ann.record.current).toMatchObject({ mayEdit: false, notice: 'takenOver', draft: 'unsaved' })
  ben.record.handOver()
  await pass(3_000)
  expect(ann.record.current).toMatchObject({ mayEdit: true, hasLock: false, notice: null })
  expect(ann.form.values['phone']).toBe('222')
})

it('shows her draft in her second tab, which can edit also without takeovers', async () => {
  const { ann, desk, until, database } = await annEdits({ takeOver: false })
  const second = await desk('ann', { takeOver: false })
  expect(second.record.current).toMatchObject({ mayEdit: false, mayTakeOver: true, editor: { isSelf: true } })
  ann.type({ name: 'Acme Ltd' })
  await until(() => second.form.values['name'] === 'Acme Ltd')
  second.record.takeOver()
  await until(() => second.record.current.hasLock)
  second.type({ credit: 5 })
  await second.save()
  await until(() => ann.record.current.mayEdit && !ann.record.current.draft && ann.form.values['credit'] === 5)
  expect(database.values).toEqual({ ...acme, name: 'Acme Ltd', phone: '222', credit: 5 })
})

it.runIf(isThorough)('takes the lock again after a reload, a tunnel and a sleep', async () => {
  const { ann, ben, desk, until, pass, setOffline } = await annEdits()
  ann.end('close')
  const next = await desk('ann')
  await until(() => next.record.current.hasLock)
  setOffline('ann', true)
  await until(() => ben.record.current.mayEdit && !next.record.current.isConnected)
  expect(next.record.current).toMatchObject({ mayEdit: true, hasLock: false, draft: 'unsaved' })
  setOffline('ann', false)
  await until(() => next.record.current.hasLock && ben.record.current.editor)
  next.page.freeze(40_000)
  await pass(39_000)
  expect(ben.record.current.editor).toBe(null)
  await until(() => ben.record.current.editor && next.record.current.hasLock)
})

it('lets a viewer who is cut off edit without the lock', async () => {
  const { ben, until, setOffline } = await annEdits()
  setOffline('ben', true)
  await until(() => ben.record.current.mayEdit)
  ben.type({ name: 'Acme Ltd' })
  expect(ben.record.current).toMatchObject({ isConnected: false, editor: null, draft: 'unsaved' })
  setOffline('ben', false)
  await until(() => ben.record.current.editor)
  expect(ben.form.values['name']).toBe('Acme Ltd')
})

it('lists editors, viewers and drafts without a call of the backend', async () => {
  const { ann, ben, tab, until, database } = await annEdits()
  const { loads } = database
  const [list, own] = [(await tab('cem')).records.observe(), ann.records.observe()]
  await until(() => list.current.get(1)?.editor?.name && list.current.get('1')?.viewers[0]?.name)
  expect([...list.current]).toEqual([
    ['1', { editor: { user: 'ann', name: 'ANN' }, viewers: [{ user: 'ben', name: 'BEN' }], draft: null }],
  ])
  expect(database.loads - loads).toBeLessThanOrEqual(1)
  for (const one of [ann, ben]) one.record.close()
  await until(() => list.current.size === 0 && own.current.get(1)?.viewers.length === 0)
  expect(own.current.get(1)).toEqual({ editor: null, viewers: [], draft: 'unsaved' })
})

it('passes no value through the room by default', async () => {
  const { ann, ben, until, done, pass } = await annEdits()
  const heard: unknown[] = []
  for (const name of ['comity:record/customer/', 'comity:record/customer/1'])
    ben.room.channel(name).listen((value) => heard.push(value))
  await pass(500)
  ann.type({ phone: 'a secret' })
  await ann.save()
  await until(() => ben.form.values['phone'] === 'a secret')
  expect(heard).toEqual([{ key: '1', version: 2 }])
  expect(new TextDecoder().decode(await done(ben.room.export()))).not.toContain('a secret')
})

it('shows the typing of the holder with `live`, also to a latecomer, and stores it nowhere else', async () => {
  const { ann, ben, desk, until, done } = await annEdits({ live: true })
  ann.type({ phone: 'a secret' })
  const cem = await desk('cem', { live: true })
  await until(() => [ben, cem].every(({ form }) => form.values['phone'] === 'a secret'))
  expect([ben.record.current.draft, ben.texts.size]).toEqual([null, 0])
  expect(new TextDecoder().decode(await done(ben.room.export()))).not.toContain('a secret')
  ben.record.takeOver()
  await until(() => ben.record.current.hasLock && cem.record.current.editor?.user === 'ben')
  expect([ben.form.values, cem.form.values]).toEqual([acme, acme])
})

it('shares no secret with `live`', async () => {
  const { desk, until } = await planOffice({ name: 'Acme', cvc: '737' })
  const [ann, ben] = [await desk('ann', { live: true }), await desk('ben', { live: true })]
  ann.type({ cvc: '123', name: 'Acme Ltd' })
  await until(() => ben.form.values['name'] === 'Acme Ltd')
  expect(ben.form.values['cvc']).toBe('737')
})

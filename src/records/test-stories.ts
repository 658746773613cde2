/** The stories that hold in each kind of form. */
import { expect, it } from 'vitest'
import { z } from 'zod'
import { eventually } from '../react/test-render.js'
import type { Layout, Mount, Values } from './test-apps.js'
import { planDesk, refusal } from './test-desk.js'

const al = { id: 1, name: 'Al', phone: '11', since: 2001 }
const bo = { id: 2, name: 'Bo', phone: '22', since: 2002 }
const cy = { id: 3, name: 'Cy', phone: '33', since: 2003 }
export const acme = { id: 1, name: 'Acme', phone: '111', contacts: [al, bo, cy] }
export const customer: Layout = { controls: { name: {}, phone: {} }, row: ['name', 'phone'] }
const stored = () => Object.values(localStorage).join()

/** `hasNames`: the controls have the attribute `name`, by which a value gets the spelling that its control shows. */
export function itKeepsHerWork(mount: Mount, hasNames = true): void {
  const sit = (start: Values = acme, layout = customer) => planDesk(mount, start, layout)
  const sitAt = (start: Values, controls: Layout['controls'], more?: Partial<Layout>) =>
    sit({ name: 'Acme', ...start }, { controls: { name: {}, ...controls }, ...more })

  it("keeps her draft when the app's query fills the form: at a refetch, back from the list, and after a reload", async () => {
    const ann = await sit()
    await ann.set('name', 'Acme Ltd')
    await ann.set('contacts.1.phone', '2')
    ann.backend.job({ phone: '999' })
    await ann.refetch()
    await ann.shows('name', 'Acme Ltd')
    await ann.shows('phone', '999')
    await ann.type('00')
    await ann.open({}, acme)
    await ann.shows('name', 'Acme Ltd')
    await ann.reload()
    await ann.refetch()
    await ann.shows('contacts.1.phone', '200')
    expect(await ann.save()).toBe('saved')
    expect(ann.backend.values).toEqual({
      ...acme,
      name: 'Acme Ltd',
      phone: '999',
      contacts: [al, { ...bo, phone: '200' }, cy],
    })
  })

  it("makes no draft of the app's older or newer data", async () => {
    const ann = await sit()
    await ann.refetch({ ...acme, phone: '000' })
    await ann.shows('phone', '111')
    await ann.focus('name')
    ann.backend.job({ phone: '999' })
    await ann.refetch()
    await ann.shows('phone', '999')
    await ann.type('!')
    await ann.save()
    await ann.focus('name')
    await ann.refetch(acme)
    await ann.shows('name', 'Acme!')
    await ann.becomes({ draft: null })
    expect(ann.backend.values).toEqual({ ...acme, name: 'Acme!', phone: '999' })
  })

  it("keeps her only change when the app's query has a colleague's value for it, and asks", async () => {
    const ann = await sit()
    await ann.set('phone', '222')
    ann.backend.job({ phone: '333' })
    await ann.refetch()
    await ann.shows('phone', '222')
    expect(await ann.save()).toBe('conflict')
  })

  it('keeps her text and the waiting save through a reset of the form by a script', async () => {
    const ann = await sit()
    await ann.set('name', 'Acme Ltd')
    ann.backend.isOffline = true
    expect(await ann.save()).toBe('waiting')
    document.querySelector('form')?.reset()
    await ann.focus('name')
    await ann.focus('phone')
    expect([ann.control('name').value, ann.app.record.draft]).toEqual(['Acme Ltd', 'waiting'])
    ann.backend.isOffline = false
    await ann.comeBack()
    await ann.becomes({ draft: null })
    expect(ann.backend.values).toEqual({ ...acme, name: 'Acme Ltd' })
  })

  it.each([
    ['another field', { phone: '999' }],
    ['another row', { contacts: [{ ...al, phone: '99' }, bo, cy] }],
    ['the rows above hers', { contacts: [bo, cy] }],
  ])('keeps her focus in a row when her save arrives with a change of %s', async (_, changes) => {
    const ann = await sit()
    await ann.set('contacts.1.name', 'Buyer')
    ann.backend.job(changes)
    const release = ann.backend.holdAnswer()
    const saved = await ann.submit()
    await ann.becomes({ draft: 'saving' })
    await ann.type(' and head o')
    const control = document.activeElement
    release()
    await saved()
    if (!('contacts' in changes) || changes.contacts.length === 3) expect(document.activeElement).toBe(control)
    await ann.type('f sales')
    await ann.save()
    const { contacts, ...rest } = { ...acme, ...changes }
    const hers = contacts.map((row) => (row === bo ? { ...bo, name: 'Buyer and head of sales' } : row))
    expect(ann.backend.values).toEqual({ ...rest, contacts: hers })
  })

  it('keeps the members of a row that have no control, also after she has removed another row', async () => {
    const ann = await sit()
    await ann.set('contacts.2.name', 'Cyd')
    await ann.press('Remove', 0)
    expect(await ann.save()).toBe('saved')
    expect(ann.backend.values).toEqual({ ...acme, contacts: [bo, { ...cy, name: 'Cyd' }] })
  })

  it('keeps a disabled member, and one without a control', async () => {
    const bank = { iban: 'DE02', holder: 'Al', bic: 'X' }
    const ann = await sitAt({ bank }, { 'bank.iban': { disabled: true }, 'bank.holder': {} })
    await ann.set('bank.holder', 'Bo')
    await ann.save()
    expect(ann.backend.values['bank']).toEqual({ ...bank, holder: 'Bo' })
  })

  it("sends the app's argument to the backend, and never into the form", async () => {
    const schema = { rate: z.coerce.number().transform((rate) => rate / 100) }
    const submit = (values: Values) => ({ ...values, status: 'sent' })
    const ann = await sitAt({ rate: 5, status: 'open' }, { rate: {}, status: {} }, { schema, submit })
    await ann.set('name', 'x')
    ann.backend.before = ({ name }) => name === 'x' && Promise.reject(refusal(422))
    expect(await ann.save()).toBe('status 422')
    expect(ann.control('status').value).toBe('open')
    await ann.set('name', 'Acme Ltd')
    await ann.save()
    expect(ann.backend.values).toEqual({ name: 'Acme Ltd', rate: 5, status: 'sent' })
  })

  it('neither changes nor asks about a price that she has not touched', async () => {
    const ann = await sitAt({ price: '1.00' }, { price: {} }, { schema: { price: z.coerce.number() } })
    await ann.set('name', 'Acme Ltd')
    ann.backend.job({ price: '2.00' })
    expect(await ann.save()).toBe('saved')
    expect(ann.backend.values).toEqual({ name: 'Acme Ltd', price: '2.00' })
  })

  it('stores no secret that she types or the record has, and erases none', async () => {
    const start = { pin: 'old-pin', note: 'old-note', card: { holder: 'Al', cardNumber: '4111', cvc: '737' } }
    const controls = {
      ...{ pin: { type: 'password' }, note: { 'data-comity-ignore': '' } },
      ...{ 'card.holder': {}, 'card.cardNumber': {} },
    }
    const ann = await sitAt(start, controls)
    await ann.set('card.holder', 'Bo')
    expect(stored()).not.toMatch(/old-|4111|737/)
    await ann.set('pin', 'new-pin')
    await ann.set('note', 'new-note')
    await ann.set('card.cardNumber', '5500')
    expect(stored()).toContain('Bo')
    expect(stored()).not.toMatch(/old-|new-|4111|5500|737/)
    await ann.reload()
    await ann.shows('card.cardNumber', '4111')
    expect(await ann.save()).toBe('saved')
    expect(ann.backend.values).toEqual({ ...start, name: 'Acme', card: { ...start.card, holder: 'Bo' } })
  })

  it('shows no secret in a question', async () => {
    const ann = await sitAt({ cvc: '737' }, { cvc: {} })
    await ann.set('cvc', '123')
    ann.backend.job({ cvc: '456' })
    expect(await ann.save()).toBe('conflict')
    await ann.becomes({ conflicts: [{ field: 'cvc', theirs: '••••', mine: '••••' }] })
    expect(stored()).not.toMatch(/737|123|456/)
    await ann.press('Keep mine')
    await ann.becomes({ draft: null })
    expect(ann.backend.values['cvc']).toBe('123')
  })

  it('lets only her own page send a save that has a secret, and says so', async () => {
    const ann = await sitAt({ cvc: '737' }, { cvc: {} })
    for (const isReloaded of [false, true]) {
      await ann.set('name', `Acme ${isReloaded}`)
      await ann.set('cvc', isReloaded ? '456' : '123')
      ann.backend.isOffline = true
      const outcome = await ann.submit()
      await ann.becomes({ draft: 'waiting', isStored: false })
      expect(stored()).not.toMatch(/737|123|456/)
      if (isReloaded) await ann.reload()
      ann.backend.isOffline = false
      await ann.comeBack()
      await ann.becomes({ draft: isReloaded ? 'unsaved' : null, status: 'ready' })
      expect(ann.backend.values).toEqual({ name: 'Acme false', cvc: '123' })
      expect(await outcome()).toMatch(isReloaded ? /abort/ : /^saved$/)
    }
  })

  it('is blank while another account has the browser, and has her draft again afterwards', async () => {
    const ann = await sit()
    await ann.set('name', 'Acme Ltd')
    await ann.set('contacts.1.phone', '200')
    await ann.setLogin('other')
    const shown = () => [...document.querySelectorAll('input')].map(({ value }) => value)
    await eventually(() => expect(shown().join()).not.toMatch(/Acme Ltd|200/))
    await ann.refetch()
    await ann.setLogin('present')
    await ann.shows('name', 'Acme Ltd')
    await ann.shows('contacts.1.phone', '200')
    expect(await ann.save()).toBe('saved')
    expect(ann.backend.values).toEqual({ ...acme, name: 'Acme Ltd', contacts: [al, { ...bo, phone: '200' }, cy] })
  })

  it("makes a new record of the app's first values, her typing and her row, and then changes that record", async () => {
    const ann = await sit({ name: '', phone: '', contacts: [] }, { ...customer, isNew: true })
    await ann.refetch({ name: '', phone: '020', contacts: [] })
    await ann.shows('phone', '020')
    await ann.set('name', 'Birch')
    await ann.press('Add')
    await ann.set('contacts.0.name', 'Al')
    expect(await ann.save()).toBe('saved')
    await ann.becomes({ id: 1, draft: null })
    await ann.set('contacts.0.phone', '11')
    expect(await ann.save()).toBe('saved')
    expect(ann.backend.writes).toMatchObject([
      { name: 'Birch', phone: '020', contacts: [{ name: 'Al' }] },
      { name: 'Birch', phone: '020', contacts: [{ id: 101, name: 'Al', phone: '11' }] },
    ])
  })

  it('keeps her number with its contact when a colleague deletes the row above', async () => {
    const ann = await sit()
    await ann.set('contacts.1.phone', '200')
    ann.backend.job({ contacts: [bo, cy] })
    await ann.comeBack()
    await ann.type('0')
    expect(await ann.save()).toBe('saved')
    expect(ann.backend.values['contacts']).toEqual([{ ...bo, phone: '2000' }, cy])
  })

  it.each(['arrives', 'is lost'])('makes a new row once if she types on in it and the answer %s', async (how) => {
    const ann = await sit()
    await ann.press('Add')
    await ann.set('contacts.3.name', 'Di')
    const release = ann.backend.holdAnswer()
    if (how === 'is lost') ann.backend.loseAnswer()
    const saved = await ann.submit()
    await ann.type('an')
    release()
    await saved()
    await ann.type('a')
    expect(await ann.save()).toBe('saved')
    expect(ann.backend.values['contacts']).toEqual([al, bo, cy, { id: 101, name: 'Diana', phone: '' }])
  })

  it("keeps both people's changes of different rows, and the row that each has added", async () => {
    const ann = await sit()
    const ed = { id: 9, name: 'Ed', phone: '99' }
    await ann.set('contacts.0.phone', '100')
    await ann.press('Add')
    await ann.set('contacts.3.name', 'Di')
    ann.backend.job({ contacts: [al, { ...bo, name: 'Bob' }, cy, ed] })
    expect(await ann.save()).toBe('saved')
    const di = { id: 101, name: 'Di', phone: '' }
    expect(ann.backend.values['contacts']).toEqual([{ ...al, phone: '100' }, { ...bo, name: 'Bob' }, cy, ed, di])
  })

  it.each([
    ['Keep mine', '100'],
    ['Keep theirs', '199'],
  ])('asks only about the row that both have changed, and "%s" keeps all else', async (answer, phone) => {
    const ann = await sit()
    await ann.set('contacts.0.phone', '100')
    await ann.set('contacts.2.name', 'Cyd')
    ann.backend.job({ contacts: [{ ...al, phone: '199' }, cy] })
    expect(await ann.save()).toBe('conflict')
    await ann.becomes({ conflicts: [{ theirs: [{ phone: '199' }], mine: [{ phone: '100' }] }] })
    await ann.press(answer)
    await ann.becomes({ draft: null })
    expect(ann.backend.values['contacts']).toEqual([
      { ...al, phone },
      { ...cy, name: 'Cyd' },
    ])
  })

  it.runIf(hasNames).each([
    ['0', '1'],
    ['f', 't'],
    ['N', 'Y'],
  ])('shows "%s" as an empty checkbox, and saves her tick as "%s"', async (no, yes) => {
    const ann = await sitAt(
      { a: no, b: yes, c: no },
      { a: { type: 'checkbox' }, b: { type: 'checkbox' }, c: { type: 'checkbox' } },
    )
    const ticks = () => ['a', 'b', 'c'].map((name) => ann.control(name).checked)
    await eventually(() => expect(ticks()).toEqual([false, true, false]))
    for (const name of ['a', 'b']) await ann.click(ann.control(name))
    await ann.save()
    expect(ann.backend.values).toEqual({ name: 'Acme', a: yes, b: no, c: no })
    expect(ticks()).toEqual([true, false, false])
  })

  it.each([
    ['number', '01067', '01067'],
    ['number', '1234567890123456789', '1234567890123456789'],
    ['number', '2.50', 2.5],
    ['text', '01067', '01067'],
    ['text', '5-', '5-'],
    ['text', '99', 99],
  ])('saves all digits of a number in a %s control: %s', async (type, text, count) => {
    const ann = await sitAt(
      { count: 7 },
      { count: { type } },
      { schema: text === '5-' ? {} : { count: z.coerce.number() } },
    )
    await ann.set('count', text)
    await ann.save()
    expect(ann.backend.values['count']).toBe(count)
  })

  it('saves no null for a number that the browser cannot parse, and marks its control', async () => {
    const ann = await sitAt({ count: 7 }, { count: { type: 'number', 'aria-label': 'Count' } })
    await ann.set('count', '5')
    await ann.enter('', { isBad: true })
    expect(await ann.save()).toMatch(/^(Count is not a number\.|refused)$/)
    expect(ann.app.record.error?.message).toBe('Count is not a number.')
    expect([ann.backend.writes, ann.control('count').ariaInvalid]).toEqual([[], 'true'])
    await ann.enter('')
    await ann.becomes({ error: null })
    expect(await ann.save()).toBe('saved')
    expect([ann.backend.values['count'], ann.control('count').ariaInvalid]).toEqual([null, null])
  })

  it.runIf(hasNames)(
    'shows a date that has a time or a zone, keeps it through a Tab, and keeps its spelling',
    async () => {
      const start = { day: '2027-03-01T09:30:00+01:00', at: '2027-03-01 09:30:15+02:00', odd: 'unknown' }
      const ann = await sitAt(start, { day: { type: 'date' }, at: { type: 'datetime-local' }, odd: { type: 'date' } })
      const local = (time: string) =>
        new Date(Date.parse(time) - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 16)
      await ann.shows('day', '2027-03-01')
      await ann.shows('at', local('2027-03-01T07:30Z'))
      await eventually(() => expect(ann.control('odd').title).toBe('unknown'))
      for (const name of ['day', 'at', 'odd']) await ann.focus(name)
      await ann.set('name', 'Acme Ltd')
      await ann.save()
      expect(ann.backend.values).toEqual({ ...start, name: 'Acme Ltd' })
      await ann.set('day', '2027-03-05')
      await ann.set('at', local('2027-03-02T08:00Z'))
      await ann.save()
      expect(ann.backend.values).toMatchObject({ day: '2027-03-05T09:30:00+01:00', at: '2027-03-02 10:00:00+02:00' })
    },
  )

  it("merges two people's lines of a text with CRLF, and keeps those line ends", async () => {
    const ann = await sitAt({ notes: 'One\r\nTwo\r\nThree' }, { notes: { type: 'textarea' } })
    await ann.set('notes', 'Uno\nTwo\nThree')
    ann.backend.job({ notes: 'One\r\nTwo\r\nDrei' })
    expect(await ann.save()).toBe('saved')
    expect(ann.backend.values['notes']).toBe('Uno\r\nTwo\r\nDrei')
  })

  it.each([
    ['2027-03-08', 'conflict'],
    ['2027-03-20', 'saved'],
  ])("merges her start of 10 March with a colleague's end of %s: %s", async (end, outcome) => {
    const ann = await sitAt(
      { start: '2027-03-05', end: '2027-03-12' },
      { start: { type: 'date' }, end: { type: 'date' } },
    )
    await ann.set('start', '2027-03-10')
    ann.backend.job({ end })
    await ann.comeBack()
    await ann.set('name', 'Acme Ltd')
    expect(await ann.save()).toBe(outcome)
    if (outcome === 'conflict') await ann.press('Keep theirs')
    await ann.becomes({ draft: null })
    expect(ann.backend.values).toEqual({
      name: 'Acme Ltd',
      start: outcome === 'saved' ? '2027-03-10' : '2027-03-05',
      end,
    })
  })

  it.each(['before', 'after'])('keeps the space that a backend trims, if she types on %s its answer', async (when) => {
    const ann = await sit()
    ann.backend.tidy = (values) => ({ ...values, name: `${values['name']}`.trim() })
    await ann.set('name', 'Acme and ')
    const release = ann.backend.holdAnswer()
    const saved = await ann.submit()
    if (when === 'before') await ann.type('S')
    release()
    await saved()
    await ann.type(when === 'before' ? 'ons' : 'Sons')
    expect([await ann.save(), ann.backend.values['name']]).toEqual(['saved', 'Acme and Sons'])
  })

  it.each(['has lost', 'still has'])(
    'saves the rest after a column was dropped, in a form that %s its control',
    async (how) => {
      const ann = await sitAt({ fax: '1' }, { fax: {} })
      await ann.set('fax', '2')
      await ann.set('name', 'Acme Ltd')
      Object.assign(ann.backend, { values: { name: 'Acme' }, version: 2 })
      ann.backend.before = (values) => 'fax' in values && Promise.reject(refusal(422))
      await ann.reload(how === 'has lost' ? { controls: { name: {} } } : {})
      expect([await ann.save(), ann.backend.values]).toEqual(['saved', { name: 'Acme Ltd' }])
      await ann.becomes({ draft: null })
    },
  )

  it.each([
    ['another sale writes 99 too', { stock: 100 }, '99', { stock: 99 }],
    ['a job writes "Not paid yet"', { note: '' }, 'paid', { note: 'Not paid yet' }],
  ])('asks if the backend answers 503, and %s', async (_, start, text, changes) => {
    const [field = ''] = Object.keys(start)
    const ann = await sitAt(start, { stock: { type: 'number' }, note: { type: 'textarea' } })
    await ann.set(field, text)
    ann.backend.before = () => Promise.reject(refusal(503))
    expect(await ann.save()).toBe('waiting')
    ann.backend.before = () => {}
    ann.backend.job(changes)
    await ann.comeBack()
    await ann.becomes({ draft: 'conflict', notice: null, conflicts: [{ field, reason: 'unanswered' }] })
  })

  it('asks if her answer is lost and a colleague has taken her change back', async () => {
    const ann = await sitAt({ status: 'open' }, { status: {} })
    await ann.set('status', 'approved')
    ann.backend.loseAnswer(() => ann.backend.job({ status: 'open' }))
    await ann.save()
    await ann.comeBack()
    await ann.becomes({ conflicts: [{ field: 'status', theirs: 'open', mine: 'approved' }] })
    await ann.press('Keep theirs')
    await ann.becomes({ draft: null })
    expect([ann.backend.writes.length, ann.control('status').value]).toEqual([1, 'open'])
  })

  it('asks nothing if her answer is lost and the backend has tidied her decimals and her line ends', async () => {
    const ann = await sitAt({ price: '1.00', notes: '' }, { price: {}, notes: { type: 'textarea' } })
    await ann.set('price', '2.5')
    await ann.set('notes', 'One\nTwo')
    ann.backend.tidy = (values) => ({ ...values, price: '2.50', notes: 'One\r\nTwo' })
    ann.backend.loseAnswer()
    await ann.save()
    await ann.comeBack()
    await ann.becomes({ draft: null, notice: 'saved' })
    expect(ann.backend.writes.length).toBe(1)
  })
}

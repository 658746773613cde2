// @vitest-environment jsdom
/** What needs virtual time or no real browser. `test/browser/forms.spec.ts` has the controls and the frameworks. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { peerOf } from '../client/entry-peer.js'
import { LimitExceededError, type Room } from '../index.js'
import { planWitnessedTrip } from '../mailbox/test-trip.js'
import { labelOf } from '../shared/key-labels.js'
import { type BindOptions, bind } from './index.js'
import { planForms } from './test-people.js'

/** Binds a new form with this content to the prefix `f/`. */
async function show(room: Room, html = '<input name="note" value="None">', options?: BindOptions) {
  const form = document.body.appendChild(document.createElement('form'))
  form.innerHTML = html
  const end = bind(form, room, 'f/', options)
  onTestFinished(() => {
    end()
    form.remove()
  })
  // Controls are drawn in a microtask.
  await null
  const control = (name: string) => form.querySelector(`[name="${name}"]`) as HTMLInputElement
  return { form, end, control, note: control('note') }
}

/** Adds the text as a person does. */
function type(input: HTMLInputElement, text: string): void {
  input.focus()
  if (input.readOnly) throw new Error('the field is read-only')
  input.value += text
  input.dispatchEvent(new InputEvent('input', { bubbles: true, inputType: 'insertText' }))
}

async function meet() {
  const trip = await planWitnessedTrip()
  const [ann, ben] = [await trip.enter('ann'), await trip.enter('ben')]
  await trip.until(() => ann.room.members.current.every(({ role }) => role === 'voter'))
  const holder = (key = 'f/note') => ben.room.locks.observe(key).current.user
  return { ...trip, ann, ben, holder }
}

it("blocks a field until the room's newest text has loaded, and after the room has ended", async () => {
  const { visit, open, until, done } = await planWitnessedTrip()
  await visit('ann', ({ set }) => set('f/note', 'Last week'))
  await visit('ben', ({ set }) => set('f/note', 'Today'))
  const { room } = await open('ann')
  const { note } = await show(room)
  expect(note.readOnly).toBe(true)
  await until(() => !note.readOnly)
  expect(note.value).toBe('Today')
  await done(room.leave())
  await until(() => note.readOnly)
})

it('opens offline, and saves the typing later', async () => {
  const { visit, open, until, network } = await planWitnessedTrip()
  await visit('ann', ({ set }) => set('f/note', 'Saved'))
  network.goOffline('ann')
  const ann = await open('ann')
  const { note, control } = await show(ann.room, '<input name="note"><input name="new">')
  await until(() => !note.readOnly && !control('new').readOnly)
  type(note, ' offline')
  await network.advance(20_000)
  network.goOnline('ann')
  await ann.saved()
  expect(await visit('ben', ({ store }) => store())).toEqual({ 'f/note': 'Saved offline' })
})

it("lets a page type under its own lock with the owner 'comity:edit', which outlasts the edit", async () => {
  const { ann, ben, holder, until, done, network } = await meet()
  const [{ note }, his] = [await show(ann.room), (await show(ben.room)).note]
  await done(ann.room.locks.acquire('f/note', { owner: 'comity:edit' }))
  await until(() => !note.readOnly)
  type(note, '!')
  await network.advance(6_000)
  expect([holder(), his.value, his.readOnly]).toEqual(['ann', 'None!', true])
})

it.each(everyNth([undefined, 1_000], 2))('releases a field after a pause, with idle: %s', async (idle) => {
  const { ann, ben, holder, until, network } = await meet()
  const [{ note }, his] = [await show(ann.room, undefined, { idle }), (await show(ben.room)).note]
  await until(() => !note.readOnly)
  type(note, '!')
  await network.advance((idle ?? 5_000) - 100)
  expect([holder(), his.value, his.readOnly]).toEqual(['ann', 'None!', true])
  expect(document.getElementById(`${his.getAttribute('aria-describedby')}`)?.textContent).toBe('Anonymous is editing')
  await network.advance(500)
  expect([holder(), his.getAttributeNames()]).toEqual([null, ['name', 'value']])
})

it("keeps the app's own attributes, also those that it sets under a lock", async () => {
  const { ann, ben, until } = await meet()
  const { note } = await show(ann.room)
  const editing = (name: string) => `<b>${name}</b> schreibt`
  const { note: his } = await show(ben.room, '<input name="note" aria-describedby="hint">', { editing })
  await until(() => !note.readOnly)
  type(note, '!')
  await until(() => his.dataset['editor'])
  expect(his.getAttribute('aria-describedby')).toMatch(/^comity-editor-\d+ hint$/)
  expect(document.body.textContent).toBe('<b>Anonymous</b> schreibt')
  his.readOnly = true
  await until(() => !his.dataset['editor'])
  expect([his.readOnly, his.getAttribute('aria-describedby')]).toEqual([true, 'hint'])
})

it('lists the whole sentence of the page that has lost a collision', async () => {
  const { ann, ben, until, network } = await meet()
  const { note } = await show(ann.room)
  await until(() => !note.readOnly)
  void ben.room.store.set('f/note', 'Of Ben')
  for (const letter of ' of that') {
    type(note, letter)
    await network.advance(200)
  }
  await until(() => note.value === 'Of Ben')
  expect(ann.room.unmerged.current.map(({ value }) => value)).toEqual(['None of that'])
})

it('keeps a text that is too long while a colleague writes, and lists it once it is shortened', async () => {
  const { ann, ben, until, network } = await meet()
  const { note } = await show(ann.room)
  await until(() => !note.readOnly)
  type(note, 'x'.repeat(70_000))
  await ben.set('f/note', 'Of Ben')
  await network.advance(1_000)
  expect([note.value.length, note.validity.valid]).toEqual([70_004, false])
  note.value = ''
  type(note, 'Shorter')
  await until(() => ann.room.unmerged.current.length > 0 && note.value === 'Of Ben')
  expect(ann.room.unmerged.current.map(({ value }) => value)).toEqual(['Shorter'])
  expect([await ben.store(), note.validity.valid]).toEqual([{ 'f/note': 'Of Ben' }, true])
})

it.runIf(isThorough)(
  'keeps a text that a full room refuses, and saves it when she leaves the field later',
  async () => {
    const { ann, ben, until, network, done } = await meet()
    const { note } = await show(ann.room)
    const filler = new Uint8Array(65_000)
    for (let at = 0; at < 258; at += 3)
      await done(Promise.all([0, 1, 2].map((more) => ann.room.store.set(`${at + more}`, filler))))
    const text = 'x'.repeat(10_000)
    type(note, text)
    await until(() => !note.validity.valid)
    type(note, '!')
    await network.advance(6_000)
    expect(note.validationMessage).toBe('Not saved: the room is full. The limit is 16,777,216 bytes.')
    await done(ann.room.store.delete('0'))
    note.dispatchEvent(new Event('change', { bubbles: true }))
    await until(() => ben.room.store.observe('f/note').current?.value === `None${text}!`)
    expect(note.validity.valid).toBe(true)
  },
)

it('shows the markup for a stored value of another type, and lets a person replace it', async () => {
  const { ann, ben, until } = await meet()
  for (const [key, value] of Object.entries({ note: new Uint8Array(1), box: 'yes', count: 7, card: 'text' }))
    await ben.set(`f/${key}`, value)
  const card = '<fieldset name="card"><input name="constructor"></fieldset>'
  const { note, control } = await show(
    ann.room,
    `<input name="note" value="None"><input name="box" type="checkbox"><input name="count">${card}`,
  )
  await until(() => control('count').value === '7' && !note.readOnly)
  expect([note.value, control('box').checked, control('constructor').value]).toEqual(['None', false, ''])
  type(control('constructor'), 'a')
  await ann.saved()
  expect((await ann.store())['f/card']).toEqual({ constructor: 'a' })
})

it('follows controls and options that come later or are renamed, and shares no password in a new control', async () => {
  const { ann, ben, until, network } = await meet()
  for (const key of ['note', 'other', 'pin', 'room']) await ben.set(`f/${key}`, key)
  const { form, control } = await show(ann.room, '<input name="pin" type="password"><select name="room"></select>')
  await network.advance(100)
  control('pin').outerHTML = '<input name="pin"><input name="note">'
  control('room').innerHTML = '<option>hall</option><option>room</option>'
  await until(() => control('note').value === 'note' && control('room').value === 'room')
  control('note').name = 'other'
  await until(() => control('other').value === 'other')
  type(control('pin'), '1234')
  await ann.saved()
  expect([new FormData(form).get('pin'), (await ann.store())['f/pin']]).toEqual(['1234', 'pin'])
})

it('gives a control to the nearest bound element, and shows the markup again under another key', async () => {
  const { ann, ben, until } = await meet()
  await ben.set('f/note', 'Outer')
  await ben.set('single', 'Inner')
  const { note } = await show(ann.room)
  await until(() => note.value === 'Outer')
  bind(note, ann.room, 'single')
  await until(() => note.value === 'Inner')
  const end = bind(note, ann.room, 'missing')
  await until(() => note.value === 'None')
  end()
  await until(() => note.value === 'Outer')
})

it('keeps its lock through a new call, and ends with its signal', async () => {
  const { ann, ben, holder, until, network } = await meet()
  const { form, note, end } = await show(ann.room)
  await until(() => !note.readOnly)
  type(note, '1')
  await until(() => holder() === 'ann')
  const ending = new AbortController()
  end()
  bind(form, ann.room, 'f/', { signal: ending.signal })
  await network.advance(1_000)
  expect(holder()).toBe('ann')
  ending.abort()
  expect(await until(() => holder() === null)).toBeLessThan(1_000)
  type(note, '2')
  await network.advance(1_000)
  expect([await ben.store(), labelOf(ann.room, 'f/note')]).toEqual([{ 'f/note': 'None1' }, undefined])
})

it('tells the bar the label or the legend of a key', async () => {
  const { room } = await (await planWitnessedTrip()).enter('ann')
  await show(
    room,
    `<label>Status <select name="a"><option>open</option></select></label><input name="b" aria-label="Site">
    <fieldset name="c"><legend>Roof</legend><label>Text <input name="text"></label></fieldset>
    <fieldset><legend>Grade</legend><label>Good <input name="d" type="radio" value="good"></label></fieldset><input name="e">
    <h2 id="cost">Cost</h2><input name="f" aria-labelledby="cost">`,
  )
  expect([...'abcdef'].map((name) => labelOf(room, `f/${name}`))).toEqual([
    'Status',
    'Site',
    'Roof',
    'Grade',
    undefined,
    'Cost',
  ])
})

it('names a wrong argument, and reports a name that is too long without harm to the other controls', async () => {
  const { enter, until } = await planWitnessedTrip()
  const { room } = await enter('ann')
  const form = document.createElement('form')
  const call =
    (...all: unknown[]) =>
    () =>
      Reflect.apply(bind, null, all)
  expect(call(null, room, 'k')).toThrow('element: expected an element, got null')
  expect(call(form, Promise.resolve(room), 'k')).toThrow(/^room: expected/)
  expect(call(form, room)).toThrow('key: expected a string, got undefined')
  expect(call(form, room, 'k', { idle: 0 })).toThrow(RangeError)
  expect(call(form, room, 'k', { editing: 'x' })).toThrow('options.editing: expected a function, got string')
  expect(call(form, room, 'k', { lock: true })).toThrow('options.lock: bind() has no such option')
  const reportError = vi.fn()
  vi.stubGlobal('reportError', reportError)
  onTestFinished(() => void vi.unstubAllGlobals())
  const { note } = await show(room, `<input name="${'x'.repeat(2_000)}"><input name="note">`)
  await room.store.set('f/note', 'Shared')
  await until(() => note.value === 'Shared')
  expect(reportError.mock.calls).toEqual([[expect.any(LimitExceededError)]])
})

it.each([
  { after: 500, saved: { 'f/note': 'Filled', 'f/empty': 'Filled' } },
  { after: 3_000, saved: { 'f/note': 'Stored', 'f/empty': 'Filled' } },
  { after: 8_000, saved: { 'f/note': 'Stored' } },
])('code fills two fields $after ms after her click, and the store has $saved', async ({ after, saved }) => {
  const { enter, until, network } = await planWitnessedTrip()
  const { room, set, store } = await enter('ann')
  const warn = vi.spyOn(peerOf(room), 'warn').mockImplementation(() => {})
  await set('f/note', 'Stored')
  const { form, note, control } = await show(room, '<input name="note"><input name="empty">')
  await until(() => note.value === 'Stored')
  form.click()
  await network.advance(after)
  for (const input of [note, control('empty')]) input.value = 'Filled'
  await network.advance(1_000)
  form.click()
  await network.advance(1_000)
  expect([await store(), note.value, control('empty').value]).toEqual([saved, saved['f/note'], 'Filled'])
  expect(warn.mock.calls).toEqual(after < 1_000 ? [] : [[expect.stringMatching(/"f\/note".*room\.store\.set/)]])
})

it('takes no value that the app loads after the click that has opened the form', async () => {
  const { enter, until, network } = await planWitnessedTrip()
  const { room, set, store } = await enter('ann')
  await set('f/note', 'Stored')
  const { form } = await show(room, '<input name="search">')
  form.click()
  const { note } = await show(room)
  await until(() => note.value === 'Stored')
  note.click()
  note.value = 'An old copy'
  await network.advance(1_000)
  expect([await store(), note.value]).toEqual([{ 'f/note': 'Stored' }, 'Stored'])
})

it('takes no new options for her choice, and forgets an option that said "Loading…"', async () => {
  const { enter, until, network, done } = await planWitnessedTrip()
  const { room, set, store } = await enter('ann')
  await set('f/city', 'Porto')
  const selects = ['city', 'port'].map((name) => `<select name="${name}"><option>Loading…</option></select>`)
  const { form, control } = await show(room, selects.join(''))
  await network.advance(1_000)
  form.click()
  for (const name of ['city', 'port']) control(name).innerHTML = '<option>Aveiro</option><option>Porto</option>'
  await network.advance(1_000)
  expect([await store(), control('city').value, control('port').value]).toEqual([
    { 'f/city': 'Porto' },
    'Porto',
    'Aveiro',
  ])
  await done(room.store.delete('f/city'))
  await until(() => control('city').value === 'Aveiro')
})

it("lets the app write a colleague's value in its own way, and stores nothing for that", async () => {
  const { enter, network } = await planWitnessedTrip()
  const { room, set, store } = await enter('ann')
  const { form, note } = await show(room)
  const format = vi.fn(() => queueMicrotask(() => Object.assign(note, { value: note.value.toUpperCase() })))
  note.addEventListener('input', format)
  form.click()
  await set('f/note', 'ab')
  await network.advance(6_000)
  expect([await store(), note.value, format.mock.calls.length]).toEqual([{ 'f/note': 'ab' }, 'AB', 2])
})

it('leaves the caret in a text with CRLF, and keeps those line ends', async () => {
  const { enter, until, network } = await planWitnessedTrip()
  const { room, set, store } = await enter('ann')
  await set('f/note', 'One\r\nTwo\r\n')
  const { note } = await show(room, '<textarea name="note"></textarea>')
  await until(() => note.value === 'One\nTwo\n')
  note.focus()
  note.setSelectionRange(5, 5)
  await set('f/note', 'One!\r\nTwo\r\n')
  await until(() => note.value === 'One!\nTwo\n')
  expect(note.selectionStart).toBe(6)
  type(note, 'Three\n')
  await network.advance(1_000)
  expect(await store()).toEqual({ 'f/note': 'One!\r\nTwo\r\nThree\r\n' })
})

it.each(['before', 'during'])('keeps the validity message that the app sets %s a refusal', async (when) => {
  const { enter, until } = await planWitnessedTrip()
  const { note } = await show((await enter('ann')).room)
  await until(() => !note.readOnly)
  if (when === 'before') note.setCustomValidity('Name a site')
  type(note, 'x'.repeat(70_000))
  await until(() => note.validationMessage.startsWith('Not saved'))
  if (when === 'during') note.setCustomValidity('Name a site')
  note.value = ''
  type(note, 'Short')
  await until(() => !note.validationMessage.startsWith('Not saved'))
  await null
  expect(note.validationMessage).toBe('Name a site')
})

it('stores all digits of a number, and no secret', async () => {
  const { sitDown, ann, network } = await planForms({})
  const secrets =
    '<input name="pin" type="password"><input name="cardNumber"><input name="cvc"><input name="own" data-comity-ignore>'
  const numbers = { code: '01067', long: '1234567890123456789', price: '2.50', zero: '05' }
  const inputs = Object.keys(numbers).map(
    (name) => `<input name="${name}" type="number" value="${name === 'zero' ? 0 : ''}">`,
  )
  const ben = await sitDown('ben', `<input name="notes">${secrets}${inputs.join('')}`)
  for (const name of ['pin', 'cardNumber', 'cvc', 'own']) ben.type(name, () => '4111')
  for (const [name, text] of Object.entries(numbers)) ben.type(name, () => text)
  await network.advance(2_000)
  expect(await ann.store()).toEqual({ 'f/code': '01067', 'f/long': numbers.long, 'f/price': 2.5, 'f/zero': 5 })
})

// @vitest-environment jsdom
/** The public calls with real forms, the browser's storage and React. */
import { createElement as h, useRef } from 'react'
import { Controller, type UseFormReturn, useFieldArray, useForm } from 'react-hook-form'
import { expect, it, onTestFinished } from 'vitest'
import { reactive, watch } from 'vue'
import type { Room } from '../index.js'
import { planWitnessedTrip } from '../mailbox/test-trip.js'
import { eventually, render } from '../react/test-render.js'
import { recordsOf, showBanner } from './index.js'
import { RecordBanner, type RecordView, useRecord } from './react/index.js'

type Values = Record<string, unknown>

const noRoom = new Promise<Room>(() => {})

function backendOf(rows: Record<string, Values>, room: Room | Promise<Room> = noRoom) {
  const saves: Values[] = []
  const records = recordsOf(room, 'customer', {
    load: async (id: number) => ({ values: rows[id] as Values, version: saves.length }),
    async save(id, values) {
      rows[id] = values
      return { values, version: saves.push(values) }
    },
  })
  onTestFinished(() => {
    records.close()
    localStorage.clear()
  })
  return { records, saves }
}

function formOf(html: string) {
  const form = document.body.appendChild(document.createElement('form'))
  form.innerHTML = html
  onTestFinished(() => form.remove())
  return form
}

const at = (root: Element, selector: string) => root.querySelector(selector) as HTMLInputElement

function type(input: HTMLInputElement, text: string): void {
  Reflect.set(Object.getPrototypeOf(input), 'value', text, input)
  input.dispatchEvent(new Event(input.localName === 'select' ? 'change' : 'input', { bubbles: true }))
}

const controls = `
  <input name="name"><input name="credit"><input name="fax"><input name="since" type="date">
  <input name="address.town"><input name="rows[0][n]" type="number"><textarea name="notes"></textarea>
  <input name="isActive" type="hidden" value="0"><input name="isActive" type="checkbox"><input name="isVip" type="checkbox">
  <input name="tags" type="checkbox" value="a"><input name="tags" type="checkbox" value="b">
  <input name="size" type="radio" value="1"><input name="size" type="radio" value="2">
  <select name="langs" multiple><option>de<option>en</select><select name="owner"></select>
  <input name="token" type="hidden" value="csrf"><input name="pin" type="password"><input name="old" disabled>
  <button>Save</button><button type="reset">Cancel</button>`
const plain = {
  ...{ id: 1, name: 'Acme', credit: 100, fax: null, since: '2020-01-02T10:00:00Z', notes: 'One.\r\nTwo.', old: 'x' },
  ...{ address: { town: 'Ulm', zip: 89 }, rows: [{ n: 1 }], isActive: 1, isVip: false },
  ...{ tags: ['a'], size: 1, langs: ['de'], owner: 7 },
}

it('saves the changed controls of a plain form with their types, and all else exactly as it was loaded', async () => {
  const { records, saves } = backendOf({ 1: plain })
  const form = formOf(controls)
  const record = records.open(1, form)
  expect([at(form, '[name=name]').readOnly, at(form, 'button').disabled]).toEqual([true, true])
  await eventually(() => expect(record.current.mayEdit).toBe(true))
  expect([at(form, '[name=name]').readOnly, at(form, '[name=old]').disabled]).toEqual([false, true])

  at(form, '[name=owner]').innerHTML = '<option value=6>Al<option value=7>Bo'
  form.insertAdjacentHTML('beforeend', '<input name="address.zip">')
  await eventually(() =>
    expect([at(form, '[name=owner]').value, at(form, '[name="address.zip"]').value]).toEqual(['7', '89']),
  )
  type(at(form, '[name=pin]'), 'secret')
  expect(record.current.draft).toBe(null)

  for (const [name, text] of Object.entries({
    credit: '99',
    'address.town': 'Bonn',
    'rows[0][n]': '',
    owner: '6',
    langs: 'en',
  }))
    type(at(form, `[name="${name}"]`), text)
  for (const selector of ['[name=isActive][type=checkbox]', '[name=isVip]', '[value=b]', '[value="2"]'])
    at(form, selector).click()
  await record.save()
  expect(saves).toEqual([
    {
      ...{ ...plain, credit: 99, address: { town: 'Bonn', zip: 89 }, rows: [{ n: null }], isActive: 0, isVip: true },
      ...{ tags: ['a', 'b'], size: 2, langs: ['en'], owner: 6 },
    },
  ])
  expect(at(form, '[name=token]').value).toBe('csrf')
})

it('keeps a draft in localStorage for the next page, and a reset button discards it', async () => {
  const { room } = await (await planWitnessedTrip()).enter('ann')
  const [first, next] = [backendOf({ 1: plain }, room).records, formOf(controls)]
  const form = formOf(controls)
  const record = first.open(1, form)
  await eventually(() => expect(record.current.mayEdit).toBe(true))
  type(at(form, '[name=name]'), 'Acme Ltd')
  expect(Object.values(localStorage).join()).toContain('Acme Ltd')
  first.close()

  backendOf({ 1: plain }, room).records.open(1, next)
  await eventually(() => expect(at(next, '[name=name]').value).toBe('Acme Ltd'))
  at(next, '[type=reset]').click()
  expect([at(next, '[name=name]').value, Object.keys(localStorage)]).toEqual(['Acme', []])
})

it('gives a form to one record at a time', async () => {
  const { records, saves } = backendOf({ 1: plain, 2: { name: 'Bolt' } })
  const form = formOf(controls)
  const first = records.open(1, form)
  await eventually(() => expect(first.current.mayEdit).toBe(true))
  const second = records.open(2, form)
  expect(at(form, '[name=name]').value).toBe('')
  await eventually(() => expect(second.current.mayEdit).toBe(true))
  type(at(form, '[name=name]'), 'Bolt Ltd')
  await second.save()
  expect([saves, [...records.observe().current]]).toEqual([[{ name: 'Bolt Ltd' }], []])
})

it('follows a reactive object of Vue, which tells of changes later', async () => {
  const { records, saves } = backendOf({ 1: { name: 'Acme', rows: [{ n: 1 }] } })
  const state = reactive({ name: '', rows: [{ n: 0 }] })
  const record = records.open(1, {
    get: () => state,
    set: (values) => Object.assign(state, values),
    subscribe: (tell) => watch(state, tell),
  })
  expect(reactive({ record }).record).toBe(record)
  await eventually(() => expect(state.name).toBe('Acme'))
  expect(record.current.draft).toBe(null)
  state.rows.push({ n: 2 })
  await record.save()
  expect(saves).toEqual([{ name: 'Acme', rows: [{ n: 1 }, { n: 2 }] }])
})

it('works with React Hook Form under StrictMode: rows, widgets, isDirty, and another id', async () => {
  const acme = { name: 'Acme', credit: 100, fax: null, owner: { id: 1, label: 'Al' }, rows: [{ n: 'a' }], since: null }
  const { records, saves } = backendOf({ 1: acme, 2: { name: 'Bolt', rows: [] } })
  let [form, record, append] = [] as unknown as [UseFormReturn, RecordView, (row: Values) => void]
  function Customer({ id }: { id: number }) {
    form = useForm()
    record = useRecord(records, id, form)
    const rows = useFieldArray({ control: form.control, name: 'rows' })
    append = rows.append
    return h(
      'form',
      null,
      h(RecordBanner, { record }),
      ['name', 'credit', 'fax'].map((name) =>
        h('input', { key: name, ...form.register(name, { disabled: !record.mayEdit }) }),
      ),
      h(Controller, {
        control: form.control,
        name: 'owner',
        disabled: !record.mayEdit,
        render: ({ field }) => h('b', null, field.value?.label),
      }),
      rows.fields.map(({ id }, index) => h('input', { key: id, ...form.register(`rows.${index}.n`) })),
      form.formState.isDirty ? ' dirty' : ' clean',
    )
  }
  const { element, until, show } = render(h(Customer, { id: 1 }))
  const inputs = () => [...element.querySelectorAll('input')].map(({ value }) => value)
  await until('Al clean')
  for (const input of element.querySelectorAll('input'))
    input.dispatchEvent(new FocusEvent('focusout', { bubbles: true }))
  await form.trigger()
  expect([inputs(), records.observe().current.size]).toEqual([['Acme', '100', '', 'a'], 0])

  type(at(element, '[name=credit]'), '99')
  form.setValue('owner', { id: 2, label: 'Bo' })
  form.setValue(
    'since',
    new (class Day {
      toJSON = () => '2020-01-02'
    })(),
  )
  append({ n: 'b' })
  await until('Bo dirty')
  expect(at(element, '[data-comity-banner]').shadowRoot?.querySelector('[role=status]')?.textContent).not.toBe('')

  show(h(Customer, { id: 2 }))
  expect(record.mayEdit).toBe(false)
  await eventually(() =>
    expect([inputs(), element.textContent, record.draft]).toEqual([['Bolt', '', ''], ' clean', null]),
  )
  show(h(Customer, { id: 1 }))
  await eventually(() => expect([inputs(), element.textContent]).toEqual([['Acme', '99', '', 'a', 'b'], 'Bo dirty']))

  await form.handleSubmit((values) => record.save({ ...values, credit: Number(values['credit']) }))()
  expect(saves).toEqual([
    { ...acme, credit: 99, owner: { id: 2, label: 'Bo' }, rows: [{ n: 'a' }, { n: 'b' }], since: '2020-01-02' },
  ])
  await until('Bo clean')
  type(at(element, '[name=name]'), 'Oops')
  await until('Bo dirty')
  record.discard()
  await eventually(() => expect([inputs()[0], element.textContent]).toEqual(['Acme', 'Bo clean']))
})

it('takes the ref of a form in React', async () => {
  const { records } = backendOf({ 1: plain })
  function Customer() {
    const form = useRef<HTMLFormElement>(null)
    return h('form', { ref: form }, useRecord(records, 1, form).status, h('input', { name: 'name' }))
  }
  const { element, until } = render(h(Customer))
  await until('ready')
  expect(at(element, 'input').value).toBe('Acme')
})

it('names each wrong argument', () => {
  const { records } = backendOf({})
  const options = { load: () => null, save: () => ({ values: {}, version: 1 }) }
  const [form, wrong] = [formOf(''), undefined as never]
  const record = records.open(1, form)
  for (const [call, message] of [
    [() => recordsOf(wrong, 'a', options), 'room: '],
    [() => recordsOf(noRoom, 'a/b', options), 'kind: '],
    [() => recordsOf(noRoom, 'a', { ...options, save: wrong }), 'options.save: '],
    [() => recordsOf(noRoom, 'a', { ...options, lve: true } as never), 'options.lve: '],
    [() => records.open(wrong, form), 'id: '],
    [() => records.open(Number.NaN, form), 'id: '],
    [() => records.open('x'.repeat(201) as never, form), 'id: '],
    [() => records.open(1, wrong), 'form: '],
    [() => records.open(1, { get: () => ({}), set() {}, subscribe: () => wrong }), 'form.subscribe: '],
    [() => showBanner(wrong, record), 'parent: '],
    [() => showBanner(form, wrong), 'record: '],
    [() => showBanner(form, record, { words: { sved: '' } as never }), 'words.sved: '],
    [() => showBanner(form, record, { words: { editing: '' as never } }), 'words.editing: '],
  ] as const)
    expect(call).toThrow(message)
})

// @vitest-environment jsdom
/** The rows of a plain form, which its app draws, numbers and takes away. */
import { createElement as h, useRef, useState } from 'react'
import { expect, it } from 'vitest'
import { showBanner } from './index.js'
import { useRecord } from './react/index.js'
import { inReact, type Mount, press, saveButton, type Values } from './test-apps.js'
import { nextTask, planDesk } from './test-desk.js'

const [al, bo, cy] = ['Al', 'Bo', 'Cy'].map((name, at) => ({ id: at + 1, name, since: 2001 + at }))
const rowOf = ({ id, name }: Values = {}, at = 0) =>
  `<p><input type=hidden name="contacts[${at}][id]" value="${id ?? ''}"><input name="contacts[${at}][name]" value="${name ?? ''}">
  <button type=button>Remove</button></p>`

/** `click` is the app's handler of its other buttons. */
function sit(start: Values, html: string, click = (button: Element) => button.parentElement?.remove()) {
  const mount: Mount = ({ element, records, saving }) => {
    element.innerHTML = `<form>${html}<button>Save</button></form>`
    const form = document.body.querySelector('form') as HTMLFormElement
    const record = records.open(1, form)
    showBanner(element, record)
    form.onclick = ({ target }) => void ((target as Element).matches('[type=button]') && click(target as Element))
    form.onsubmit = (event) => {
      event.preventDefault()
      void saving(record.save())
    }
    return {
      get record() {
        return { ...record.current, ...record }
      },
      fill() {},
      end: record.close,
    }
  }
  return planDesk(mount, start, { controls: {} })
}

const sitAtRows = (contacts: unknown[], more = '', click?: (button: Element) => void) =>
  sit(
    { name: 'Acme', contacts },
    `<input name=name><div>${(contacts as Values[]).map(rowOf).join('')}${more}</div>`,
    click,
  )
const list = () => document.querySelector('form div') as HTMLElement

it('removes the row in which she has pressed a button, also the only one, and also after a reload', async () => {
  const ann = await sitAtRows([al, bo])
  await ann.press('Remove', 0)
  await ann.reload()
  expect([ann.control('contacts.0.name').value, ann.control('contacts.1.name').value]).toEqual(['', 'Bo'])
  expect([await ann.save(), ann.backend.values['contacts']]).toEqual(['saved', [bo]])
  await ann.press('Remove', 0)
  await ann.press('Remove', 0)
  expect([await ann.save(), ann.backend.values['contacts']]).toEqual(['saved', []])
})

it.each([
  ['Keep them', [al, bo, { ...cy, name: 'Cyd' }]],
  ['Remove them', [{ ...cy, name: 'Cyd' }]],
])('asks once about rows that a filter or "delete selected" has taken away: %s', async (answer, contacts) => {
  const ann = await sitAtRows([al, bo, cy], '<button type=button>Filter</button>', () => {
    for (const row of [...list().children].slice(0, 2)) row.remove()
  })
  await ann.press('Filter')
  await ann.set('contacts.2.name', 'Cyd')
  expect(await ann.save()).toBe('conflict')
  await ann.becomes({ conflicts: [{ field: 'contacts', reason: 'rows', theirs: [al, bo] }] })
  await ann.press(answer)
  await ann.becomes({ draft: null })
  await ann.set('name', 'Acme Ltd')
  expect([await ann.save(), ann.backend.values['contacts']]).toEqual(['saved', contacts])
})

it('asks nothing if the filtered rows have come back, and shows her text in them', async () => {
  const ann = await sitAtRows([al, bo])
  await ann.set('contacts.0.name', 'Alf')
  list().innerHTML = rowOf(bo)
  await nextTask()
  list().innerHTML = [al, bo].map(rowOf).join('')
  await ann.shows('contacts.0.name', 'Alf')
  expect([await ann.save(), ann.backend.values['contacts']]).toEqual(['saved', [{ ...al, name: 'Alf' }, bo]])
})

it.each([
  ['the next step of a wizard', '<input name=phone>', 'saved'],
  ['a summary', '<h2>All done</h2>', 'conflict'],
])('does not remove the only row when it gives way to %s', async (_, next, outcome) => {
  const ann = await sitAtRows([al], '', () => {
    list().innerHTML = next
  })
  await ann.set('contacts.0.name', 'Alf')
  await ann.press('Remove')
  expect(await ann.save()).toBe(outcome)
  if (outcome === 'conflict') await ann.press('Keep them')
  await ann.becomes({ draft: null })
  expect(ann.backend.values['contacts']).toEqual([{ ...al, name: 'Alf' }])
})

it('does not remove a row that its own button folds away', async () => {
  const ann = await sitAtRows([al, bo], '', (button) => {
    for (const input of button.parentElement?.querySelectorAll('input') ?? []) input.remove()
  })
  await ann.press('Remove', 0)
  expect([await ann.save(), ann.backend.writes]).toEqual(['conflict', []])
})

it('saves a blank row only once she has written in it, a copy as a new row, and the order of moved rows', async () => {
  const ann = await sitAtRows([al, bo], rowOf({}, 2) + rowOf({}, 3), () => {
    list().insertAdjacentHTML('beforeend', rowOf(al, 4))
    list().prepend(list().children[1] as Element)
  })
  await ann.set('contacts.3.name', 'Di')
  await ann.press('Remove')
  await ann.save()
  expect(ann.backend.values['contacts']).toEqual([bo, al, { id: 101, name: 'Di' }, { id: 102, name: 'Al' }])
})

it.each([true, false])('follows React when it moves the values of rows up, with ids: %s', async (hasIds) => {
  const mount: Mount = ({ element, records, saving }) =>
    inReact(element, (tell) => {
      const form = useRef<HTMLFormElement>(null)
      const record = useRecord(records, 1, form)
      const [rows, setRows] = useState<Values[]>([al, bo, cy] as Values[])
      const cell = (at: number, name: string) =>
        h('input', {
          name: `contacts.${at}.${name}`,
          type: name === 'id' ? 'hidden' : 'text',
          value: `${rows[at]?.[name]}`,
          onChange: ({ target }) =>
            setRows(rows.map((row, place) => (place === at ? { ...row, [name]: target.value } : row))),
        })
      const remove = (at: number) => press('Remove', () => setRows(rows.filter((_, place) => place !== at)))
      tell({ record, fill() {} })
      const lines = rows.map((_, at) => h('p', { key: at }, hasIds && cell(at, 'id'), cell(at, 'name'), remove(at)))
      return h('form', { ref: form, action: () => saving(record.save()) }, lines, saveButton)
    })
  const ann = await planDesk(mount, { contacts: [al, bo, cy] }, { controls: {} })
  await ann.set('contacts.2.name', 'Cyd')
  await ann.press('Remove', 0)
  expect([await ann.save(), ann.backend.values['contacts']]).toEqual(['saved', [bo, { ...cy, name: 'Cyd' }]])
})

it.each(['before', 'after'])(
  'keeps her number with its contact under flat names, if a colleague deletes row 0 %s the page hears of it',
  async (when) => {
    const flat = (rows: string[][]) => ({
      'contact_set-TOTAL_FORMS': `${rows.length}`,
      ...Object.fromEntries(
        rows.flatMap(([id, phone], at) => [
          [`contact_set-${at}-id`, id],
          [`contact_set-${at}-phone`, phone],
        ]),
      ),
    })
    const start = flat(['1 11', '2 22', '3 33'].map((row) => row.split(' ')))
    const inputs = Object.entries(start).map(
      ([name, value]) => `<input name=${name} value=${value} type=${/phone/.test(name) ? 'text' : 'hidden'}>`,
    )
    const ann = await sit(start, inputs.join(''))
    if (when === 'after') await ann.set('contact_set-1-phone', '200')
    Object.assign(ann.backend, { values: flat(['2 22', '3 33'].map((row) => row.split(' '))), version: 2 })
    await ann.comeBack()
    if (when === 'before') await ann.set('contact_set-1-phone', '200')
    expect(await ann.save()).toBe('saved')
    expect(ann.backend.values).toEqual(flat(['2 200', '3 33'].map((row) => row.split(' '))))
  },
)

it('shows one entry of a list in each input of one name, and keeps the entry that has none', async () => {
  const line = '<p><input name="phones[]"><button type=button>Remove</button></p>'
  const ann = await sit({ phones: ['1', '2', '3'] }, line + line)
  expect([ann.control('phones[]', 0).value, ann.control('phones[]', 1).value]).toEqual(['1', '2'])
  await ann.set('phones[]', '20', 1)
  expect([await ann.save(), ann.backend.values]).toEqual(['saved', { phones: ['1', '20', '3'] }])
  await ann.press('Remove', 0)
  expect([await ann.save(), ann.backend.values]).toEqual(['saved', { phones: ['20', '3'] }])
})

it('takes a number in a name for a key if the record has an object there, and keeps a tag without a checkbox', async () => {
  const html =
    '<input name="prices[17]"><input type=checkbox name="tags[]" value=a><input type=checkbox name="tags[]" value=b>'
  const ann = await sit({ prices: { 17: 5, 18: 6 }, tags: ['a', 'old'] }, html)
  await ann.set('prices.17', '7')
  await ann.click(ann.control('tags[]', 1))
  await ann.save()
  expect(ann.backend.values).toEqual({ prices: { 17: 7, 18: 6 }, tags: ['a', 'b', 'old'] })
})

it('follows a form that React draws anew under another key', async () => {
  const mount: Mount = ({ element, records, saving }) =>
    inReact(element, (tell) => {
      const [form, [key, setKey]] = [useRef<HTMLFormElement>(null), useState(0)]
      const record = useRecord(records, 1, form)
      tell({ record, fill: () => setKey(key + 1) })
      return h('form', { key, ref: form, action: () => saving(record.save()) }, h('input', { name: 'name' }))
    })
  const ann = await planDesk(mount, { name: 'Acme' }, { controls: {} })
  await ann.set('name', 'Acme Ltd')
  const old = ann.control('name')
  await ann.refetch()
  await expect.poll(() => old.isConnected).toBe(false)
  await ann.shows('name', 'Acme Ltd')
  await ann.set('name', 'Acme Inc')
  expect([await ann.save(), ann.backend.values]).toEqual(['saved', { name: 'Acme Inc' }])
})

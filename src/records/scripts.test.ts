// @vitest-environment jsdom
/** What an app's own code does to a form: its widgets, its resolver and its Cancel. Each app draws into `document.body`. */
import { zodResolver } from '@hookform/resolvers/zod'
import { createElement as h, type ReactNode, useEffect } from 'react'
import { Controller, type UseFormReturn, useForm } from 'react-hook-form'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { eventually } from '../react/test-render.js'
import { RecordBanner, useRecord } from './react/index.js'
import { apps, inReact, type Mount, press, type Values } from './test-apps.js'
import { nextTask, planDesk, refusal } from './test-desk.js'

async function sit(start: Values, useFields: (form: UseFormReturn) => ReactNode, options: object = {}) {
  let form!: UseFormReturn
  const mount: Mount = ({ element, records, saving }) =>
    inReact(element, (tell) => {
      form = useForm(options)
      const record = useRecord(records, 1, form)
      tell({ record, fill: form.reset })
      const save = (...given: unknown[]) => saving(record.save(...(given as [object])))
      return h('form', { onSubmit: form.handleSubmit(save) } as object, h(RecordBanner, { record }), useFields(form))
    })
  const desk = await planDesk(mount, start, { controls: {} })
  return Object.assign(desk, { form: () => form })
}

const inputs = (form: UseFormReturn, ...names: string[]) =>
  names.map((name) => h('input', { key: name, ...form.register(name) }))

it('keeps 20 in the form when the backend refuses another field, and sends 0.2 once', async () => {
  const resolver = zodResolver(z.object({ name: z.string(), rate: z.coerce.number().transform((rate) => rate / 100) }))
  const ann = await sit(
    { name: 'Acme', rate: 0.1 },
    (form) => [inputs(form, 'name', 'rate'), form.formState.submitCount],
    { resolver },
  )
  ann.backend.before = ({ name }) => name === 'x' && Promise.reject(refusal(422))
  await ann.set('rate', '20')
  await ann.set('name', 'x')
  expect([await ann.save(), ann.control('rate').value]).toEqual(['status 422', '20'])
  await ann.reload()
  await ann.set('name', 'Acme Ltd')
  await ann.save()
  await ann.set('name', 'Acme Inc')
  await ann.save()
  expect(ann.backend.writes.map(({ rate }) => rate)).toEqual([0.2, 0.2])
  await eventually(() => expect(ann.form().formState.submitCount).toBe(2))
})

it('does not send a repeated address that the resolver checks and drops', async () => {
  const resolver = zodResolver(z.object({ mail: z.string(), again: z.string() }).transform(({ mail }) => ({ mail })))
  const ann = await sit({ mail: 'a@x' }, (form) => inputs(form, 'mail', 'again'), { resolver })
  for (const name of ['mail', 'again']) await ann.set(name, 'b@x')
  expect([await ann.save(), ann.backend.values, ann.app.record.draft]).toEqual(['saved', { mail: 'b@x' }, null])
})

it('keeps her letters and her submit when she types on and news arrives during the validation', async () => {
  const checked = new AbortController()
  async function resolver(values: Values) {
    const copy = { ...values }
    if (!checked.signal.aborted) await new Promise((go) => checked.signal.addEventListener('abort', go))
    return { values: copy, errors: {} }
  }
  const ann = await sit({ name: 'Acme', phone: '1' }, (form) => inputs(form, 'name', 'phone'), { resolver })
  await ann.set('name', 'Acme L')
  const submitted = ann.submit()
  await ann.type('td')
  ann.backend.job({ phone: '2' })
  await ann.comeBack()
  checked.abort()
  expect([await (await submitted)(), ann.backend.values]).toEqual(['saved', { name: 'Acme L', phone: '2' }])
  expect([ann.control('name').value, ann.app.record.draft]).toEqual(['Acme Ltd', 'unsaved'])
})

it("takes a widget's value as hers, deletes a key of an object that she sets, and ends no draft at `reset()`", async () => {
  const ann = await sit({ name: 'Acme', meta: { a: 1, b: 2 }, day: '2027-01-01' }, (form) => [
    inputs(form, 'name'),
    h(
      'p',
      { key: 1 },
      press('Widget', () => form.setValue('meta', { a: 1 })),
      press('Cancel', () => form.reset()),
    ),
    h(Controller, {
      key: 2,
      control: form.control,
      name: 'day',
      render: ({ field }) => press('Clear', () => field.onChange(undefined)),
    }),
  ])
  for (const label of ['Widget', 'Clear', 'Cancel']) await ann.press(label)
  await ann.save()
  expect(ann.backend.values).toEqual({ name: 'Acme', meta: { a: 1 }, day: null })
})

it("makes no draft of what the app's effect does to a filled form", async () => {
  const ann = await sit({ country: 'DE', town: 'Ulm' }, (form) => {
    const country = form.watch('country')
    useEffect(() => form.setValue('town', ''), [form, country])
    return inputs(form, 'country', 'town')
  })
  await ann.shows('town', 'Ulm')
  await ann.focus('town')
  ann.backend.job({ country: 'AT', town: 'Linz' })
  await ann.comeBack()
  await ann.shows('town', 'Linz')
  expect(ann.app.record.draft).toBe(null)
  await ann.set('country', 'CH')
  await ann.save()
  expect(ann.backend.values).toEqual({ country: 'CH', town: '' })
})

it('shows her draft in a control that `shouldUnregister` has dropped and brought back', async () => {
  const ann = await sit(
    { step: '1', bank: { iban: 'DE02', holder: 'Al' } },
    (form) => inputs(form, 'step', form.watch('step') === '1' ? 'bank.holder' : 'bank.iban'),
    { shouldUnregister: true },
  )
  await ann.set('bank.holder', 'Bo')
  await ann.set('step', '2')
  await ann.shows('bank.iban', 'DE02')
  await ann.set('step', '1')
  await ann.shows('bank.holder', 'Bo')
  await ann.set('step', '2')
  await ann.save()
  expect(ann.backend.values).toEqual({ step: '2', bank: { iban: 'DE02', holder: 'Bo' } })
})

it('gives the backend’s spelling to a checkbox that the app converts itself', async () => {
  const ann = await sit({ vip: 'Y' }, (form) =>
    h(Controller, {
      control: form.control,
      name: 'vip',
      render: ({ field: { name, value, onChange } }) =>
        h('input', {
          name,
          type: 'checkbox',
          checked: value === 'Y',
          onChange: () => onChange(value === 'Y' ? 'N' : 'Y'),
        }),
    }),
  )
  await eventually(() => expect(ann.control('vip').checked).toBe(true))
  await ann.click(ann.control('vip'))
  await ann.save()
  expect([ann.backend.values, ann.form().getValues()]).toEqual([{ vip: 'N' }, { vip: 'N' }])
})

it.each(['a plain form', 'Vue'] as const)(
  'takes the town of a late lookup as hers in %s, also the saved one',
  async (kind) => {
    const ann = await planDesk(apps[kind], { code: '1', town: 'Ulm' }, { controls: { code: {}, town: {} } })
    for (const [code, town] of [
      ['2', 'Bonn'],
      ['3', 'Ulm'],
      ['4', 'Linz'],
    ] as const) {
      await ann.set('code', code)
      await ann.refetch({ code, town })
      await ann.focus('code')
      await nextTask()
      expect(ann.control('town').value).toBe(town)
    }
    await ann.save()
    expect(ann.backend.values).toEqual({ code: '4', town: 'Linz' })
  },
)

it('keeps what the argument of a waiting save has set when she saves again without it', async () => {
  const ann = await planDesk(apps.Vue, { name: 'Acme', status: 'open' }, { controls: { name: {} } })
  ann.backend.isOffline = true
  expect(await ann.app.record.save({ status: 'sent' })).toBe('waiting')
  await ann.set('name', 'Acme Ltd')
  ann.backend.isOffline = false
  expect([await ann.save(), ann.backend.values]).toEqual(['saved', { name: 'Acme Ltd', status: 'sent' }])
})

it('saves after `close()` what the form had then, and not her typing in its next form', async () => {
  const ann = await planDesk(apps.Vue, { name: 'Acme', phone: '1' }, { controls: { name: {}, phone: {} } })
  await ann.set('name', 'Acme Ltd')
  const { save } = ann.app.record
  await ann.open()
  await ann.set('phone', '2')
  expect([await save(), ann.backend.values]).toEqual(['saved', { name: 'Acme Ltd', phone: '1' }])
  expect([ann.control('phone').value, ann.app.record.draft]).toEqual(['2', 'unsaved'])
})

it("keeps her draft if the app's query answers just after her input in a search box, or her press of a menu's Refresh", async () => {
  const ann = await planDesk(apps.Vue, { name: 'Acme' }, { controls: { name: {} } })
  const [search, refresh] = [document.createElement('input'), document.createElement('button')]
  document.querySelector('form')?.after(search, Object.assign(refresh, { onclick: () => refresh.remove() }))
  await ann.set('name', 'Acme Ltd')
  await ann.click(search)
  await ann.enter('Bolt')
  await ann.refetch()
  await ann.click(refresh)
  await ann.refetch()
  expect([ann.control('name').value, ann.app.record.draft]).toEqual(['Acme Ltd', 'unsaved'])
})

it('keeps the address of a file when she passes through its empty input', async () => {
  const ann = await sit({ name: 'Acme', logo: '/logo.png' }, (form) => [
    inputs(form, 'name'),
    h('input', { key: 'logo', type: 'file', ...form.register('logo') }),
  ])
  await ann.click(ann.control('logo'))
  await ann.set('name', 'Acme Ltd')
  await ann.save()
  expect(ann.backend.values).toEqual({ name: 'Acme Ltd', logo: '/logo.png' })
})

it("shows a town that a plain form's listener has emptied for the record's country", async () => {
  const ann = await planDesk(
    apps['a plain form'],
    { town: 'Ulm', country: 'DE' },
    { controls: { town: {}, country: {} } },
  )
  ann.control('country').onchange = () => Object.assign(ann.control('town'), { value: '' })
  ann.backend.job({ town: 'Linz', country: 'AT' })
  await ann.comeBack()
  await ann.shows('country', 'AT')
  expect([ann.control('town').value, ann.app.record.draft]).toEqual(['Linz', null])
})

it('shows news in a widget that has a whole object or list', async () => {
  const ann = await sit({ country: { code: 'DE' }, tags: [{ id: 1, label: 'Old' }] }, (form) =>
    ['country', 'tags'].map((name) =>
      h(Controller, {
        key: name,
        control: form.control,
        name,
        render: ({ field }) => h('input', { name, readOnly: true, value: JSON.stringify(field.value ?? null) }),
      }),
    ),
  )
  ann.backend.job({ country: { code: 'FR' }, tags: [{ id: 1, label: 'New' }] })
  await ann.comeBack()
  await ann.shows('country', '{"code":"FR"}')
  await ann.shows('tags', '[{"id":1,"label":"New"}]')
})

it('sends her text under the key that the resolver gives it', async () => {
  const resolver = zodResolver(z.object({ note: z.string() }).transform(({ note }) => ({ comment: note })))
  const ann = await sit({ name: 'Acme' }, (form) => inputs(form, 'note'), { resolver })
  await ann.set('note', 'Call back')
  expect([await ann.save(), ann.backend.values]).toEqual(['saved', { name: 'Acme', comment: 'Call back' }])
})

/** The apps of `forms-apps.ts` in React. */
import MenuItem from '@mui/material/MenuItem'
import Select from '@mui/material/Select'
import { AdapterDayjs } from '@mui/x-date-pickers/AdapterDayjs'
import { DatePicker } from '@mui/x-date-pickers/DatePicker'
import { LocalizationProvider } from '@mui/x-date-pickers/LocalizationProvider'
import dayjs, { type Dayjs } from 'dayjs'
import { type ChangeEvent, createElement as h, type ReactNode, useState } from 'react'
import { flushSync } from 'react-dom'
import { createRoot } from 'react-dom/client'
import { useFieldArray, useForm } from 'react-hook-form'
import type { Stage } from './forms-other-apps.js'

type Changed = ChangeEvent<HTMLInputElement>

const button = (text: string, onClick: () => unknown): ReactNode => h('button', { type: 'button', onClick }, text)
const refOf = (stage: Stage, key?: string) => ({ ref: (form: HTMLFormElement | null) => stage.share(form, key) })

function app(useView: (stage: Stage) => ReactNode): (stage: Stage) => void {
  return (stage) => flushSync(() => createRoot(stage.target).render(h(() => useView(stage))))
}

const mui = app((stage) => {
  const [status, setStatus] = useState<unknown>('open')
  const [tags, setTags] = useState<unknown>([])
  const [day, setDay] = useState<Dayjs | null>(null)
  stage.state = () => ({ status, tags, day: day?.format('YYYY-MM-DD') })
  const select = (name: string, values: string[], value: unknown, set: (value: unknown) => void) =>
    h(
      Select,
      { name, id: name, value, multiple: Array.isArray(value), onChange: ({ target }) => set(target.value) },
      values.map((value) => h(MenuItem, { value, key: value }, value)),
    )
  const picker = h(DatePicker, { name: 'day', value: day, onChange: setDay, referenceDate: dayjs('2027-03-01') })
  return h(
    'form',
    refOf(stage),
    select('status', ['open', 'paid'], status, setStatus),
    select('tags', ['roof', 'wall', 'door'], tags, setTags),
    h(LocalizationProvider, { dateAdapter: AdapterDayjs }, picker),
  )
})

const hookForm = app((stage) => {
  const defaultValues = { zip: '', city: '', size: 's', isRush: false, contacts: [{ phone: '' }, { phone: '' }] }
  const { register, setValue, getValues, control, reset } = useForm({ defaultValues })
  const { fields, remove, prepend, swap } = useFieldArray({ control, name: 'contacts' })
  stage.state = getValues
  function fill(): void {
    setValue('zip', '4000')
    setValue('size', 'l')
    setValue('isRush', true)
  }
  const onChange = ({ target }: Changed) => setValue('city', `Near ${target.value}`)
  return h(
    'form',
    refOf(stage),
    h('input', register('zip', { onChange })),
    h('input', register('city')),
    ...['s', 'l'].map((value) => h('input', { type: 'radio', value, ...register('size') })),
    h('input', { type: 'checkbox', ...register('isRush') }),
    fields.map(({ id }, at) =>
      h('p', { key: id }, h('input', { className: 'phone', ...register(`contacts.${at}.phone`) })),
    ),
    button('Fill', fill),
    button('Reset', () => reset()),
    button('Remove', () => remove(0)),
    button('Prepend', () => prepend({ phone: '' })),
    button('Swap', () => swap(0, 1)),
  )
})

/** One form for two orders, of which the app's own data has the first. */
const orders = app((stage) => {
  const [order, setOrder] = useState({ id: 1, customer: 'Acme' })
  const onChange = ({ target }: Changed) => setOrder({ ...order, customer: target.value })
  return h(
    'form',
    refOf(stage, `${order.id}/`),
    h('input', { name: 'customer', value: order.customer, onChange }),
    h('input', { name: 'note', defaultValue: order.id === 1 ? 'Urgent' : '' }),
    button('Next', () => setOrder({ id: 2, customer: '' })),
  )
})

/** `source`: the ms between a change and its submit, or none. */
const autosave = app((stage) => {
  function onChange({ currentTarget: form }: ChangeEvent<HTMLFormElement>): void {
    if (stage.source) setTimeout(() => form.requestSubmit(), Number(stage.source))
    else form.requestSubmit()
  }
  const action = (data: FormData) => void stage.heard.push(`${data.get('note')}`)
  return h('form', { ...refOf(stage), onChange, action }, h('input', { name: 'note' }), h('input', { name: 'other' }))
})

const row = app((stage) => {
  const [isDone, setDone] = useState(false)
  stage.state = () => isDone
  const box = h('input', {
    name: 'done',
    type: 'checkbox',
    checked: isDone,
    onChange: ({ target }: Changed) => setDone(target.checked),
  })
  const ref = (element: HTMLElement | null): void => {
    if (element) element.onclick = () => stage.heard.push('DOM')
  }
  return h('form', refOf(stage), h('div', { onClick: () => stage.heard.push('React') }, h('p', { ref }, box)))
})

const steps = app((stage) => {
  const [isFirst, setFirst] = useState(true)
  const field = h('input', isFirst ? { name: 'secret', type: 'password' } : { name: 'nick' })
  return h(
    'form',
    refOf(stage),
    field,
    button('Next', () => setFirst(false)),
  )
})

export const reactApps = { mui, hookForm, orders, autosave, row, steps }

/** One form as each kind of app writes it, with its own ways to fill it, to draw rows and to save. */
import { zodResolver } from '@hookform/resolvers/zod'
import { Fragment, createElement as h, type ReactNode, StrictMode, useRef, useState } from 'react'
import { flushSync } from 'react-dom'
import { createRoot } from 'react-dom/client'
import { useFieldArray, useForm } from 'react-hook-form'
import { createApp, ref, watch } from 'vue'
import { z } from 'zod'
import { type OpenRecord, type RecordActions, type RecordState, type Records, showBanner } from './index.js'
import { RecordBanner, useRecord } from './react/index.js'

export type Values = Record<string, unknown>

export interface Layout {
  /** True for the form of a new record. */
  isNew?: boolean
  /** The attributes of each control, by its name. The types `textarea` and `select` are elements. */
  controls: Record<string, Record<string, string | boolean>>
  /** The controls of each row of `contacts`, which then has Add and Remove. */
  row?: readonly string[]
  /** What the app's schema makes of a field. All others pass, and a row keeps only its controls. */
  schema?: Record<string, z.ZodType>
  /** What its handler passes to `save`. */
  submit?(values: Values): Values
}

export interface App {
  readonly record: RecordState & RecordActions
  /** The app's own query has answered. */
  fill(data: Values): void
  end(): void
}

interface Given extends Layout {
  readonly element: HTMLElement
  readonly records: Records<Values>
  /** What the app has itself when it draws the form. */
  readonly data: Values
  /** Gets the result of each save. */
  saving(outcome: Promise<unknown>): Promise<void>
}

const valueIn = (data: unknown, name: string): unknown => name.split('.').reduce((one, key) => Object(one)[key], data)
const rowsIn = (data: Values) => (data['contacts'] ?? []) as Values[]
const tagOf = ({ type, ...rest }: Record<string, unknown>): [string, Values] =>
  type === 'textarea' ? ['textarea', rest] : ['input', { type: type ?? 'text', ...rest }]

function live(record: OpenRecord): App['record'] {
  return { ...record.current, ...record }
}

/** Its rows are numbered as Rails does it, and each has a hidden id. */
function plain({ element, records, data, controls, row, submit, saving }: Given): App {
  const form = element.appendChild(document.createElement('form'))
  const list = document.createElement('div')
  const add = (parent: Element, tag: string, attributes: Values) => {
    const node = parent.appendChild(document.createElement(tag))
    for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, value === true ? '' : `${value}`)
    return node as HTMLInputElement
  }
  const button = (parent: Element, textContent: string, onclick: () => void) =>
    Object.assign(add(parent, 'button', { type: 'button' }), { textContent, onclick })
  function renumber(): void {
    for (const [at, line] of [...list.children].entries())
      for (const input of line.querySelectorAll('input')) input.name = input.name.replace(/\d+/, `${at}`)
  }
  function addRow(values: Values): void {
    const line = add(list, 'p', {})
    for (const name of ['id', ...(row ?? [])])
      add(line, 'input', {
        name: `contacts[0][${name}]`,
        type: name === 'id' ? 'hidden' : 'text',
        value: values[name] ?? '',
      })
    button(line, 'Remove', () => {
      line.remove()
      renumber()
    })
    renumber()
  }
  for (const [name, attributes] of Object.entries(controls)) add(form, ...tagOf({ name, ...attributes }))
  form.append(list)
  if (row) button(form, 'Add', () => addRow({}))
  for (const values of row ? rowsIn(data) : []) addRow(values)
  add(form, 'button', {}).textContent = 'Save'
  form.noValidate = true

  const record = records.open(1, form)
  showBanner(element, record)
  form.onsubmit = (event) => {
    event.preventDefault()
    void saving(record.save(submit?.({})))
  }
  return {
    get record() {
      return live(record)
    },
    fill(next) {
      for (const name of Object.keys(controls))
        (form.querySelector(`[name="${name}"]`) as HTMLInputElement).value = `${valueIn(next, name) ?? ''}`
      list.replaceChildren()
      for (const values of row ? rowsIn(next) : []) addRow(values)
    },
    end: record.close,
  }
}

/** `useApp` renders the form, and tells the test its record and how it is filled. */
export function inReact(element: HTMLElement, useApp: (tell: (app: Omit<App, 'end'>) => void) => ReactNode): App {
  const root = createRoot(element)
  const app = { end: () => root.unmount() } as App
  const Page = () => useApp((told) => Object.assign(app, told))
  flushSync(() => root.render(h(StrictMode, null, h(Page))))
  return app
}

export const press = (label: string, onClick: () => void) => h('button', { type: 'button', onClick }, label)
export const saveButton = h('button', { type: 'submit' }, 'Save')

export function inputOf(attributes: Values, more: object): ReactNode {
  const [tag, { autocomplete: autoComplete, ...rest }] = tagOf(attributes)
  return h(tag, { key: Object(more).name, autoComplete, ...rest, ...more })
}

/** Uncontrolled inputs, which get a new key with the app's data. React resets the form after its action. */
function action({ element, records, data: first, controls, row, submit, saving }: Given): App {
  const keyed = (data: Values) => rowsIn(data).map((values) => ({ key: Math.random(), values }))
  return inReact(element, (tell) => {
    const form = useRef<HTMLFormElement>(null)
    const record = useRecord(records, 1, form)
    const [{ data, round }, setData] = useState({ data: first, round: 0 })
    const [rows, setRows] = useState(() => keyed(first))
    function fill(next: Values): void {
      setData({ data: next, round: round + 1 })
      setRows(keyed(next))
    }
    tell({ record, fill })
    const initial = (name: string, { type }: Values) =>
      type === 'checkbox' || round === 0 ? {} : { defaultValue: `${valueIn(data, name) ?? ''}` }
    return h(
      'form',
      { ref: form, noValidate: true, action: (sent: FormData) => saving(record.save(submit?.({}) ?? sent)) },
      h(RecordBanner, { record }),
      h(
        Fragment,
        { key: round },
        Object.entries(controls).map(([name, one]) => inputOf(one, { name, ...initial(name, one) })),
      ),
      row &&
        rows.map(({ key, values }, at) =>
          h(
            'p',
            { key },
            ['id', ...row].map((name) =>
              h('input', {
                key: name,
                name: `contacts.${at}.${name}`,
                type: name === 'id' ? 'hidden' : 'text',
                defaultValue: `${values[name] ?? ''}`,
              }),
            ),
            press('Remove', () => setRows(rows.filter((one) => one.key !== key))),
          ),
        ),
      row && press('Add', () => setRows([...rows, { key: Math.random(), values: {} }])),
      saveButton,
    )
  })
}

function schemaOf({ controls, row, schema }: Layout) {
  const shape: Record<string, z.ZodType> = {}
  for (const [name, member] of Object.keys(controls).map((one) => one.split('.')))
    shape[`${name}`] = member ? z.object({ ...(shape[`${name}`] as z.ZodObject)?.shape, [member]: z.any() }) : z.any()
  if (row) shape['contacts'] = z.array(z.object(Object.fromEntries(row.map((name) => [name, z.any()]))))
  return z.object({ ...shape, ...schema })
}

const hook =
  (options: { zod?: true; values?: true; shouldUnregister?: true }) =>
  (given: Given): App => {
    const { element, records, controls, row, submit, saving } = given
    const resolver = options.zod && zodResolver(schemaOf(given))
    return inReact(element, (tell) => {
      const [values, setValues] = useState<Values>()
      const form = useForm({ resolver, values, shouldUnregister: options.shouldUnregister } as object)
      const record = useRecord(records, 1, form)
      const rows = useFieldArray({ control: form.control, name: 'contacts', disabled: !row })
      tell({ record, fill: options.values ? setValues : form.reset })
      const register = (name: string, { type, disabled }: Values) =>
        form.register(name, {
          ...(type === 'number' && { valueAsNumber: true }),
          ...(disabled === true && { disabled }),
        } as object)
      return h(
        'form',
        { noValidate: true, onSubmit: form.handleSubmit((all) => saving(record.save(submit?.(all) ?? all))) } as object,
        h(RecordBanner, { record }),
        Object.entries(controls).map(([name, one]) => inputOf(one, register(name, one))),
        row &&
          rows.fields.map(({ id }, at) =>
            h(
              'p',
              { key: id },
              row.map((name) => h('input', { key: name, ...form.register(`contacts.${at}.${name}`) })),
              press('Remove', () => rows.remove(at)),
            ),
          ),
        row && press('Add', () => rows.append(Object.fromEntries(row.map((name) => [name, ''])))),
        saveButton,
      )
    })
  }

/** With `v-model`. Its rows' controls have names for the tests, and nothing else does in `Vue without names`. */
const vue =
  (attribute: 'name' | 'data-name') =>
  ({ element, records, controls, row, submit, saving }: Given): App => {
    const groups = Object.keys(controls).flatMap((name) => (name.includes('.') ? [[name.split('.')[0], {}]] : []))
    const values = ref<Values>(Object.fromEntries(groups))
    const record = records.open(1, {
      get: () => values.value,
      set: (next) => {
        values.value = next
      },
      subscribe: (listener) => watch(values, listener, { deep: true }),
    })
    const inputs = Object.entries(controls).map(([name, one]) => {
      const [tag, attributes] = tagOf(one)
      const more = Object.entries(attributes).map(([key, value]) => `${key}="${value}"`)
      return `<${tag} ${attribute}="${name}" v-model="values.${name}" ${more.join(' ')}>${tag === 'input' ? '' : `</${tag}>`}`
    })
    const cells = row?.map((name) => `<input :${attribute}="'contacts.' + at + '.${name}'" v-model="one.${name}">`)
    const list = `<p v-for="(one, at) in values.contacts" :key="one.id ?? 'new ' + at">${cells?.join('')}
      <button type="button" @click="values.contacts.splice(at, 1)">Remove</button></p>
      <button type="button" @click="values.contacts.push(blank())">Add</button>`
    const app = createApp({
      template: `<form novalidate @submit.prevent="save">${inputs.join('')}${row ? list : ''}<button>Save</button></form>`,
      setup: () => ({
        values,
        blank: () => Object.fromEntries((row ?? []).map((name) => [name, ''])),
        save: () => saving(record.save(submit?.(values.value))),
      }),
    })
    app.mount(element.appendChild(document.createElement('div')))
    showBanner(element, record)
    return {
      get record() {
        return live(record)
      },
      fill(data) {
        values.value = structuredClone(data)
      },
      end() {
        record.close()
        app.unmount()
      },
    }
  }

export type Mount = (given: Given) => App

export const apps = {
  'a plain form': plain,
  "React's actions": action,
  'React Hook Form': hook({}),
  'React Hook Form with zod and `values`': hook({ zod: true, values: true }),
  'React Hook Form with `shouldUnregister`': hook({ shouldUnregister: true }),
  Vue: vue('name'),
  'Vue without names': vue('data-name'),
} satisfies Record<string, Mount>

/** A record with rows in the kind of form that `#kind=` names, with drafts in `localStorage` and without a room. */
import { createElement as h } from 'react'
import { createRoot } from 'react-dom/client'
import { useFieldArray, useForm } from 'react-hook-form'
import { createApp, h as node, ref, watch } from 'vue'
import { ObservableValue } from '../../src/client/observable.js'
import { useRecord } from '../../src/records/react/index.js'
import { createRecords } from '../../src/records/records.js'
import { ofBrowser } from '../../src/records/surroundings.js'
import type { Values } from '../../src/records/values.js'

const query = new URLSearchParams(location.hash.slice(1))
const columns = ['name', 'phone', 'role'] as const
const contacts = Array.from({ length: Number(query.get('rows')) }, (_, at) => ({
  id: at + 1,
  name: `Contact ${at}`,
  phone: `555 01${at}`,
  role: 'Buyer',
}))
const row = { values: { name: 'Acme', contacts }, version: 1 }
const state = new ObservableValue<'present'>('present')
const place = { user: 'ann', prefix: 'ann/', state, confirm: async (): Promise<'yes'> => 'yes', changed(): void {} }
const backend = { load: () => row, save: () => row }
const records = createRecords(new Promise(() => {}), Promise.resolve(place), 'firm', backend, ofBrowser())
const form = document.body.appendChild(document.createElement('form'))

function Rows(): unknown {
  const hook = useForm()
  useRecord(records, 1, hook)
  const { fields } = useFieldArray({ control: hook.control, name: 'contacts' })
  const cells = (at: number): unknown[] =>
    columns.map((key) => h('input', { key, ...hook.register(`contacts.${at}.${key}`) }))
  return fields.map(({ id }, at) => h('p', { key: id }, cells(at) as never))
}

const kinds: Record<string, () => void> = {
  plain(): void {
    const line = (at: number): string =>
      `<p>${columns.map((key) => `<input name="contacts.${at}.${key}">`).join('')}</p>`
    form.innerHTML = contacts.map((_, at) => line(at)).join('')
    records.open(1, form)
  },
  hook: (): void => createRoot(form).render(h(Rows as never)),
  vue(): void {
    const values = ref<Values>({})
    records.open(1, {
      get: () => values.value,
      set: (next) => Object.assign(values, { value: next }),
      subscribe: (listener) => watch(values, listener, { deep: true }),
    })
    const cell = (one: Values, at: number, key: string): ReturnType<typeof node> => {
      const onInput = ({ target }: Event): unknown => Object.assign(one, { [key]: (target as HTMLInputElement).value })
      return node('input', { name: `contacts.${at}.${key}`, value: one[key], onInput })
    }
    const lines = (): unknown[] =>
      ((values.value['contacts'] ?? []) as Values[]).map((one, at) =>
        node(
          'p',
          columns.map((key) => cell(one, at, key)),
        ),
      )
    createApp({ render: lines }).mount(form)
  },
}
kinds[`${query.get('kind')}`]?.()

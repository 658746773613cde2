// @vitest-environment jsdom
/** The table of stories in TanStack Form, with the adapter of the reference. Each app draws into `document.body`. */
import { readFileSync } from 'node:fs'
import { stripTypeScriptTypes } from 'node:module'
import { join } from 'node:path'
import { useForm } from '@tanstack/react-form'
import { type ChangeEvent, createElement as h, type ReactNode } from 'react'
import { RecordBanner, type RecordView, useRecord } from './react/index.js'
import { inputOf, inReact, type Mount, press, saveButton, type Values } from './test-apps.js'
import { itKeepsHerWork } from './test-stories.js'

interface Field {
  readonly state: { readonly value: unknown }
  handleChange(value: unknown): void
  handleBlur(): void
  pushValue(row: Values): void
  removeValue(at: number): void
}

const reference = readFileSync(join(import.meta.dirname, '../../docs/reference/records.md'), 'utf8')
const [, text = ''] = /TanStack Form:\s+```ts(.*?)```/s.exec(reference) ?? []
const connect = new Function('useRecord', 'customers', 'id', 'form', `${stripTypeScriptTypes(text)}\nreturn record`)

const mount: Mount = ({ element, records, controls, row, submit, saving }) =>
  inReact(element, (tell) => {
    const form = useForm({
      defaultValues: {} as Values,
      onSubmit: ({ value }): Promise<void> => saving(record.save(submit?.(value) ?? value)),
    })
    const record: RecordView = connect(useRecord, records, 1, form)
    tell({ record, fill: (data) => form.reset(data, { keepDefaultValues: true }) })
    const field = (name: string, children: (field: Field) => ReactNode) =>
      h(form.Field as never, { key: name, name }, children as never)
    const input = (name: string, attributes: Values = {}) =>
      field(name.replace(/\.(\d+)/, '[$1]'), ({ state: { value }, handleChange, handleBlur }) => {
        const isBox = attributes['type'] === 'checkbox'
        const onChange = ({ target }: ChangeEvent<HTMLInputElement>) =>
          handleChange(isBox ? target.checked : target.value)
        return inputOf(attributes, {
          name,
          onChange,
          onBlur: handleBlur,
          ...(isBox ? { checked: Boolean(value) } : { value: value ?? '' }),
        })
      })
    const rows = (list: Field) => [
      ((list.state.value ?? []) as Values[]).map((_, at) =>
        h(
          'p',
          { key: at },
          row?.map((name) => input(`contacts.${at}.${name}`)),
          press('Remove', () => list.removeValue(at)),
        ),
      ),
      h(
        'p',
        { key: 'add' },
        press('Add', () => list.pushValue({ name: '', phone: '' })),
      ),
    ]
    function onSubmit(event: Event): void {
      event.preventDefault()
      void form.handleSubmit()
    }
    return h(
      'form',
      { noValidate: true, onSubmit } as object,
      h(RecordBanner, { record }),
      Object.entries(controls).map(([name, attributes]) => input(name, attributes)),
      row && field('contacts', rows),
      saveButton,
    )
  })

itKeepsHerWork(mount)

/** The firms in react-admin. Its only part of Comity is `Shared`, which the build takes from the guide. */
// @ts-expect-error: the test's build makes this module.
import { Shared } from 'guide:Shared'
import { createElement as h } from 'react'
import * as admin from 'react-admin'
import { createRoot } from 'react-dom/client'
import { call } from './firms.js'

const { Admin, ArrayInput, AutocompleteInput, DataTable, DateInput, Edit, List, NumberInput, ReferenceInput } = admin
const { Resource, SimpleForm, SimpleFormIterator, TextInput } = admin

const owners = ['Olga', 'Otto'].map((name, at) => ({ id: at + 1, name }))
const rowsOf = async (resource: string) => (resource === 'owners' ? owners : [(await call('/1')).values])
const dataProvider = {
  getList: (resource: string) => rowsOf(resource).then((data) => ({ data, total: data.length })),
  getMany: async (resource: string) => ({ data: await rowsOf(resource) }),
  getOne: async () => ({ data: (await call('/1')).values }),
} as unknown as admin.DataProvider

const text = (source: string) => h(TextInput, { source })
const FirmList = () => h(List, null, h(DataTable, null, h(DataTable.Col, { source: 'name' })))

function FirmEdit() {
  const fields = [
    text('name'),
    text('phone'),
    h(NumberInput, { source: 'credit' }),
    h(DateInput, { source: 'since' }),
    h(ReferenceInput, { source: 'ownerId', reference: 'owners' }, h(AutocompleteInput, { label: 'Owner' })),
    h(
      ArrayInput,
      { source: 'contacts' } as never,
      h(SimpleFormIterator, { inline: true }, text('name'), text('phone')),
    ),
  ]
  return h(Edit, null, h(SimpleForm, null, h(Shared, null, ...fields)))
}

/** It stays until her next click, so that a busy machine does not miss Undo. */
const notification = () => h(admin.Notification, { autoHideDuration: null as never })
const resources = [
  h(Resource, { name: 'firms', list: FirmList, edit: FirmEdit }),
  h(Resource, { name: 'owners', recordRepresentation: 'name' }),
]
document.querySelector('main')?.remove()
// Without this option react-admin would call its makers.
createRoot(document.body.appendChild(document.createElement('div'))).render(
  h(Admin, { dataProvider, notification, disableTelemetry: true }, ...resources),
)

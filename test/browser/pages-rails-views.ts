/** The pages of the Node app, with the markup and the names that Rails gives a form. */
import { type Contact, type Customer, countries, scriptTag, tags } from './pages-app.js'

export type Variant = 'classic' | 'turbo' | 'htmx'

/** A row has no id before its first save. */
export type Row = Contact & { id?: number; isDestroyed?: boolean }

export interface Model extends Omit<Customer, 'contacts'> {
  id: number
  lock_version: number
  password: string
  contacts: Row[]
}

const libraries = {
  classic: '',
  turbo: '<script type="module" src="/assets/turbo.js"></script>',
  htmx: '<script src="/assets/htmx.js"></script>',
}

/** A new row's number is the time, and the listener outlasts each swap of the page. */
export const rowsScript = `let last = 0
document.addEventListener('click', ({ target }) => {
  if (target.matches('.remove')) target.closest('.contact').remove()
  if (!target.matches('[data-action="nested-form#add"]')) return
  const template = target.form.querySelector('template')
  last = Math.max(last + 1, Date.now())
  template.insertAdjacentHTML('beforebegin', template.innerHTML.replaceAll('NEW_RECORD', last))
})`

const text = (value: unknown): string => `${value}`.replace(/[&<>"]/g, (one) => `&#${one.charCodeAt(0)};`)
const hidden = (name: string, value: unknown): string =>
  `<input type="hidden" name="${name}" value="${text(value)}" autocomplete="off">`
const checkbox = (name: string, isChecked?: boolean): string =>
  `${hidden(name, 0)}<input type="checkbox" name="${name}" value="1"${isChecked ? ' checked' : ''}>`
const options = (all: readonly string[], chosen: readonly string[]): string =>
  all.map((one, at) => `<option value="${at + 1}"${chosen.includes(one) ? ' selected' : ''}>${one}</option>`).join('')

export function layout(variant: Variant, isLoggedIn: boolean, main: string): string {
  return `<!doctype html><html lang="en"><head><meta charset="utf-8"><title>Customers</title>
<link rel="icon" href="data:,"><script src="/assets/rows.js"></script>
${isLoggedIn ? libraries[variant] + scriptTag : ''}
</head><body><nav><a href="/customers">All customers</a></nav><main>${main}</main></body></html>`
}

export const flashView = (message: string): string => message && `<p class="notice">${text(message)}</p>`

export const loginView = (next: string): string => `<h1>Log in</h1>
<form method="post" action="/login" data-turbo="false">${hidden('next', next)}
<label>Username <input name="username"></label><label>Password <input type="password" name="password"></label>
<button>Log in</button></form>`

export function listView(variant: Variant, customers: readonly Model[]): string {
  const rows = customers.map(({ id, name }) => {
    const path = `/customers/${id}/edit`
    const swap = variant === 'htmx' ? ` hx-get="${path}" hx-target="#editor"` : ''
    return `<li><a href="${path}"${swap}>${text(name)}</a> <span data-comity-who="${path}"></span></li>`
  })
  return `<h1>Customers</h1><ul>${rows.join('')}</ul><div id="editor"></div>`
}

export const showView = ({ name }: Model): string => `<h2>${text(name)}</h2>`

function rowView({ id, name, phone, isDestroyed }: Row, number: number | string): string {
  const prefix = `customer[contacts_attributes][${number}]`
  const remove = id
    ? `<label>Delete ${checkbox(`${prefix}[_destroy]`, isDestroyed)}</label>`
    : '<button type="button" class="remove">Remove</button>'
  return `<div class="contact"><label>Contact <input type="text" name="${prefix}[name]" value="${text(name)}"></label>
<label>Extension <input type="text" name="${prefix}[phone]" value="${text(phone)}"></label>
${remove}</div>${id ? hidden(`${prefix}[id]`, id) : ''}`
}

export function formView(variant: Variant, customer: Model, token: string, nameError = ''): string {
  const action = `/customers/${customer.id}`
  const marks =
    variant === 'htmx'
      ? `data-comity-record="${action}/edit" hx-post="${action}" hx-target="#editor" hx-encoding="multipart/form-data"`
      : 'data-comity-record'
  const label = (field: string, words: string): string => `<label for="customer_${field}">${words}</label>`
  const named = (field: string): string => `id="customer_${field}" name="customer[${field}]"`
  const input = (field: keyof Model, words: string, type: string): string =>
    `${label(field, words)} <input type="${type}" ${named(field)} value="${text(customer[field])}">`
  const radio = (value: string, words: string): string =>
    `<label><input type="radio" name="customer[status]" value="${value}"${customer.status === value ? ' checked' : ''}> ${words}</label>`
  const name = input('name', 'Name', 'text')
  return `<form method="post" action="${action}" enctype="multipart/form-data" accept-charset="UTF-8" ${marks}>
${hidden('_method', 'patch')}${hidden('authenticity_token', token)}${hidden('customer[lock_version]', customer.lock_version)}
${nameError ? `<div class="field_with_errors">${name} <span class="error">${text(nameError)}</span></div>` : `<div>${name}</div>`}
<div>${input('phone', 'Phone', 'text')}</div>
<div>${label('country_id', 'Country')} <select ${named('country_id')}>${options(countries, [customer.country])}</select></div>
<fieldset><legend>Status</legend>${radio('lead', 'Lead')}${radio('active', 'Active')}</fieldset>
<div><label>Key account ${checkbox('customer[key_account]', customer.key_account)}</label></div>
<div>${input('credit_limit', 'Credit limit', 'number')}</div>
<div>${input('renewal', 'Renewal', 'date')}</div>
<div>${label('notes', 'Notes')} <textarea ${named('notes')}>\n${text(customer.notes)}</textarea></div>
<div>${label('tag_ids', 'Tags')} ${hidden('customer[tag_ids][]', '')}
<select multiple id="customer_tag_ids" name="customer[tag_ids][]">${options(tags, customer.tags)}</select></div>
<div>${label('contract', 'Contract')} <input type="file" ${named('contract')}></div>
<div>${label('password', 'Portal password')} <input type="password" ${named('password')} autocomplete="new-password"></div>
<fieldset><legend>Contacts</legend>${customer.contacts.map(rowView).join('')}
<template>${rowView({ name: '', phone: '' }, 'NEW_RECORD')}</template>
<button type="button" data-action="nested-form#add">Add another Contact</button></fieldset>
<input type="submit" name="commit" value="Save"> <input type="submit" name="commit" value="Save and continue">
</form>`
}

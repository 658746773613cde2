/** Reads a posted form as Rails does: the last value of a name counts, and an absent name changes nothing. */
import { countries, tags } from './pages-app.js'
import type { Model, Row } from './pages-rails-views.js'

/** A copy of the customer with the posted values. Null if a posted row has an id that the customer lacks. */
export async function assigned(customer: Model, form: FormData): Promise<Model | null> {
  const last = (name: string): string | undefined => form.getAll(name).at(-1)?.toString()
  const field = (name: keyof Model): string => last(`customer[${name}]`) ?? `${customer[name]}`
  const [tagIds, file] = [form.getAll('customer[tag_ids][]'), form.get('customer[contract]')]
  const contacts: Row[] = structuredClone(customer.contacts)
  const prefixes = [...form.keys()].flatMap((name) => /^customer\[contacts_attributes]\[\d+]/.exec(name) ?? [])
  for (const prefix of new Set(prefixes)) {
    const id = Number(last(`${prefix}[id]`))
    const row: Row | undefined = id ? contacts.find((one) => one.id === id) : { name: '', phone: '' }
    if (!row) return null
    row.name = last(`${prefix}[name]`) ?? row.name
    row.phone = last(`${prefix}[phone]`) ?? row.phone
    row.isDestroyed = /^(1|true)$/.test(last(`${prefix}[_destroy]`) ?? '')
    if (!id) contacts.push(row)
  }
  return {
    id: customer.id,
    lock_version: Number(field('lock_version')),
    name: field('name'),
    phone: field('phone'),
    country: countries[Number(last('customer[country_id]')) - 1] ?? customer.country,
    status: field('status'),
    key_account: /^(1|true)$/.test(field('key_account')),
    credit_limit: Number(field('credit_limit')),
    renewal: field('renewal'),
    notes: field('notes').replaceAll('\r\n', '\n'),
    tags: tagIds.length > 0 ? tags.filter((_, at) => tagIds.includes(`${at + 1}`)) : customer.tags,
    contract: file instanceof File && file.name ? await file.text() : customer.contract,
    password: last('customer[password]') || customer.password,
    contacts,
  }
}

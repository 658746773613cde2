/** What the server accepts and sends. The pages import only the types. */
import * as v from 'valibot'

const line = v.pipe(v.string(), v.maxLength(200))
const filled = v.pipe(line, v.trim(), v.nonEmpty('A name is missing'))

export const customerShape = v.object({
  name: filled,
  email: v.pipe(line, v.email('This is no email address')),
  phone: line,
  status: v.picklist(['Lead', 'Active', 'Former']),
  country: v.nullable(v.object({ code: line, label: line })),
  tags: v.array(line),
  renewal: v.nullable(v.pipe(v.string(), v.isoDate())),
  creditLimit: v.pipe(v.number(), v.minValue(0)),
  discount: v.pipe(v.number(), v.minValue(0), v.maxValue(30)),
  billing: v.picklist(['Monthly', 'Yearly']),
  hasNewsletter: v.boolean(),
  isKeyAccount: v.boolean(),
  notes: v.pipe(v.string(), v.maxLength(10_000)),
  contacts: v.array(v.object({ name: filled, role: line })),
})

export type Customer = v.InferOutput<typeof customerShape>

/** A customer, and the number that grows with each save. */
export interface Saved {
  values: Customer
  version: number
}

export interface Summary extends Pick<Customer, 'name' | 'status'> {
  id: string
}

export interface Account {
  id: string
  name: string
  company: string
}

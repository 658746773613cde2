/** What the server accepts and sends. The pages import only the types. */
import * as v from 'valibot'

const text = (most: number) => v.pipe(v.string(), v.maxLength(most, `This is longer than ${most} characters`))
const line = text(200)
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
  notes: text(10_000),
  // A new row gets its id here. By that id Comity follows a row that moves.
  contacts: v.array(v.object({ id: v.optional(line, () => crypto.randomUUID()), name: filled, role: line })),
})

export type Customer = v.InferInput<typeof customerShape>

/** A customer, and the number that grows with each save. */
export interface Saved {
  values: Customer
  version: number
}

/** Why a request has failed. */
export interface Refusal {
  message: string
  /** Such as `email` or `contacts.1.name`. */
  field?: string | null
  /** What was sent for that field. */
  value?: unknown
}

export interface Summary extends Pick<Customer, 'name' | 'status'> {
  id: string
}

export interface Account {
  id: string
  name: string
  company: string
}

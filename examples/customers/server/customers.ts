/** The routes of the customers. Each account sees only those of its company. */
import { Router } from 'express'
import * as v from 'valibot'
import { sql } from './database.ts'
import { accountOf } from './sessions.ts'
import { customerShape, type Refusal } from './shapes.ts'

const missing = { message: 'There is no such customer' }

/** Gives the values to store, or else why they are refused. */
function check(given: unknown, company: string, id = '') {
  const parsed = v.safeParse(customerShape, given)
  if (!parsed.success) {
    const [issue] = parsed.issues
    const refusal: Refusal = { message: issue.message, field: v.getDotPath(issue), value: issue.path?.at(-1)?.value }
    return { refusal }
  }
  const { email } = parsed.output
  if (sql.get`SELECT 1 FROM customers WHERE fields ->> 'email' = ${email} AND company = ${company} AND id != ${id}`)
    return { refusal: { message: 'Another customer has this email address', field: 'email' } }
  return { values: parsed.output }
}

export const customerRoutes = Router()
  .use((request, response, next) => {
    const account = accountOf(request)
    if (!account) return response.status(401).json({ message: 'You are not logged in' })
    response.locals.company = account.company
    return next()
  })
  // SQLite would find customer 62 by 062 or 62.0, while Comity has a lock and a draft for each spelling.
  .param('id', (_request, response, next, id) => (/^[1-9]\d*$/.test(id) ? next() : response.status(404).json(missing)))
  .get('/', (_request, response) => {
    response.json(sql.all`
      SELECT CAST(id AS TEXT) AS id, fields ->> 'name' AS name, fields ->> 'status' AS status
      FROM customers WHERE company = ${response.locals.company} ORDER BY customers.id`)
  })
  .post('/', ({ body }, response) => {
    const { company } = response.locals
    const { values, refusal } = check(body?.values, company)
    if (refusal) return response.status(422).json(refusal)
    const made = sql.run`INSERT INTO customers (company, fields) VALUES (${company}, ${JSON.stringify(values)})`
    return response.status(201).json({ id: String(made.lastInsertRowid), values, version: 1 })
  })
  .get('/:id', ({ params: { id } }, response) => {
    const row = sql.get`SELECT fields, version FROM customers WHERE id = ${id} AND company = ${response.locals.company}`
    if (!row) return response.status(404).json(missing)
    return response.json({ values: JSON.parse(String(row.fields)), version: row.version })
  })
  .put('/:id', ({ params: { id }, body }, response) => {
    const { company } = response.locals
    if (!sql.get`SELECT 1 FROM customers WHERE id = ${id} AND company = ${company}`)
      return response.status(404).json(missing)
    const { values, refusal } = check(body?.values, company, id)
    if (refusal) return response.status(422).json(refusal)
    const version = Number(body.version)
    const { changes } = sql.run`
      UPDATE customers SET fields = ${JSON.stringify(values)}, version = version + 1
      WHERE id = ${id} AND version = ${version}`
    if (!changes) return response.status(409).json({ message: 'This customer was changed meanwhile' })
    return response.json({ values, version: version + 1 })
  })
  .delete('/:id', ({ params: { id } }, response) => {
    sql.run`DELETE FROM customers WHERE id = ${id} AND company = ${response.locals.company}`
    response.json(null)
  })

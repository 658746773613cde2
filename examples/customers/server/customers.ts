/** The routes of the customers. Each account sees only those of its company. */
import { Router } from 'express'
import * as v from 'valibot'
import { sql } from './database.ts'
import { accountOf } from './sessions.ts'
import { customerShape } from './shapes.ts'

const saveShape = v.object({ values: customerShape, version: v.number() })
const missing = { message: 'There is no such customer' }

export const customerRoutes = Router()
  .use((request, response, next) => {
    const account = accountOf(request)
    if (!account) return response.status(401).json({ message: 'You are not logged in' })
    response.locals.company = account.company
    return next()
  })
  .get('/', (_request, response) => {
    response.json(sql.all`
      SELECT CAST(id AS TEXT) AS id, fields ->> 'name' AS name, fields ->> 'status' AS status
      FROM customers WHERE company = ${response.locals.company} ORDER BY customers.id`)
  })
  .get('/:id', ({ params: { id } }, response) => {
    const row = sql.get`SELECT fields, version FROM customers WHERE id = ${id} AND company = ${response.locals.company}`
    if (!row) return response.status(404).json(missing)
    return response.json({ values: JSON.parse(String(row.fields)), version: row.version })
  })
  .put('/:id', ({ params: { id }, body }, response) => {
    const { company } = response.locals
    const parsed = v.safeParse(saveShape, body)
    if (!parsed.success) return response.status(422).json({ message: parsed.issues[0].message })
    const { values, version } = parsed.output
    if (!sql.get`SELECT 1 FROM customers WHERE id = ${id} AND company = ${company}`)
      return response.status(404).json(missing)
    if (
      sql.get`SELECT 1 FROM customers WHERE fields ->> 'email' = ${values.email} AND company = ${company} AND id != ${id}`
    )
      return response.status(422).json({ message: 'Another customer has this email address' })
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

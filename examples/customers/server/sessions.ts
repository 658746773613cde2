/** Cookie sessions. They stand for the logins that your app has, and ask for no password. */
import { randomUUID } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { Router } from 'express'
import { sql } from './database.ts'
import type { Account } from './shapes.ts'

type Request = Pick<IncomingMessage, 'headers'>

const tokenOf = (request: Request) => /(?:^|; )customers=([\w-]+)/.exec(request.headers.cookie ?? '')?.[1] ?? ''

/** The account that the request's cookie is logged in to. */
export function accountOf(request: Request): Account | null {
  const row = sql.get`SELECT accounts.* FROM sessions JOIN accounts ON id = account WHERE token = ${tokenOf(request)}`
  return (row as Account | undefined) ?? null
}

/** The routes that log in and out, and remove an employee. `onEnded` gets the account whose session has ended. */
export function sessionRoutes(onEnded: (id: string) => unknown): Router {
  return Router()
    .get('/accounts', (_request, response) => response.json(sql.all`SELECT * FROM accounts`))
    .get('/session', (request, response) => response.json(accountOf(request)))
    .post('/session', (request, response) => {
      const token = randomUUID()
      const id = String(request.body?.id)
      const { changes } = sql.run`INSERT INTO sessions SELECT ${token}, id FROM accounts WHERE id = ${id}`
      if (!changes) return response.status(401).json({ message: 'There is no such account' })
      return response
        .cookie('customers', token, { httpOnly: true, sameSite: 'lax', maxAge: 30 * 86_400_000 })
        .json(null)
    })
    .delete('/session', (request, response) => {
      const session = sql.get`DELETE FROM sessions WHERE token = ${tokenOf(request)} RETURNING account`
      if (session) onEnded(String(session.account))
      response.clearCookie('customers').json(null)
    })
    .delete('/accounts/:id', (request, response) => {
      const { id } = request.params
      const { changes } =
        sql.run`DELETE FROM accounts WHERE id = ${id} AND company = ${accountOf(request)?.company ?? null}`
      if (!changes) return response.status(404).json({ message: 'You have no such colleague' })
      onEnded(id)
      return response.json(null)
    })
}

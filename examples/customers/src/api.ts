/** The calls of the backend. A refusal rejects with an error that has the answer's `status`. */
import type { Account, Customer, Saved, Summary } from '../server/shapes.ts'

async function call<T>(method: string, path: string, body?: object): Promise<T> {
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(`/api/${path}`, { method, headers, body: body ? JSON.stringify(body) : null })
  if (response.ok) return response.json()
  const { message } = await response.json().catch(() => ({ message: response.statusText }))
  throw Object.assign(new Error(message), { status: response.status })
}

const pathOf = (id: string) => `customers/${encodeURIComponent(id)}`

export const api = {
  accounts: () => call<Account[]>('GET', 'accounts'),
  me: () => call<Account | null>('GET', 'session'),
  logIn: (id: string) => call('POST', 'session', { id }),
  logOut: () => call('DELETE', 'session'),
  list: () => call<Summary[]>('GET', 'customers'),
  load: (id: string) => call<Saved>('GET', pathOf(id)),
  save: (id: string, values: Customer, version: unknown) => call<Saved>('PUT', pathOf(id), { values, version }),
  delete: (id: string) => call('DELETE', pathOf(id)),
}

/** The calls of the backend. */
import type { Account, Customer, Refusal, Saved, Summary } from '../server/shapes.ts'

/** Its message is for the person. Its `status` tells Comity what to do, and is 0 without an answer. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    readonly refusal: Refusal,
  ) {
    super(refusal.message)
  }
}

async function call<T>(method: string, path: string, body?: object): Promise<T> {
  // A bad line can stay silent for minutes.
  const patience = new AbortController()
  setTimeout(() => patience.abort(), 30_000)
  const response = await fetch(`/api/${path}`, {
    method,
    headers: { 'content-type': 'application/json' },
    body: body ? JSON.stringify(body) : null,
    signal: patience.signal,
  }).catch(() => {
    throw new ApiError(0, { message: 'The server cannot be reached' })
  })
  if (response.ok) return response.json()
  throw new ApiError(response.status, await response.json().catch(() => ({ message: 'The server has a problem' })))
}

const pathOf = (id: string) => `customers/${encodeURIComponent(id)}`

export const api = {
  accounts: () => call<Account[]>('GET', 'accounts'),
  me: () => call<Account | null>('GET', 'session'),
  logIn: (id: string) => call('POST', 'session', { id }),
  logOut: () => call('DELETE', 'session'),
  list: () => call<Summary[]>('GET', 'customers'),
  load: (id: string) => call<Saved>('GET', pathOf(id)),
  create: (values: Customer) => call<Saved & { id: string }>('POST', 'customers', { values }),
  save: (id: string, values: Customer, version: unknown) => call<Saved>('PUT', pathOf(id), { values, version }),
  delete: (id: string) => call('DELETE', pathOf(id)),
}

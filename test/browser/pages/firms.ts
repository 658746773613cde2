/** The firms of a backend that the test answers, with the logins and the room of examples/customers. */
import { openRoom } from 'comity/app'
import { recordsOf } from 'comity/records'

export async function call(path: string, init?: RequestInit) {
  const response = await fetch(`/api/firms${path}`, { headers: { 'content-type': 'application/json' }, ...init })
  if (!response.ok) throw Object.assign(new Error(await response.text()), { status: response.status })
  return response.json()
}

/** Each test has a room of its own, in which no closed browser still has a lock. */
const room = openRoom(`${new URLSearchParams(location.search).get('room')}`, { login: true })

export const customers = recordsOf(room, 'firm', {
  load: (id: string | number) => call(`/${id}`),
  save: (id, values, version) => call(`/${id}`, { method: 'PUT', body: JSON.stringify({ values, version }) }),
})

/** The routes of examples/customers, as a page without its client calls them. */
export const customerId = new URLSearchParams(location.search).get('id') ?? ''

async function call(id: string, init: RequestInit = {}) {
  const response = await fetch(`/api/customers/${id}`, { headers: { 'content-type': 'application/json' }, ...init })
  if (!response.ok) throw response
  return response.json()
}

export const backend = {
  load: (id: string) => call(id),
  save: (id: string, values: object, version: unknown) =>
    call(id, { method: 'PUT', body: JSON.stringify({ values, version }) }),
}

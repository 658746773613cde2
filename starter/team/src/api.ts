/** The server has refused a request, or is out of reach. The message is for the user. */
export class ApiError extends Error {
  /** A name of `server/refusals.ts`, or `offline`. */
  readonly reason: string

  constructor(reason: string, message: string) {
    super(message)
    this.reason = reason
  }
}

/** Calls a route below `/api`. A `Blob` is sent as it is, and another body as JSON. Rejects with `ApiError`. */
export async function api<T>(method: 'GET' | 'POST' | 'DELETE', path: string, body?: object): Promise<T> {
  const content =
    body instanceof Blob
      ? { body }
      : body && { body: JSON.stringify(body), headers: { 'Content-Type': 'application/json' } }
  const response = await fetch(`/api${path}`, { method, ...content }).catch(failOffline)
  // A proxy answers for a stopped server, but not in JSON.
  const answer = await response.json().catch(failOffline)
  if (!response.ok) throw new ApiError(answer.error ?? answer.code, answer.message)
  return answer
}

function failOffline(): never {
  throw new ApiError('offline', 'The server is out of reach. Try again later.')
}

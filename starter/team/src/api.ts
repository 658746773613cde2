/** How long a request for data may take, ms. On a network that drops packets, a browser alone waits for minutes. */
const answerMs = 15_000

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
  const late = new AbortController()
  if (method === 'GET') setTimeout(() => late.abort(), answerMs)
  const response = await fetch(`/api${path}`, { method, signal: late.signal, ...content }).catch(failOffline)
  // A proxy answers for a stopped server, or has a lower limit for uploads, but does not say so in JSON.
  const answer = await response.json().catch(response.status === 413 ? failTooLarge : failOffline)
  if (!response.ok) throw new ApiError(answer.error ?? answer.code, answer.message)
  return answer
}

function failTooLarge(): never {
  throw new ApiError('too-large', 'This is too large for the server.')
}

function failOffline(): never {
  throw new ApiError('offline', 'The server is out of reach. Try again later.')
}

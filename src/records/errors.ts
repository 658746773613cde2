/** The error of `comity/records`, and what an error of the app's backend means. */
import { ComityError } from '../client/comity-error.js'

/** A record could not be loaded or saved. Its `code` is `record`. */
export class RecordError extends ComityError {
  override readonly name = 'RecordError'
  /**
   * - `malformed`: an answer of `load` or `save`, or a value of the form, is not what a record can hold.
   * - `deleted`: the backend no longer has the record.
   * - `timeout`: `load` or `save` has not answered.
   * - `backend`: it has failed in another page, or has thrown something that is no `Error`, which is the `cause`.
   */
  readonly reason: 'malformed' | 'deleted' | 'timeout' | 'backend'
  /** The place of a malformed value, such as `version` or `values.contacts.0.since`. */
  readonly field: string | undefined

  constructor(reason: RecordError['reason'], message: string, more: { field?: string; cause?: unknown } = {}) {
    super('record', message, more)
    this.reason = reason
    this.field = more.field
  }
}

/** `source` names the call or the form that gave the value. */
export function malformed(source: string, field: string, expected: string, found: string): RecordError {
  return new RecordError('malformed', `${source}: ${field} has to be ${expected}, got ${found}`, { field })
}

/** The HTTP status of a `Response`, or of an error of the usual clients. */
export function statusOf(error: unknown): number | undefined {
  const { status, statusCode, response } = Object(error)
  return [status, statusCode, response?.status].find((one) => Number.isInteger(one) && one >= 100)
}

/** True if the same call may succeed later. An error without a status may also be the app's own refusal. */
export function isPassing(error: unknown): boolean {
  if (error instanceof RecordError && error.reason !== 'backend') return error.reason === 'timeout'
  const status = statusOf(error)
  if (status) return status >= 500 || [401, 408, 425, 429].includes(status)
  // `fetch` throws a TypeError, and a hotspot's page in place of JSON a SyntaxError. The codes are those of axios.
  const isOfNetwork = (one: { name?: unknown; code?: unknown; status?: unknown }): boolean =>
    one.status === 0 ||
    /^(Type|Syntax|Abort|Timeout|Network)Error$/.test(`${one.name}`) ||
    /^(ERR_NETWORK|ECONNABORTED|ETIMEDOUT)$/.test(`${one.code}`)
  return globalThis.navigator?.onLine === false || [error, Object(error).cause].map(Object).some(isOfNetwork)
}

/** The error itself, or one with a message for anything else that was thrown. */
export function asError(thrown: unknown): Error {
  if (thrown instanceof Error) return thrown
  const { message, statusText } = Object(thrown)
  const text = [message, thrown].find((one) => typeof one === 'string') ?? [statusOf(thrown), statusText].join(' ')
  return new RecordError('backend', text.trim(), { cause: thrown })
}

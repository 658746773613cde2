/** What an error of the app's backend means: its status, its reason, and when to try again. */
import { RecordError } from './errors.js'
import { isGroup } from './values.js'

/** A longer reason is cut to this many code units. */
const reasonMax = 300
/** A longer `Retry-After` is cut to this, ms, so that a wrong one does not end a save. */
const retryAfterMax = 3_600_000

/** Supabase's errors have only PostgREST's code, or that of PostgreSQL. */
const statusByCode: readonly (readonly [code: RegExp, status: number])[] = [
  // No row has matched, as with `.eq('version', version).single()`.
  [/^PGRST116$/, 409],
  [/^PGRST30[1-3]$/, 401],
  [/^(PGRST00\d|(08|40|53|57)[\dP]\d\d)$/, 503],
]

/** The reasons that answers have had in their bodies, by what the app has thrown. */
const reasons = /* @__PURE__ */ new WeakMap<object, string>()

/** The answer in an error of axios, ky or tRPC, or of Supabase's functions, or else the error itself. */
function answerOf(error: unknown): Partial<Response> & { readonly data?: unknown } {
  const { response, context, meta } = Object(error)
  return [response, context, meta?.response].find((one) => one?.headers) ?? Object(error)
}

/** An app may throw the whole result of a call of Supabase. */
function detailsOf(error: unknown): { readonly code?: string; readonly details?: string } {
  return Object(Object(error).error ?? error)
}

/** The HTTP status of a `Response`, or of an error of the usual clients. A redirect to a page counts as 401. */
export function statusOf(error: unknown): number | undefined {
  const { status, statusCode, response, data } = Object(error)
  const { code = '' } = detailsOf(error)
  const answer = answerOf(error)
  const isPage = answer.headers?.get?.('content-type')?.includes('html')
  if (answer.type === 'opaqueredirect' || (answer.redirected && isPage && Number(answer.status) < 500)) return 401
  // The status of a batch of tRPC is not that of its calls.
  const all = [
    data?.httpStatus,
    status,
    statusCode,
    response?.status,
    answer.status,
    Number(/^PT(\d+)$/.exec(code)?.[1]),
  ]
  return statusByCode.find(([one]) => one.test(code))?.[1] ?? all.find((one) => Number.isInteger(one) && one >= 100)
}

/** True if the backend has no such record. */
export function isMissing(error: unknown): boolean {
  const { code, details = '' } = detailsOf(error)
  return code === 'PGRST116' ? / 0 rows/.test(details) : [404, 410].includes(statusOf(error) ?? 0)
}

/** True if the same call may succeed later. An error without a status may also be the app's own refusal. */
export function isPassing(error: unknown): boolean {
  if (error instanceof RecordError && error.reason !== 'backend') return error.reason === 'timeout'
  const status = statusOf(error)
  if (status) return status >= 500 || [401, 408, 425, 429].includes(status)
  // `fetch` throws a TypeError, and a hotspot's page in place of JSON a SyntaxError. The codes are those of axios.
  // Supabase has such a name, or such a page, as its message.
  const isOfNetwork = (one: { name?: unknown; code?: unknown; status?: unknown; message?: unknown }): boolean =>
    one.status === 0 ||
    /^(Type|Syntax|Abort|Timeout|Network|FunctionsFetch)Error$/.test(`${one.name}`) ||
    /^(ERR_NETWORK|ECONNABORTED|ETIMEDOUT)$/.test(`${one.code}`) ||
    /^\s*((Type|Abort|Timeout|Fetch)Error:|<(!doctype|html))/i.test(`${one.message}`)
  return globalThis.navigator?.onLine === false || [error, Object(error).cause].map(Object).some(isOfNetwork)
}

/** The pause that the answer asks for in `Retry-After`, ms, or 0. `now` is in ms since 1970. */
export function retryAfterOf(error: unknown, now: number): number {
  const { headers } = answerOf(error)
  const text = headers?.get?.('retry-after') ?? ''
  // The browser's clock may differ from the backend's.
  const ms = /^\d+$/.test(text)
    ? 1_000 * Number(text)
    : Date.parse(text) - (Date.parse(`${headers?.get?.('date')}`) || now)
  return Math.min(Math.max(ms || 0, 0), retryAfterMax)
}

/** Reads the body of the answer for `reasonOf`, and leaves it readable for the app. Never rejects. */
export async function readReason(error: unknown): Promise<void> {
  const answer = answerOf(error)
  const isUnread = answer.clone && !answer.bodyUsed
  const body = await (async (): Promise<unknown> => (isUnread ? answer.clone?.().text() : answer.data))().catch(
    () => '',
  )
  // The app's own error, and that of tRPC, has the reason as its message.
  const isWrapped = answer !== error && !Object(error).shape
  const reason = textIn(error instanceof Error && !isWrapped ? error.message : (body ?? Object(error).error))
  if (reason) reasons.set(error as object, reason.length > reasonMax ? `${reason.slice(0, reasonMax)}…` : reason)
}

/** The backend's own words, or else the error's message. */
export function reasonOf(error: Error): string {
  return reasons.get(error) ?? error.message
}

/** The error itself, or one with a message for anything else that was thrown. */
export function asError(thrown: unknown): Error {
  if (thrown instanceof Error) return thrown
  const { message, statusText } = Object(thrown)
  const given = [reasons.get(thrown as object), message, thrown].find((one) => typeof one === 'string')
  return new RecordError('backend', (given ?? [statusOf(thrown), statusText].join(' ')).trim(), { cause: thrown })
}

/** The sentences in a body of the usual frameworks: under a known key, in a list, or by the name of their field. */
function textIn(body: unknown): string {
  if (Array.isArray(body)) return body.map(textIn).filter(Boolean).join(' ')
  if (isGroup(body)) {
    const known = ['errors', 'detail', 'message', 'msg', 'error', 'non_field_errors'].map((key) => textIn(body[key]))
    const ofFields = Object.entries(body).flatMap(([field, one]) =>
      Array.isArray(one) ? `${field}: ${textIn(one)}` : [],
    )
    return known.find(Boolean) ?? (ofFields.join(' ') || textIn(body['title']))
  }
  if (typeof body !== 'string' || /^\s*</.test(body)) return ''
  try {
    return textIn(JSON.parse(body))
  } catch {
    return body.trim()
  }
}

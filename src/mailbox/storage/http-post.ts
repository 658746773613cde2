/** One HTTP request to a server's mailboxes, and what each failure means for the page. */
import { concatBytes } from '@noble/hashes/utils.js'
import {
  type AnswerHead,
  headEnd,
  headLine,
  mailboxContentType,
  type RequestHead,
  uploadBytesPerMsMin,
} from '../../signaling/mailbox-protocol.js'
import { MailboxError, type MailboxReason } from '../error.js'
import type { Target } from './address.js'

/** A request fails after this long without a byte, ms. TCP has repeated a lost segment several times by then. */
export const silenceMax = 15_000
/** The bytes that a browser lets outlive a page, for all its requests together. */
const keepaliveQuota = 65_536
/** The longest head of an answer, bytes: a list of 15,000 copies. */
const headBytesMax = 2 ** 20

/** The bytes of this page's requests with `keepalive` that are under way. */
let keptAlive = 0

export type OnProgress = (received: number, total: number) => void
/** Gets the bytes that have followed an answer's head so far. */
export type OnBytes = (bytes: Uint8Array, head: AnswerHead) => void

export interface Answer {
  readonly head: AnswerHead
  readonly copy: Uint8Array | undefined
}

/** Calls `fetch` before it returns. Rejects only with `MailboxError`, also for a refusal. */
export async function post(
  { url, ...login }: Target,
  head: RequestHead,
  copy?: Uint8Array,
  onProgress?: OnBytes,
): Promise<Answer> {
  // The query may have a credential.
  const name = `the mailbox at ${url.split('?')[0]}`
  const body = concatBytes(new TextEncoder().encode(headLine(head)), copy ?? new Uint8Array())
  const stop = new AbortController()
  const abort = (): void => stop.abort()
  // `fetch` shows no progress of an upload. So a large one gets the time that it takes on the slowest line.
  let timer = setTimeout(abort, Math.max(silenceMax, body.length / uploadBytesPerMsMin))
  const onBytes = (): void => {
    clearTimeout(timer)
    timer = setTimeout(abort, silenceMax)
  }
  const isLast = head.type === 'put' && (head.to ?? head.bytes) === head.bytes
  const kept = isLast && keptAlive + body.length <= keepaliveQuota ? body.length : 0
  // `authorize` and `origins` get the same cookies and origin as from the page's WebSocket.
  const init = { method: 'POST', credentials: 'include', referrerPolicy: 'origin', signal: stop.signal } as const
  // Chromium copies an array for an attached debugger, in one long task. A closing page hands its few bytes over directly.
  const sent = body.length > keepaliveQuota ? new Blob([body as BlobPart]) : (body as BodyInit)
  const send = (keepalive: boolean): Promise<Response> => fetch(url, { ...init, ...login, body: sent, keepalive })
  keptAlive += kept
  try {
    // The server may just have closed an idle socket, or the app's own beacons may have used up the quota.
    const response = await send(kept > 0).catch(() => send(false))
    onBytes()
    if (!response.headers.get('content-type')?.startsWith(mailboxContentType))
      throw strangerError(name, response.status)
    const answer = await readAnswer(response, onBytes, onProgress)
    if (response.ok) return answer
    const { message, refused: refusal } = answer.head
    throw new MailboxError(reasonOf(answer.head, response.status), `${name} refuses: ${message}`, { refusal })
  } catch (cause) {
    const what = stop.signal.aborted ? 'does not answer in time' : 'cannot be reached, or its server has no mailboxes'
    abort()
    throw cause instanceof MailboxError ? cause : new MailboxError('unreachable', `${name} ${what}`, { cause })
  } finally {
    keptAlive -= kept
    clearTimeout(timer)
  }
}

/** Rejects if the answer is cut short. The page must not take the stored copy for damaged then, and replace it. */
async function readAnswer(response: Response, onBytes: () => void, onProgress?: OnBytes): Promise<Answer> {
  const reader = response.body?.getReader()
  const next = async (): Promise<Uint8Array | undefined> => {
    const piece = (await reader?.read())?.value
    onBytes()
    return piece
  }
  let start: Uint8Array = new Uint8Array()
  while (!start.includes(headEnd)) {
    const piece = await next()
    if (!piece || start.length > headBytesMax) throw new Error('expected a line of JSON')
    start = concatBytes(start, piece)
  }
  const end = start.indexOf(headEnd)
  const head: AnswerHead = JSON.parse(new TextDecoder().decode(start.subarray(0, end)))
  const copy = new Uint8Array(head.bytes ?? 0)
  let received = 0
  for (let piece: Uint8Array | undefined = start.subarray(end + 1); piece; piece = await next()) {
    copy.set(piece, received)
    received += piece.length
    if (copy.length > 0) onProgress?.(copy.subarray(0, received), head)
  }
  if (received < copy.length) throw new Error(`expected ${copy.length} bytes, got ${received}`)
  return { head, copy: head.bytes === undefined ? undefined : copy }
}

/** Goes by the status where it can, since a newer server may have more refusals. */
function reasonOf({ refused }: AnswerHead, status: number): MailboxReason {
  if (refused === 'damaged' || refused === 'no-mailbox') return refused
  if (status === 403) return 'denied'
  if (status === 413) return 'too-large'
  return status === 429 || status === 507 ? 'limit' : 'unreachable'
}

/** For the answer of a proxy, a static host, or a server without mailboxes. */
function strangerError(name: string, status: number): MailboxError {
  const error = (reason: MailboxReason, what: string): MailboxError =>
    new MailboxError(reason, `${name} ${what} (HTTP ${status})`)
  if (status === 413)
    return error(
      'too-large',
      'has a proxy that refuses a copy of this size: raise its limit, in nginx client_max_body_size',
    )
  if (status === 401 || status === 403) return error('denied', 'has a proxy or host that refuses this page')
  if (status === 429) return error('limit', 'has a proxy or host that takes no more requests now')
  if (status === 408 || (status >= 500 && status !== 501)) return error('unreachable', 'cannot be reached')
  return error('no-mailbox', 'does not exist: start its server with --mailbox DIRECTORY, or with the option mailbox')
}

/** Carries mailbox requests and answers over Node's HTTP. */
import type { EventEmitter } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Read } from './body.js'
import type { MailboxAnswer } from './handler.js'

/** A download is written in pieces of this many bytes, to see that it moves. The slowest line takes 52 s for one. */
const pieceBytes = 256 * 1024

/**
 * Offers each request of the server to `take`, and hides it from all listeners if that returns true. One more listener
 * would not do, since Express and Vite answer each request that they get. Returns the function that ends this.
 */
export function interceptRequests(
  server: EventEmitter,
  take: (request: IncomingMessage, response: ServerResponse) => boolean,
): () => void {
  const { emit } = server
  let isActive = true
  const intercept = (event: string | symbol, ...args: unknown[]): boolean =>
    (isActive && event === 'request' && take(args[0] as IncomingMessage, args[1] as ServerResponse)) ||
    emit.call(server, event, ...args)
  server.emit = intercept
  return () => {
    isActive = false
    if (server.emit === intercept) server.emit = emit
  }
}

/** Takes the body from the socket only as fast as it is read. */
export function readerOf(request: IncomingMessage): Read {
  const pieces: AsyncIterator<Uint8Array, undefined> = request[Symbol.asyncIterator]()
  return async () => (await pieces.next()).value
}

/** Sends the answer, and cuts a client that takes no piece of it for `pieceMs`. */
export function sendAnswer(response: ServerResponse, answer: MailboxAnswer, pieceMs: number): void {
  const { status, headers, head, copy } = answer
  const { complete, httpVersionMajor } = response.req
  response.writeHead(status, {
    ...headers,
    'content-length': Buffer.byteLength(head) + (copy?.length ?? 0),
    // The rest of the request is not read.
    ...(!complete && httpVersionMajor === 1 && { connection: 'close' }),
  })
  if (!copy) return void response.end(head)
  const timer = setTimeout(() => response.destroy(), pieceMs).unref()
  response.once('close', () => clearTimeout(timer))
  const writeFrom = (start: number): void => {
    const end = start + pieceBytes
    timer.refresh()
    if (end >= copy.length) response.end(copy.subarray(start))
    else response.write(copy.subarray(start, end), (error) => error || writeFrom(end))
  }
  response.write(head)
  writeFrom(0)
}

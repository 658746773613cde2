/** A page's first request to a box (X16). It needs no peer, and the mailbox later takes its copies instead of loading them. */
import { ahead, type SentList } from '../../shared/ahead.js'
import { replacesMax } from '../../shared/mailbox.js'
import { type AnswerHead, headEnd, headLine } from '../../signaling/mailbox-protocol.js'
import { targetOf } from './address.js'

/** The request is given up after this long without a byte, ms, as any other of the mailbox. */
const silenceMax = 15_000

export interface FirstListOptions {
  /** The server's URL, in any form that the option `signaling` takes. Only a server that the room meets at knows its keepers. */
  readonly url: string | URL
  readonly address: string
  readonly box: string
  readonly token?: string | undefined
  /** By their ids, the copies that the browser has already. The server does not send those. */
  readonly has?: ReadonlyMap<string, Uint8Array> | undefined
  /** Called once, when the answer's head has come or the request has failed. */
  readonly onAnswer?: (() => void) | undefined
}

/** The copies of a first list, from the moment in which its head has come. */
export interface Brought {
  /** By id, the lengths of those that the mailbox has not taken yet. */
  readonly sizes: Map<string, number>
  /** Resolves when the answer has ended. After a break it has only the bytes that have come. Never rejects. */
  readonly copies: Promise<Map<string, Uint8Array>>
  onProgress?: ((received: number, total: number) => void) | undefined
}

/** By the names of their boxes. */
export const brought: Map<string, Brought> = /* @__PURE__ */ new Map()

/**
 * All copies of the box by their ids, in the order of arrival, and not checked yet. Undefined unless the server says that
 * no keeper has the room, and sends them all. Never rejects.
 */
export async function firstList(options: FirstListOptions): Promise<ReadonlyMap<string, Uint8Array> | undefined> {
  const answer = await begin(options).catch(() => undefined)
  options.onAnswer?.()
  if (!answer) return undefined
  const copies = await answer.copies
  if (answer.sizes.some(([id, bytes]) => copies.get(id)?.length !== bytes)) return undefined
  const all = new Map<string, Uint8Array>()
  for (const id of answer.ids) {
    const copy = copies.get(id) ?? options.has?.get(id)
    if (!copy) return undefined
    all.set(id, copy)
  }
  return all.size > 0 ? all : undefined
}

type Sizes = NonNullable<AnswerHead['copies']>

interface Begun {
  readonly ids: readonly string[]
  readonly sizes: Sizes
  readonly copies: Brought['copies']
}

async function begin(options: FirstListOptions): Promise<Begun | undefined> {
  const { response, stop } = await send(options)
  const patiently = <T>(step: Promise<T> | undefined): Promise<T | undefined> => {
    const timer = setTimeout(() => stop.abort(), silenceMax)
    return Promise.resolve(step).finally(() => clearTimeout(timer))
  }
  const reader = (await patiently(response))?.body?.getReader()
  const next = async (): Promise<Uint8Array | undefined> => (await patiently(reader?.read()))?.value
  const decoder = new TextDecoder()
  let [line, end, piece]: [string, number, Uint8Array | undefined] = ['', -1, undefined]
  while (end === -1) {
    piece = await next()
    if (!piece) return undefined
    end = piece.indexOf(headEnd)
    line += decoder.decode(end === -1 ? piece : piece.subarray(0, end))
  }
  const { isUnkept, ids = [], copies: sizes, bytes = 0 }: AnswerHead = JSON.parse(line)
  if (!sizes) return isUnkept && { ids, sizes: [], copies: Promise.resolve(new Map()) }
  const all = new Uint8Array(bytes)
  let received = 0
  const read = async (): Promise<void> => {
    for (piece = piece?.subarray(end + 1); piece; piece = await next()) {
      all.set(piece, received)
      received += piece.length
      entry.onProgress?.(received, bytes)
    }
  }
  const split = (): Map<string, Uint8Array> => {
    let at = 0
    return new Map(
      sizes.map(([id, length]) => {
        at += length
        return [id, all.slice(at - length, Math.min(at, received))]
      }),
    )
  }
  const entry: Brought = { sizes: new Map(sizes), copies: Promise.resolve().then(read).then(split, split) }
  brought.set(options.box, entry)
  return isUnkept && { ids, sizes, copies: entry.copies }
}

/** The script of `comity/vite` may have sent the same request. */
async function send({ url: server, address, box, token, has: known }: FirstListOptions): Promise<SentList> {
  const has = [...(known?.keys() ?? [])].slice(0, replacesMax)
  const { url, ...login } = targetOf(server)
  const body = headLine({ type: 'list', room: address, box, has, isFirst: true, token: token || undefined })
  const page = ahead()
  const sent = await page.list
  if (page.list && sent?.url === url && sent.body === body) {
    page.list = undefined
    return sent
  }
  const stop = new AbortController()
  const init = { method: 'POST', credentials: 'include', referrerPolicy: 'origin', signal: stop.signal } as const
  return { url, body, stop, response: fetch(url, { ...init, ...login, body }) }
}

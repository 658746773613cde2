/** Sends files with brotli once that is made, and until then with gzip, which it makes while it sends. */
import type { Stats } from 'node:fs'
import { open } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { extname } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'
import { BrotliCopies } from './brotli.js'

/** The types of the files that shrink, by their extension. Images, fonts and videos are compressed already. */
const types: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.mjs': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.json': 'application/json; charset=utf-8',
  '.map': 'application/json; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.wasm': 'application/wasm',
}
/** The smallest file that is compressed, bytes. A smaller one fits into one packet anyway. */
const bytesMin = 1_024
/** Requests with these headers refer to the bytes or the date of the plain file. */
const plainHeaders = ['range', 'if-match', 'if-unmodified-since']

export class CompressedSender {
  readonly #brotli = new BrotliCopies()
  #freeStreams: number

  /** `streamsMax`: the most files at once. zlib takes 256 KiB for each, and twenty browsers open 120 connections. */
  constructor(streamsMax = 128) {
    this.#freeStreams = streamsMax
  }

  /**
   * Answers a GET or HEAD for the file at `path`, whose content `tag` names. Resolves with false if the caller has to
   * send the plain file, and has then set only `Vary`. Rejects if the connection or the disk fails during the answer.
   */
  async send(
    request: IncomingMessage,
    response: ServerResponse,
    path: string,
    stats: Stats,
    tag: string,
  ): Promise<boolean> {
    const type = types[extname(path).toLowerCase()]
    if (!type || stats.size < bytesMin) return false
    response.setHeader('vary', 'accept-encoding')
    if (plainHeaders.some((name) => name in request.headers)) return false
    const [takesBrotli, takesGzip] = [accepts(request, 'br'), accepts(request, 'gzip', '*')]
    const copy = takesBrotli ? this.#brotli.get(path, stats) : undefined
    const etagOf = (encoding: string): string => `W/"${tag}-${encoding}"`
    // A browser keeps the encoding that it has, also after a restart of this server.
    const etags = [...(takesBrotli ? [etagOf('br')] : []), ...(takesGzip ? [etagOf('gzip')] : [])]
    const cached = etags.find((etag) => hasCached(request, etag))
    const encoding = copy ? 'br' : 'gzip'
    const headers = { etag: etagOf(encoding), 'content-type': type, 'content-encoding': encoding }
    if (cached) response.writeHead(304, { etag: cached }).end()
    // Node sends no body for HEAD.
    else if (copy) response.writeHead(200, { ...headers, 'content-length': copy.length }).end(copy)
    else if (!takesGzip) return false
    else if (request.method === 'HEAD') response.writeHead(200, headers).end()
    else return this.#stream(path, response, headers)
    return true
  }

  async #stream(path: string, response: ServerResponse, headers: Record<string, string>): Promise<boolean> {
    if (this.#freeStreams === 0) return false
    this.#freeStreams -= 1
    const file = await open(path).catch(() => null)
    try {
      if (file) await pipeline(file.createReadStream(), createGzip(), response.writeHead(200, headers))
      return file !== null
    } finally {
      this.#freeStreams += 1
      // `pipeline` leaves it open if the visitor has left already, and Node ends a process that collects an open file.
      await file?.close()
    }
  }
}

/** The first of `names` that has an entry decides, and `q=0` refuses. */
function accepts({ headers }: IncomingMessage, ...names: string[]): boolean {
  const entries = String(headers['accept-encoding']).toLowerCase().replace(/\s/g, '').split(',')
  const entryOf = (name: string): string | undefined => entries.find((entry) => entry.split(';')[0] === name)
  const entry = names.map(entryOf).find(Boolean)
  return entry !== undefined && !/;q=0(\.0*)?$/.test(entry)
}

/** Whether the browser says that it has the answer with that ETag. */
export function hasCached({ headers }: IncomingMessage, etag: string): boolean {
  return (headers['if-none-match'] ?? '').split(',').some((tag) => [etag, '*'].includes(tag.trim()))
}

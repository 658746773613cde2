/** Compresses an app's files while it sends them. It stores nothing, so the next request gets a new build. */
import type { Stats } from 'node:fs'
import { open } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { extname } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGzip } from 'node:zlib'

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

export class GzipSender {
  #freeStreams: number

  /** `streamsMax`: the most files at once. zlib takes 256 KiB for each, and twenty browsers open 120 connections. */
  constructor(streamsMax = 128) {
    this.#freeStreams = streamsMax
  }

  /**
   * Answers a GET or HEAD for the file at `path`. Resolves with false if the caller has to send the plain file, and
   * has then set only `Vary`. Rejects if the connection or the disk fails during the answer.
   */
  async send(request: IncomingMessage, response: ServerResponse, path: string, stats: Stats): Promise<boolean> {
    const type = types[extname(path).toLowerCase()]
    if (!type || stats.size < bytesMin) return false
    response.setHeader('vary', 'accept-encoding')
    if (!acceptsGzip(request) || plainHeaders.some((name) => name in request.headers)) return false
    const etag = `W/"${stats.size}-${stats.mtimeMs}-gzip"`
    const headers = { etag, 'content-type': type, 'content-encoding': 'gzip' }
    if (hasCached(request, etag)) response.writeHead(304, { etag }).end()
    else if (request.method === 'HEAD') response.writeHead(200, headers).end()
    else return this.#stream(path, response, headers)
    return true
  }

  async #stream(path: string, response: ServerResponse, headers: Record<string, string>): Promise<boolean> {
    if (this.#freeStreams === 0) return false
    this.#freeStreams -= 1
    try {
      const file = await open(path).catch(() => null)
      if (file) await pipeline(file.createReadStream(), createGzip(), response.writeHead(200, headers))
      return file !== null
    } finally {
      this.#freeStreams += 1
    }
  }
}

/** An entry for gzip overrides `*`, and `q=0` refuses. */
function acceptsGzip({ headers }: IncomingMessage): boolean {
  const entries = String(headers['accept-encoding']).toLowerCase().replace(/\s/g, '').split(',')
  const entryOf = (name: string): string | undefined => entries.find((entry) => entry.split(';')[0] === name)
  const entry = entryOf('gzip') ?? entryOf('*')
  return entry !== undefined && !/;q=0(\.0*)?$/.test(entry)
}

function hasCached({ headers }: IncomingMessage, etag: string): boolean {
  return (headers['if-none-match'] ?? '').split(',').some((tag) => [etag, '*'].includes(tag.trim()))
}

/** Serves the files of one directory: nothing outside it, no link that leads out of it, and no dot files. */
import type { Stats } from 'node:fs'
import { realpath, stat } from 'node:fs/promises'
import { type IncomingMessage, type RequestListener, type ServerResponse, STATUS_CODES } from 'node:http'
import { basename, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path'
import { CompressedSender } from '../../signaling/files/compressed.js'
import { ContentTags } from '../../signaling/files/tags.js'
import { preloadsOf } from './preloads.js'
import { send } from './send.js'

/**
 * The types of the files that Unity builds with `.br` or `.gz` appended, and that the browser has to unpack. Any other
 * compressed file is a download, which keeps its bytes.
 */
const packedTypes = {
  '.wasm': 'application/wasm',
  '.js': 'text/javascript; charset=utf-8',
  '.data': 'application/octet-stream',
  '.symbols.json': 'application/json; charset=utf-8',
}
const encodings = { '.br': 'br', '.gz': 'gzip' }

export interface FileOptions {
  /** The path of the signaling server, which has the library's files. */
  readonly signalPath?: string
  /** The most files that are compressed at once. */
  readonly gzipStreams?: number
}

/**
 * A path that ends with `/` means its `index.html`. A navigation to a path without a file gets the directory's own
 * `index.html`, for the routes of a single-page app. Everything else that is not served is a 404.
 */
export async function serveFiles(
  directory: string,
  { signalPath, gzipStreams }: FileOptions = {},
): Promise<RequestListener> {
  const compressed = new CompressedSender(gzipStreams)
  const tags = new ContentTags()
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    if (request.method !== 'GET' && request.method !== 'HEAD') return end(response, 405, { allow: 'GET, HEAD' })
    const [, path = '', query = ''] = /^([^?]*)(.*)$/s.exec(request.url ?? '') ?? []
    const names = namesOf(path.endsWith('/') ? `${path}index.html` : path)
    if (names === null) return end(response, 404)
    // No file has a separator in its name, but a route may.
    const found = names.some((name) => /[/\\]/.test(name)) ? 'missing' : await find(directory, names)
    const isRoute = found === 'missing' && isNavigation(request)
    const stats = isRoute ? await find(directory, ['index.html']) : found
    if (typeof stats === 'string') return end(response, 404)
    const encoded = isRoute ? '/index.html' : `/${names.map(encodeURIComponent).join('/')}`
    if (stats.isDirectory() && !isRoute && !path.endsWith('/'))
      return end(response, 302, { location: `${encoded}/${query}` })
    // Reading a pipe or a device might never end.
    if (!stats.isFile()) return end(response, 404)
    // A browser asks each time whether its copy is current, so that a reload shows a new build.
    response.setHeader('cache-control', 'no-cache').setHeader('x-content-type-options', 'nosniff')
    const file = join(directory, decodeURIComponent(encoded))
    const tag = await tags.get(file, stats)
    const link = signalPath && (await preloadsOf(file, stats, signalPath))
    if (link) response.setHeader('link', link)
    if (await compressed.send(request, response, file, stats, tag)) return
    nameEncoding(response, encoded)
    response.setHeader('etag', `"${tag}"`)
    // Without a date in the answer, no date in `If-Modified-Since` or `If-Range` confirms an old copy.
    send(request, encoded, { root: directory, index: false, lastModified: false }).pipe(response)
  }
  return (request, response) => {
    request.resume()
    answer(request, response).catch(() => response.destroy())
  }
}

function nameEncoding(response: ServerResponse, path: string): void {
  for (const [inner, type] of Object.entries(packedTypes))
    for (const [outer, encoding] of Object.entries(encodings))
      if (path.endsWith(inner + outer)) response.setHeader('content-type', type).setHeader('content-encoding', encoding)
}

/** A path behind a link that leads out is `refused` even without a file, so that no answer tells what exists there. */
async function find(directory: string, names: readonly string[]): Promise<Stats | 'missing' | 'refused'> {
  const path = join(directory, ...names)
  return (await isServed(directory, path)) ? stat(path).catch(() => 'missing' as const) : 'refused'
}

/** Only a navigation and a `fetch` ask for HTML, and a `fetch` has the mode `cors` or `no-cors`. */
function isNavigation({ headers }: IncomingMessage): boolean {
  return Boolean(headers.accept?.includes('text/html')) && !headers['sec-fetch-mode']?.endsWith('cors')
}

/** Whether `path`, with all links followed, is `directory` or lies in it, and not below a name with a dot. Neither has to exist. */
export async function isServed(directory: string, path: string): Promise<boolean> {
  // A build may replace the directory, so its real path is not remembered.
  const way = relative(await realPathOf(resolve(directory)), await realPathOf(resolve(path)))
  return !isAbsolute(way) && !way.split(sep).some((name) => name.startsWith('.'))
}

/** Follows the links in the part of an absolute path that exists. */
async function realPathOf(path: string): Promise<string> {
  try {
    return await realpath(path)
  } catch {
    return dirname(path) === path ? path : join(await realPathOf(dirname(path)), basename(path))
  }
}

/** The most names in a path. It bounds the work for one request, and no app nests its files so deep. */
const depthMax = 64

/** The decoded names of a URL's path. Null if one is malformed, or has a dot at its start or after a separator. */
function namesOf(path: string): string[] | null {
  if (!path.startsWith('/')) return null
  try {
    const names = path.split('/').filter(Boolean).map(decodeURIComponent)
    return names.length > depthMax || names.some((name) => /(^|[/\\])\.|\0/.test(name)) ? null : names
  } catch {
    return null
  }
}

function end(response: ServerResponse, status: number, headers: Record<string, string> = {}): void {
  response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8', 'cache-control': 'no-store', ...headers })
  response.end(`${STATUS_CODES[status]}\n`)
}

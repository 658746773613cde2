/** Offers the files of `dist/browser` to pages without a bundler. They are public, so a page of any origin may load them. */
import { readFile, stat } from 'node:fs/promises'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { join } from 'node:path'
import { CompressedSender, hasCached } from './compressed.js'
import { ContentTags } from './tags.js'

/** The names that `scripts/browser-files.ts` gives. A chunk has the hash of its content in its name. */
const [entryName, chunkName] = [/^(comity\.js|records\.js|THIRD-PARTY-LICENSES\.txt)$/, /^comity-[\w-]+\.js$/]

/** The servers of a process share the compressed copies. */
const [compressed, tags] = [new CompressedSender(), new ContentTags()]

/** The same folder from `src` and from `dist`. A server that is bundled into one file lacks it. */
export function libraryFolder(): string {
  return join(import.meta.dirname ?? '', '../../../dist/browser')
}

/**
 * The name of the library's file that a GET or HEAD of `path` asks for, or undefined. `base` is the server's own path.
 * A server without one answers at each path.
 */
export function libraryFileOf(method: string | undefined, path: string, base: string | undefined): string | undefined {
  const name = path.slice(path.lastIndexOf('/') + 1)
  const isBelow = base === undefined || path === `${base.replace(/\/$/, '')}/${name}`
  const isRead = method === 'GET' || method === 'HEAD'
  return isRead && isBelow && (entryName.test(name) || chunkName.test(name)) ? name : undefined
}

/** Answers with that file, or with 404 as for a chunk of another release. Never rejects. */
export async function sendLibraryFile(request: IncomingMessage, response: ServerResponse, name: string): Promise<void> {
  request.resume()
  await send(request, response, name).catch(() => response.destroy())
}

async function send(request: IncomingMessage, response: ServerResponse, name: string): Promise<void> {
  const path = join(libraryFolder(), name)
  const stats = await stat(path).catch(() => null)
  response.setHeader('access-control-allow-origin', '*')
  response.setHeader('cross-origin-resource-policy', 'cross-origin')
  response.setHeader('x-content-type-options', 'nosniff')
  if (!stats) {
    response.writeHead(404, { 'content-type': 'text/plain; charset=utf-8', 'cache-control': 'no-store' })
    return void response.end(`This server has no ${name} in Comity's folder dist/browser.\n`)
  }
  // An entry names the chunks of its release, which an upgrade removes. So a browser asks each time whether it is current.
  response.setHeader('cache-control', chunkName.test(name) ? 'public, max-age=31536000, immutable' : 'no-cache')
  const tag = await tags.get(path, stats)
  if (await compressed.send(request, response, path, stats, tag)) return
  const etag = `"${tag}"`
  if (hasCached(request, etag)) return void response.writeHead(304, { etag }).end()
  const [bytes, type] = [await readFile(path), name.endsWith('.js') ? 'javascript' : 'plain']
  response.writeHead(200, { etag, 'content-type': `text/${type}; charset=utf-8`, 'content-length': bytes.length })
  response.end(bytes)
}

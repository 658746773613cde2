/**
 * Names the chunks of the library's entries in the answer for a page that loads them. The browser then asks for entry and
 * chunks side by side, which saves a round trip. The page cannot name them itself, since each release has other names.
 */
import type { Stats } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { libraryFolder } from '../../signaling/files/library.js'

/** The largest page that is searched, bytes. Each request reads it. */
const pageBytesMax = 256_000

/** The header `Link` for the file at `path`. Empty unless it is a page that names an entry below `signalPath`. Never rejects. */
export async function preloadsOf(path: string, { size }: Stats, signalPath: string): Promise<string> {
  if (!path.endsWith('.html') || size > pageBytesMax) return ''
  const page = await textOf(path)
  const entries = ['comity.js', 'records.js'].filter((name) => page.includes(`${signalPath}/${name}`))
  const code = await Promise.all(entries.map((name) => textOf(join(libraryFolder(), name))))
  const chunks = new Set(code.join().match(/(?<=(?:from|import)"\.\/)[\w.-]+/g))
  return [...chunks].map((name) => `<${encodeURI(signalPath)}/${name}>; rel=modulepreload`).join(', ')
}

function textOf(path: string): Promise<string> {
  return readFile(path, 'utf8').catch(() => '')
}

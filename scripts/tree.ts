import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** The repository's root. */
export const root = fileURLToPath(new URL('..', import.meta.url))

/** The flag with which Node runs a TypeScript file of the repository. */
export const resolveFlag = `--import=${new URL('resolve.ts', import.meta.url)}`

/** For Vite: resolves `comity` and its entries to their sources. */
export const entryAliases = [
  { find: /^comity((?:\/\w+)*)$/, replacement: `${join(root, 'src').replaceAll('\\', '/')}$1/index.ts` },
]

/** Every TypeScript source below `src/` (declarations aside), by its path there with `/`. */
export function readSources(): Map<string, string> {
  const src = join(root, 'src')
  const files = readdirSync(src, { recursive: true, encoding: 'utf8' })
  const sources = files.filter((file) => file.endsWith('.ts') && !file.endsWith('.d.ts')).sort()
  return new Map(sources.map((file) => [file.replaceAll('\\', '/'), readFileSync(join(src, file), 'utf8')]))
}

/** What users run in a page or copy into one: the demo, the examples and the docs, by their paths from the root with `/`. */
export function readPages(): Map<string, string> {
  const filesIn = (folder: string) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => join(folder, file))
  const files = [
    ...readdirSync(root).filter((file) => file.endsWith('.md')),
    ...['demo', 'docs', 'examples', 'starter'].flatMap(filesIn),
  ]
  const pages = files.filter((file) => /\.(tsx?|js|html|md)$/.test(file)).sort()
  return new Map(pages.map((file) => [file.replaceAll('\\', '/'), readFileSync(join(root, file), 'utf8')]))
}

/** Finds the TypeScript blocks of the documentation. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../scripts/tree.js'

export interface Block {
  /** File and line, such as `docs/reference/locks.md:14`. */
  readonly at: string
  readonly text: string
  readonly extension: 'ts' | 'tsx'
}

/** The folders of `docs/`, one for each kind of reader. */
const parts = ['guide', 'reference', 'servers']

/** The README and the written pages of the manual, as paths from the root. The API index is generated, and is left out. */
export function docPages(): string[] {
  const files = parts.flatMap((part) => readdirSync(join(root, 'docs', part)).map((file) => `docs/${part}/${file}`))
  return ['README.md', ...files.filter((file) => file.endsWith('.md') && !file.startsWith('docs/reference/api'))]
}

/** The path of a page, or the paths of a topic's pages in the guide and the reference. */
export type Pages = string | readonly string[]

export function blocksOf(page: Pages): Block[] {
  if (typeof page !== 'string') return page.flatMap(blocksOf)
  const text = readFileSync(join(root, page), 'utf8').replaceAll('\r\n', '\n')
  return [...text.matchAll(/^ *```(tsx?|typescript)\n(.*?)^ *```/gms)].map((match) => ({
    at: `${page}:${text.slice(0, match.index).split('\n').length}`,
    text: match[2] ?? '',
    extension: match[1] === 'tsx' ? 'tsx' : 'ts',
  }))
}

/** The block of a page that contains `quote`. Throws unless there is exactly one. */
export function blockOf(page: Pages, quote: string): Block {
  const [block, ...more] = blocksOf(page).filter(({ text }) => text.includes(quote))
  if (!block) throw new Error(`no block of ${page} contains ${JSON.stringify(quote)}`)
  if (more.length > 0) throw new Error(`${more.length + 1} blocks of ${page} contain ${JSON.stringify(quote)}`)
  return block
}

/** The rows of the first table below a heading, as cells, without the head. Throws if there is none. */
export function tableOf(page: string, heading: string): string[][] {
  const text = readFileSync(join(root, page), 'utf8').replaceAll('\r\n', '\n')
  const [table] = /(^\|.*\n)+/m.exec(text.split(`# ${heading}\n`)[1] ?? '') ?? []
  if (!table) throw new Error(`${page} has no table below the heading ${JSON.stringify(heading)}`)
  const rows = table.trim().split('\n').slice(2)
  return rows.map((row) =>
    row
      .split('|')
      .slice(1, -1)
      .map((cell) => cell.trim()),
  )
}

/** What a cell has between backticks. */
export function codeIn(cell = ''): string[] {
  return [...cell.matchAll(/`([^`]+)`/g)].map(([, code]) => code ?? '')
}

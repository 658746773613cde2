/** The table of wire items and the diagrams of src/architecture.md agree with the sources. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { readSources, root } from '../scripts/tree.js'
import { codeIn, tableOf } from './recipes/blocks.js'

const read = (file: string): string => readFileSync(join(root, file), 'utf8')
const found = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, part]) => part ?? '')

const rows = tableOf('src/host/wire/README.md', 'Items').map(([item, , , , rules = '', files]) => ({
  type: codeIn(item).join(),
  rules: found(rules, /\b([A-Z]\d+)\b/g),
  files: codeIn(files),
}))

it('the table of wire items has each item once', () => {
  // The compiler keeps `codeOf` complete. A hello has no code.
  const [codes = ''] = found(read('src/host/wire/items.ts'), /const codeOf = \{(.*?)\} as const/gs)
  expect(rows.map(({ type }) => type).sort()).toEqual(['hello', ...found(codes, /^ +(\w+): \d+,/gm)].sort())
})

it.each(rows)('the row of $type has files and rules that exist', (row) => {
  expect(row.files).not.toEqual([])
  expect(row.files.filter((file) => !existsSync(join(root, 'src/host', file)))).toEqual([])
  expect(found(read('src/protocol.md'), /^### (\w+):/gm)).toEqual(expect.arrayContaining(row.rules))
})

it('each method and function of the diagrams exists', () => {
  const sources = [...readSources().values()]
  const diagrams = found(read('src/architecture.md'), /```mermaid(.*?)```/gs).join()
  const methods = found(diagrams, /\b([A-Z]\w+\.\w+)/g)
  const exists = (name: string): boolean => {
    const [owner, method] = name.split('.')
    const declares = (source: string): boolean => new RegExp(`^export (class|interface) ${owner}\\b`, 'm').test(source)
    const member = new RegExp(`^  ((async )?${method}[(<]|readonly ${method} = \\()`, 'm')
    return sources.some((source) => declares(source) && member.test(source))
  }
  expect(methods).not.toEqual([])
  expect(methods.filter((name) => !exists(name))).toEqual([])
  const functions = found(diagrams, /Note over [\w,]+: ([a-z]+[A-Z]\w+)/g)
  expect(functions.filter((name) => !sources.some((source) => source.includes(`function ${name}(`)))).toEqual([])
})

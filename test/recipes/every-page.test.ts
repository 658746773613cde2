import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { blocksOf, docPages } from './blocks.js'

const pages = docPages().filter((page) => blocksOf(page).length > 0)

it.each(pages)('%s has a test file of its name that runs every block', (page) => {
  const source = readFileSync(join(root, 'test/recipes', `${basename(page, '.md').toLowerCase()}.test.ts`), 'utf8')
  expect(source).toContain(`'${page}'`)
  expect(source).toMatch(/^itRunsEveryBlock\(/m)
})

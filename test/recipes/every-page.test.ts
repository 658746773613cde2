import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { blocksOf, docPages } from './blocks.js'

/** The pages that a test file passes to `itRunsEveryBlock`, directly or in a constant. */
function pagesRunBy(source: string): string[] {
  return [...source.matchAll(/^itRunsEveryBlock\(\s*(?:(\w+)|('.*?'|\[.*?\]))/gms)].flatMap(([, constant, literal]) => {
    const paths = literal ?? new RegExp(`^const ${constant} = ('.*?'|\\[.*?\\])`, 'ms').exec(source)?.[1]
    return paths?.match(/[\w/-]+\.md/g) ?? []
  })
}

it('every page with a sample has a test file that runs all its blocks', () => {
  const folder = join(root, 'test/recipes')
  const tests = readdirSync(folder).filter((file) => file.endsWith('.test.ts'))
  const run = tests.flatMap((file) => pagesRunBy(readFileSync(join(folder, file), 'utf8')))
  const pages = docPages().filter((page) => blocksOf(page).length > 0)
  expect(pages).not.toEqual([])
  expect(pages.filter((page) => !run.includes(page))).toEqual([])
})

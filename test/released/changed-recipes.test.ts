import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { expect, it } from 'vitest'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { changedRecipes } from './changed-recipes.js'

const [locks, tables] = ['test/recipes/locks.test.ts', 'test/recipes/tables.test.ts']
const released = {
  'docs/locks.md': 'Words\n```ts\nlock()\n```\n',
  'test/recipes/harness.ts': 'run',
  [locks]: "blockOf('docs/locks.md')",
  [tables]: "tableOf('docs/locks.md')",
}

function treeOf(files: Record<string, string>): string {
  const tree = temporaryPath()
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(tree, file)), { recursive: true })
    writeFileSync(join(tree, file), text)
  }
  return tree
}

it.each([
  ['the prose', { 'docs/locks.md': 'Other words\n```ts\nlock()\n```\n' }, [tables]],
  ['a sample', { 'docs/locks.md': 'Words\n```ts\nlock(1)\n```\n' }, [locks, tables]],
  ['the test', { [locks]: '' }, [locks, tables]],
  ['a helper', { 'test/recipes/harness.ts': '' }, [locks, tables]],
])("after a change of %s, the release's tests run that may differ from today's", (_, changes, due) => {
  expect(changedRecipes(treeOf(released), treeOf({ ...released, ...changes }))).toEqual(due)
})

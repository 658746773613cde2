import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../scripts/tree.js'
import { filesOutside, findTestFiles, moreFiles } from './parts.js'

const files = findTestFiles()

it('each file that is listed for test:more exists', () => {
  expect(moreFiles.filter((file) => !files.includes(file))).toEqual([])
})

it('each test file is left out by exactly one part', () => {
  expect([...filesOutside('main'), ...filesOutside('more')].sort()).toEqual([...files].sort())
  expect(filesOutside(null)).toEqual([])
})

it('no file of npm test looks for Firefox, WebKit or Redis', () => {
  const looks = (file: string): boolean =>
    /scripts\/(firefox|webkit|redis)\.js'/.test(readFileSync(join(root, file), 'utf8'))
  // Its tests with Firefox run only in test:all.
  expect(filesOutside('more').filter(looks)).toEqual(['test/browser/private.spec.ts'])
})

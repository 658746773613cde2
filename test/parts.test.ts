import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../scripts/tree.js'
import { filesOutside, findTestFiles, mainFiles } from './parts.js'

const files = findTestFiles()

it('each file that is listed for npm test exists', () => {
  expect(mainFiles.filter((file) => !files.includes(file))).toEqual([])
})

it('each test file is left out by exactly one part', () => {
  expect([...filesOutside('main'), ...filesOutside('more')].sort()).toEqual([...files].sort())
  expect(filesOutside(null)).toEqual([])
})

it('npm test runs the listed files and no other', () => {
  expect(filesOutside('more').sort()).toEqual([...mainFiles].sort())
})

it('no file of npm test looks for Firefox, WebKit, Redis or mosquitto', () => {
  const looks = (file: string): boolean =>
    /scripts\/(firefox|webkit|redis|mosquitto)\.js'/.test(readFileSync(join(root, file), 'utf8'))
  expect(mainFiles.filter(looks)).toEqual([])
})

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../scripts/tree.js'
import { filesOutside, findTestFiles, mainFiles, onlyInAllFiles, type Part } from './parts.js'

const files = findTestFiles()

function filesOf(part: Part): string[] {
  const outside = filesOutside(part)
  return files.filter((file) => !outside.includes(file))
}

it('each listed file exists', () => {
  expect([...mainFiles, ...onlyInAllFiles].filter((file) => !files.includes(file))).toEqual([])
})

it('each test file runs in exactly one part, or is listed for test:all, which runs them all', () => {
  expect([...filesOf('main'), ...filesOf('more'), ...onlyInAllFiles].sort()).toEqual([...files].sort())
  expect(filesOf(null)).toEqual(files)
})

it('npm test runs the listed files and no other', () => {
  expect(filesOf('main').sort()).toEqual([...mainFiles].sort())
})

it('no file of npm test looks for Firefox, WebKit, Redis or mosquitto', () => {
  const looks = (file: string): boolean =>
    /scripts\/(firefox|webkit|redis|mosquitto)\.js'/.test(readFileSync(join(root, file), 'utf8'))
  expect(mainFiles.filter(looks)).toEqual([])
})

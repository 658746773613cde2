/** The manual stays short, its guide is for the common case, and the table of contents has every page of the manual. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../scripts/tree.js'
import { blocksOf, docPages } from './recipes/blocks.js'

/** The most words of `docs`, with its samples. A call's rare cases belong in its docstring. */
const manualWords = 70_000
/** The most words of all Markdown files in the repository. */
const markdownWords = 146_500
/** The most words of README and the pages that it tells a newcomer to read, which is one evening. */
const firstPathWords = 5_500
/** The most lines of a sample in those pages. */
const sampleLines = 20
/** The most words above a page's first sample, so that the sample is on the first screen. */
const introductionWords = 120
/** This page helps the reader to choose, so it begins with a table. */
const overview = 'choosing.md'

const read = (file: string) => readFileSync(join(root, file), 'utf8')
const wordsIn = (text = '') => text.match(/\S+/g)?.length ?? 0
const numberedIn = (file: string) => [...read(file).matchAll(/^\d\. \[.*\]\((.+)\)/gm)].map(([, page = '']) => page)
const firstPath = numberedIn('README.md')
const guide = docPages().filter((page) => page.startsWith('docs/guide/'))

it('the manual, and all Markdown, keep to their numbers of words', () => {
  const files = execFileSync('git', ['ls-files', '-z', '*.md'], { cwd: root, encoding: 'utf8' })
    .split('\0')
    .slice(0, -1)
  const manual = files.filter((file) => file.startsWith('docs/'))
  expect(manual).not.toEqual([])
  expect.soft(wordsIn(manual.map(read).join('\n'))).toBeLessThanOrEqual(manualWords)
  expect.soft(wordsIn(files.map(read).join('\n'))).toBeLessThanOrEqual(markdownWords)
})

it('README and the table of contents have one first path, which begins with the tutorial', () => {
  expect(firstPath[0]).toBe('docs/guide/tutorial.md')
  expect(numberedIn('docs/README.md').map((page) => `docs/${page}`)).toEqual(firstPath)
})

it('the first path is short, has short samples, and needs no word of Raft or of old set-ups', () => {
  const pages = ['README.md', ...firstPath]
  const text = pages.map(read).join('\n')
  expect(wordsIn(text)).toBeLessThanOrEqual(firstPathWords)
  expect(blocksOf(pages).filter(({ text }) => text.trimEnd().split('\n').length > sampleLines)).toEqual([])
  const prose = text.replace(/\]\(.*?\)/g, ']')
  expect(prose.match(/\b(voters?|learners?|quorum|majority|histor(y|ies)|fork\w*|defaults|20\d\d-\d\d)\b/gi)).toBeNull()
})

it('each page of the guide begins with a sample', () => {
  const jobs = guide.filter((page) => basename(page) !== overview)
  expect(jobs.filter((page) => wordsIn(read(page).split('```')[0]) > introductionWords)).toEqual([])
})

it('the guide leaves rare cases, lab conditions and old releases to the reference', () => {
  const misplaced = /^#+ .*rare cases|load average|GHz|SIGSTOP|(?<![\d.])0\.\d+\.\d+(?!\.\d)/im
  expect(guide.filter((page) => misplaced.test(read(page)))).toEqual([])
})

it('no sample stands twice in the manual', () => {
  const samples = blocksOf(docPages())
  expect(samples.filter((sample) => samples.find(({ text }) => text === sample.text) !== sample)).toEqual([])
})

it('docs/README.md lists every page of the manual', () => {
  const listed = [...read('docs/README.md').matchAll(/\]\((.+?)\)/g)].map(([, path]) => `docs/${path}`)
  expect(docPages().filter((page) => page !== 'README.md' && !listed.includes(page))).toEqual([])
})

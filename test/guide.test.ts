/** The guide stays short and for the common case, and the table of contents has every page of the manual. */
import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../scripts/tree.js'
import { blocksOf, docPages } from './recipes/blocks.js'

/** The most words of the guide, with its samples. More text belongs in the reference, so that a newcomer can read it all. */
const guideWords = 18_000
/** The most words of README and the pages that it tells a newcomer to read, which is one evening. */
const firstPathWords = 5_500
/** The most words above a page's first sample, so that the sample is on the first screen. */
const introductionWords = 120
/** This page helps the reader to choose, so it begins with a table. */
const overview = 'choosing.md'

const read = (file: string) => readFileSync(join(root, file), 'utf8')
const wordsIn = (text = '') => text.match(/\S+/g)?.length ?? 0
const guide = docPages().filter((page) => page.startsWith('docs/guide/'))

it('the guide keeps to its number of words', () => {
  expect(guide).not.toEqual([])
  expect(wordsIn(guide.map(read).join('\n'))).toBeLessThanOrEqual(guideWords)
})

it('the first path is README and seven pages, which need no word of Raft or of old set-ups', () => {
  const pages = [...read('README.md').matchAll(/^\d\. \[.*\]\((.+)\)/gm)].map(([, page = '']) => page)
  const text = ['README.md', ...pages].map(read).join('\n')
  expect(pages).toHaveLength(7)
  expect(wordsIn(text)).toBeLessThanOrEqual(firstPathWords)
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

/** The documentation leads somewhere: its links, its paths, and the rules that the code cites. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../scripts/tree.js'
import { foundIn, leadsSomewhere, linksIn } from './links.js'
import { titledFiles } from './mutations/titles.js'

const found = (file: string, pattern: RegExp) => foundIn(root, file, pattern)
const filesIn = (folder: string) =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((file) => join(folder, file))

const folders = ['bench', 'demo', 'docs', 'examples', 'src', 'test']
const pages = [...readdirSync(root), ...folders.flatMap(filesIn)].filter((file) => file.endsWith('.md'))

it('every link leads to a file and its heading', () => {
  const links = linksIn(root, pages)
  expect(links).not.toEqual([])
  expect(links.filter(({ page, link }) => !leadsSomewhere(root, page, link))).toEqual([])
})

it('every page that an error, a docstring or a comment names exists, with its heading', () => {
  const sources = [...folders, 'deploy', 'scripts']
    .filter((folder) => folder !== 'docs' && folder !== 'test')
    .flatMap(filesIn)
  const links = sources
    .filter((file) => /\.(tsx?|m?js|html|service|conf)$/.test(file))
    .flatMap((file) => found(file, /\b(docs\/[\w/-]+\.md(?:#[\w-]+)?)/g).map((link) => ({ file, link })))
  expect(links).not.toEqual([])
  expect(links.filter(({ link }) => !leadsSomewhere(root, 'README.md', link))).toEqual([])
})

it('every path that a page names exists, with its heading', () => {
  const isWritten = (path: string) => /^(bench\/results|demo\/dist)\b/.test(path)
  const paths = pages.flatMap((page) => found(page, /`((?:src|test|scripts|bench|demo)\/[\w./#-]+)`/g))
  expect(paths).not.toEqual([])
  expect(paths.filter((path) => !isWritten(path) && !leadsSomewhere(root, 'README.md', path))).toEqual([])
})

it('src/protocol.md has every rule that the sources cite', () => {
  const rules = found('src/protocol.md', /^### (\w+):/gm)
  const sources = filesIn('src').filter((file) => file.endsWith('.ts'))
  const cited = sources.flatMap((file) => found(file, /[[(]([A-Z]\d{1,2})[\]),]/g).map((rule) => ({ file, rule })))
  expect(cited).not.toEqual([])
  expect(cited.filter(({ rule }) => !rules.includes(rule))).toEqual([])
})

it('src/protocol.md has every rule that the title of a test cites', () => {
  const rules = found('src/protocol.md', /^### (\w+):/gm)
  const cited = [...titledFiles()].filter(([id]) => /^[A-Z]/.test(id))
  expect(cited).not.toEqual([])
  expect(cited.filter(([rule]) => !rules.includes(rule))).toEqual([])
})

it('no file runs `comity` by a command that could fetch a package of that name', () => {
  const files = [...readdirSync(root), ...[...folders, 'deploy', 'scripts', '.github', '.ci'].flatMap(filesIn)]
  const texts = files.filter((file) => !file.endsWith('.png') && statSync(join(root, file)).isFile())
  const runner = /\b((?:npx|pnpx|bunx|npm exec|npm x|dlx)(?:\s+-[\w=-]*)*\s+comity)\b/g
  const commands = texts.flatMap((file) => found(file, runner).map((command) => ({ file, command })))
  expect(commands).not.toEqual([])
  expect(commands.filter(({ command }) => command !== 'npx --no comity')).toEqual([])
})

/** The manual as a developer or a coding assistant finds it in `node_modules/comity`. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { root } from '../../scripts/tree.js'
import { packInto } from '../../src/command/create/own-package.js'
import { foundIn, leadsSomewhere, linksIn } from '../links.js'
import { pack } from '../tools/pack.js'

const filesIn = (folder: string): string[] => readdirSync(folder, { recursive: true, encoding: 'utf8' })

describe.each<[string, (folder: string) => Promise<string>]>([
  ['npm pack', async (folder) => (await pack(folder)).tarball],
  ['comity create', async (folder) => join(folder, packInto(folder))],
])('the tarball of %s', (_command, makeTarball) => {
  const folder = mkdtempSync(join(tmpdir(), 'comity-manual-'))
  const unpacked = join(folder, 'package')
  let pages: string[]

  beforeAll(async () => {
    const tarball = await makeTarball(folder)
    execFileSync('tar', ['-xzf', basename(tarball)], { cwd: dirname(tarball) })
    pages = filesIn(unpacked).filter((file) => file.endsWith('.md'))
  })
  afterAll(() => rmSync(folder, { recursive: true, force: true }))

  it('has all of docs, and SECURITY.md', () => {
    const wanted = ['SECURITY.md', ...filesIn(join(root, 'docs')).map((file) => join('docs', file))]
    expect(wanted.filter((file) => !existsSync(join(unpacked, file)))).toEqual([])
  })

  it('has the file and the heading of each link and picture', () => {
    const links = linksIn(unpacked, pages)
    expect(links).not.toEqual([])
    const dead = links.filter(({ page, link }) => !leadsSomewhere(unpacked, page, link))
    expect(dead, 'name a file that is not in the package by its path in backticks, without a link').toEqual([])
  })

  it.each(['common', 'team'])('has each page that the AGENTS.md of the starter %s names', (starter) => {
    const paths = foundIn(unpacked, `starter/${starter}/AGENTS.md`, /`(?:node_modules\/comity\/|(?=docs\/))([^`]+)`/g)
    expect(paths).toContain('docs/README.md')
    expect(paths.filter((path) => !leadsSomewhere(unpacked, 'README.md', path))).toEqual([])
  })
})

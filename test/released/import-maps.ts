/** Reads the import maps that a manual gives for pages without a bundler. */
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../scripts/tree.js'
import { type Release, releases } from './builds.js'

/** The `imports` of a map: addresses by specifier. */
export type Imports = Readonly<Record<string, string>>

const entry = /"([^"]+)": "(\.\/node_modules\/[^"]*)"/g

/**
 * A manual has one map in a block of code, and may have sentences that each add some entries to it. Returns that map
 * under the name `comity`, and each extended map under the first specifier of its sentence. Null stands for today's manual.
 */
export function importMapsOf(release: Release | null): Map<string, Imports> {
  const lines = manualOf(release).split('\n')
  const importsIn = (text: string): Imports => Object.fromEntries([...text.matchAll(entry)].map((one) => one.slice(1)))
  const base = importsIn(lines.filter((line) => !line.includes('`')).join('\n'))
  const maps = new Map([['comity', base]])
  for (const added of lines.filter((line) => line.includes('`')).map(importsIn)) {
    const [name] = Object.keys(added)
    if (name) maps.set(name, { ...base, ...added })
  }
  return maps
}

/** Of a release, only the lines that name a file of a package. */
function manualOf(release: Release | null): string {
  if (release) {
    const args = ['grep', '-hF', './node_modules/', releases[release].commit, '--', 'docs/*.md']
    return execFileSync('git', args, { cwd: root, encoding: 'utf8' })
  }
  return readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.md'))
    .map((file) => readFileSync(join(root, 'docs', file), 'utf8'))
    .join('\n')
}

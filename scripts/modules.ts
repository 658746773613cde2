/**
 * The modules of `dist/`: each is its source with spaces in place of the types. Lines, columns and comments stay, so a
 * stack trace leads to the source without a source map. Maps with their sources would triple the package.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import swc from '@swc/wasm-typescript'
import { withoutInvariants } from './invariants.js'
import { root } from './tree.js'

/** Writes a module beside each declaration that the compiler has written to `dist`. */
export function writeModules(dist: string): void {
  for (const file of readdirSync(dist, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.d.ts')) continue
    const name = file.slice(0, -'.d.ts'.length)
    const filename = join(root, 'src', `${name}.ts`)
    const source = readFileSync(filename, 'utf8')
    const { code } = swc.transformSync(source, { mode: 'strip-only', module: true, filename })
    writeFileSync(join(dist, `${name}.js`), withoutBlankEnds(withoutInvariants(`${name}.js`, code), source))
  }
}

/** Drops the spaces that types have left at the ends of lines. A line that ends so in the source, as in a template, stays. */
function withoutBlankEnds(code: string, source: string): string {
  const sourceLines = source.split('\n')
  return code
    .split('\n')
    .map((line, i) => (line === sourceLines[i] ? line : line.trimEnd()))
    .join('\n')
}

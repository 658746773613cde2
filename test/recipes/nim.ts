import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../scripts/tree.js'
import { type Block, blockOf } from './blocks.js'

/** The guide's rules of Nim and the example's page, as one program. Throws if the example has other rules. */
export function nimProgram(): Block {
  const read = (file: string) => readFileSync(join(root, 'examples/nim', file), 'utf8').replaceAll('\r\n', '\n')
  const rules = blockOf('docs/guide/games.md', 'function reduce')
  if (!read('rules.ts').endsWith(rules.text)) throw new Error(`examples/nim/rules.ts differs from ${rules.at}`)
  return { ...rules, text: rules.text + read('view.ts').replace(/^import .* from '.\/rules.js'$/m, '') }
}

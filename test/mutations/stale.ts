/** Planted bugs that prove nothing any more, because the source or the tests around them were reworded. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../scripts/tree.js'
import { titledFiles } from './titles.js'

export interface PlantedSnippet {
  readonly name: string
  /** In src. */
  readonly file: string
  /** Has to stand exactly once in that file. */
  readonly find: string
  /** Ids of the rules that the bug violates. */
  readonly cites: readonly string[]
  readonly tests: { readonly files: readonly string[] }
}

/** One sentence for each stale bug: its snippet is gone or ambiguous, or no test that it names carries a rule that it cites. */
export function findStale(bugs: readonly PlantedSnippet[]): string[] {
  const titled = titledFiles()
  return bugs.flatMap(({ name, file, find, cites, tests }) => {
    const missing = [`src/${file}`, ...tests.files].find((path) => !existsSync(join(root, path)))
    if (missing) return [`${name}: ${missing} does not exist`]
    const places = readFileSync(join(root, 'src', file), 'utf8').split(find).length - 1
    if (places !== 1) return [`${name}: its snippet stands ${places} times in src/${file}`]
    // A bug that breaks only the public contract has no rule, and the core's bugs are run against all tests of the core.
    if (cites.includes('API') || file.startsWith('raft/')) return []
    const isCarried = cites.some((id) => tests.files.some((test) => titled.get(id)?.has(test)))
    return isCarried ? [] : [`${name}: no title in ${tests.files.join(', ')} begins with ${cites.join(' or ')}`]
  })
}

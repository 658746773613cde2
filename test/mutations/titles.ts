/** Which test files carry which rules of the protocol, by the ids with which the titles of their tests begin. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../scripts/tree.js'

/** Ids of rules, and the test files with a title that begins with that id. Paths are relative to the repository. */
export function titledFiles(): Map<string, Set<string>> {
  const titled = new Map<string, Set<string>>()
  for (const folder of ['demo', 'src', 'test'])
    for (const name of readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })) {
      if (!/\.(test|spec)\.ts$|-cases\.ts$/.test(name)) continue
      const file = `${folder}/${name}`
      for (const id of idsIn(file)) titled.set(id, (titled.get(id) ?? new Set()).add(file))
    }
  return titled
}

/** A test file that calls one of these functions runs the cases of that file of `test/contract`. */
const contracts = { describeStorageContract: 'storage-cases.ts', describeLinkContract: 'link-cases.ts' }

function idsIn(file: string): string[] {
  const source = readFileSync(join(root, file), 'utf8')
  const kept = Object.entries(contracts).filter(([call]) => source.includes(`${call}(`))
  return [...idsOfTitles(source), ...kept.flatMap(([, cases]) => idsIn(`test/contract/${cases}`))]
}

/** `it('[M1] ...')`, also where the title stands on a line of its own, or names several rules: `[F4][M1]`, `[N1, N2]`. */
function idsOfTitles(source: string): string[] {
  const titles = source.match(/['"`](?:\$\{\w+\}: |\.\.\. )?(?:\[[A-Z0-9 ,-]+\])+ /g) ?? []
  return titles.flatMap((title) => title.match(/\b[A-Z]?\d+\b/g) ?? [])
}

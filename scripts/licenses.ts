/** The licence texts that have to go with a bundle of other packages. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Name, version and licence files of each package among `inputs` (absolute paths). Throws for a package without a licence file. */
export function licensesOf(inputs: readonly string[]): string {
  const folders = inputs.flatMap((input) => /^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(input)?.[0] ?? [])
  return [...new Set(folders)].sort().map(licenseOf).join('\n')
}

function licenseOf(folder: string): string {
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8').trimEnd()
  const { name, version } = JSON.parse(read('package.json')) as { name: string; version: string }
  const files = readdirSync(folder).filter((file) => /^(licen[cs]e|copying|notice)/i.test(file))
  if (files.length === 0) throw new Error(`the bundled package ${name} has no licence file`)
  return `===== ${name} ${version} =====\n\n${files.map(read).join('\n\n')}\n`
}

/** `comity/node` and `comity/signaling` in the newest Node, in Bun and in Deno. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { readOwnManifest } from '../../../src/command/create/own-package.js'
import { expect } from '../desk.js'
import type { Tool } from '../table.js'
import { fromConda } from './conda.js'

/** `spec` is a package of conda-forge, in which `program` with `args` runs a script. */
export function runtime(spec: string, program: string, ...args: readonly string[]): Tool {
  const { devDependencies } = readOwnManifest()
  return {
    packages: ['lmdb', 'node-datachannel', 'yjs'].map((name) => `${name}@${devDependencies[name]}`),
    async check(project) {
      const path = join(await fromConda(project, spec), program)
      project.write('main.js', readFileSync(new URL('runtime-program.js', import.meta.url), 'utf8'))
      const { status, text } = await project.try(path, ...args, 'main.js')
      expect({ status, text }).toEqual({ status: 0, text: expect.stringContaining('all held') })
    },
  }
}

/** Gets runtimes and old browsers from conda-forge. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import type { Project } from '../project.js'

/** Thrown by a check that this machine cannot run. The message says what it lacks. */
export class Skipped extends Error {}

/** Installs a package such as `bun=1.3` into the project, and returns the folder of its programs. Throws `Skipped`. */
export async function fromConda(project: Project, spec: string): Promise<string> {
  if (spawnSync('micromamba', ['--version']).status !== 0) throw new Skipped(`needs micromamba, to install ${spec}`)
  const prefix = join(project.folder, '.conda', spec.replace('=', ''))
  await project.run('micromamba', 'create', '-y', '-q', '-p', prefix, '--override-channels', '-c', 'conda-forge', spec)
  return join(prefix, 'bin')
}

/** Tries the packages of a new app. npm also succeeds when it has skipped an install script or a package's binary. */
import { spawnSync } from 'node:child_process'
import process from 'node:process'
import { UsageError } from '../mistake.js'

/** For each package that has a binary or needs a recent Node, a statement that loads it. */
const trials: Readonly<Record<string, string>> = {
  'better-auth': "await import('better-auth')",
  'better-sqlite3': "new (await import('better-sqlite3')).default(':memory:').close()",
  lmdb: "await import('lmdb')",
  'node-datachannel': "await import('node-datachannel')",
  sharp: "await import('sharp')",
  vite: "await import('vite')",
}

/** Throws `UsageError` if one of `packages` does not load in `folder`. Each gets a process, which a wrong binary may crash. */
export function tryPackages(folder: string, packages: readonly string[]): void {
  for (const name of packages) {
    if (!trials[name]) continue
    const source = `try { ${trials[name]}; process.exit() } catch (error) { console.error(error.message); process.exit(1) }`
    const args = ['--input-type=module', '--eval', source]
    const { status, signal, stderr } = spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' })
    if (status === 0) continue
    throw new UsageError(
      `The app is written, but ${name} does not load in Node ${process.versions.node}: ${signal ?? stderr.trim()}\n` +
        'If npm has skipped scripts or optional packages, run this in the app: npm ci --ignore-scripts=false --include=optional',
    )
  }
}

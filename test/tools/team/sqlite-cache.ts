/** Keeps the binary of better-sqlite3 12 between test runs, since npm compiles it where it cannot download one. */
import { existsSync, mkdirSync, readFileSync, renameSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { run } from '../project.js'

/** Outside `node_modules`, so that it outlives `npm ci`. */
const cache = join(process.env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'comity/sqlite')
/** Version 13 has no such file: its binaries are in the package. */
const binary = 'build/Release/better_sqlite3.node'

/** Lets later installs of this process take a cached binary. */
export function useCachedSqlite(): void {
  process.env['npm_config_better_sqlite3_local_prebuilds'] ??= cache
  // If npm has to compile SQLite, optimizing it takes minutes.
  process.env['CFLAGS'] ??= '-O0'
  process.env['CXXFLAGS'] ??= '-O0'
}

/** Saves the binary of the installed app in the folder `app`, under the name that prebuild-install looks for. Rejects if tar fails. */
export async function cacheSqlite(app: string): Promise<void> {
  const folder = join(app, 'node_modules/better-sqlite3')
  const { version } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { version: string }
  const { versions, platform, arch, pid } = process
  const archive = join(cache, `better-sqlite3-v${version}-node-v${versions.modules}-${platform}-${arch}.tar.gz`)
  if (existsSync(archive) || !existsSync(join(folder, binary))) return
  mkdirSync(cache, { recursive: true })
  const partial = `${archive}.${pid}`
  const { status, text } = await run(folder, 'tar', ['-czf', partial, binary])
  if (status !== 0) throw new Error(`SQLite's binary could not be cached:\n${text}`)
  renameSync(partial, archive)
}

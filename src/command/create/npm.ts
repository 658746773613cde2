/** Runs npm for `comity create`. */
import { spawnSync } from 'node:child_process'
import process from 'node:process'
import { UsageError } from '../mistake.js'

/**
 * Shows npm's warnings and errors, and throws `UsageError` with `advice` if it fails. `args` have to be fixed words: they pass
 * through a shell, because npm is a batch file on Windows.
 */
export function runNpm(args: readonly string[], cwd: string, advice: string): void {
  const command = ['npm', args[0], '--loglevel=warn', ...args.slice(1)].join(' ')
  const { status, stdout } = spawnSync(command, { cwd, shell: true, stdio: ['ignore', 'pipe', 'inherit'] })
  if (status === 0) return
  process.stderr.write(stdout ?? '')
  throw new UsageError(`npm ${args[0]} failed. ${advice}`)
}

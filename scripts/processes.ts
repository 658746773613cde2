/** Starts and ends programs in ways that work on Windows too. */
import { type ChildProcess, spawnSync } from 'node:child_process'
import process from 'node:process'

/** The program and arguments that run npm without a shell. On Windows `npm` is a batch file, which needs one. */
export function npmCommand(args: readonly string[]): [program: string, args: string[]] {
  const script = process.env['npm_execpath']
  return script?.endsWith('npm-cli.js') ? [process.execPath, [script, ...args]] : ['npm', [...args]]
}

/** Kills a child that was spawned with `detached`, and all of its own children. */
export function killGroup({ pid, exitCode }: ChildProcess): void {
  if (pid === undefined) return
  if (process.platform === 'win32') {
    // Windows has no process groups, and soon gives the id of an ended process to another one.
    if (exitCode === null) spawnSync('taskkill', ['/pid', String(pid), '/t', '/f'])
    return
  }
  try {
    process.kill(-pid, 'SIGKILL')
  } catch {
    // It has ended by itself.
  }
}

/** Finds Python, for the test of a backend that is not Node. */
import { spawnSync } from 'node:child_process'

export const noPython =
  'NO PYTHON: the test of --identify behind nginx is skipped. Install it (apt-get install python3).'

/** The path of the first one that has the HTTP server of the standard library: that in `$PATH`, or Debian's. */
export function findPython(): string | null {
  const hasServer = (path: string): boolean => spawnSync(path, ['-c', 'import http.server']).status === 0
  return ['python3', '/usr/bin/python3'].find(hasServer) ?? null
}

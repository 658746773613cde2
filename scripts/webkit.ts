/** Finds the WebKit of the tests, Safari's engine as Debian builds it. Without it these tests are skipped, and say so. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { root } from './tree.js'

/** The driver, a display for a browser that has no headless mode, and what `webkit-browser.py` needs. */
export const webkitPackages = ['webkit2gtk-driver', 'xvfb', 'python3-gi', 'gir1.2-webkit2-4.1'] as const

const programs = { driver: '/usr/bin/WebKitWebDriver', display: '/usr/bin/Xvfb', python: '/usr/bin/python3' } as const

export interface WebKit {
  readonly version: string
  /** The paths of `WebKitWebDriver` and `Xvfb`. */
  readonly driver: string
  readonly display: string
  /** The command that starts a browser; the folder of its profile is to be appended. */
  readonly browser: readonly [string, ...string[]]
}

/** Null if one of the packages is missing. */
export function findWebKit(): WebKit | null {
  const { driver, display, python } = programs
  if (![driver, display, python].every((path) => existsSync(path))) return null
  const script = join(root, 'scripts/webkit-browser.py')
  const { status, stdout } = spawnSync(python, [script], { encoding: 'utf8', timeout: 30_000 })
  return status === 0 ? { version: stdout.trim(), driver, display, browser: [python, script] } : null
}

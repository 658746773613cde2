/** Finds the browser that the tests drive. Tests are never skipped for want of it. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import process from 'node:process'
import { chromium } from '@playwright/test'

export interface Browser {
  readonly path: string
  readonly version: string
}

/** What every browser of the tests is started with. Containers have no sandbox; the rest keeps it from calling home. */
export const chromiumArgs: readonly string[] = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]

/** The first browser of these that starts: `$CHROMIUM_PATH`, the system's, Playwright's own. */
export function findChromium(): Browser | null {
  const chosen = process.env['CHROMIUM_PATH']
  // A browser that was asked for and does not work is a mistake to tell, not to work around.
  const candidates = chosen ? [chosen] : ['/usr/bin/chromium', chromium.executablePath()]
  for (const path of candidates) {
    const version = versionOf(path)
    if (version !== null) return { path, version }
  }
  return null
}

/** The same, but throws if there is none. */
export function ensureChromium(): Browser {
  const found = findChromium()
  if (found === null) throw new Error(noChromium())
  return found
}

/** Says where Chromium was looked for, and how to get it. */
export function noChromium(): string {
  const chosen = process.env['CHROMIUM_PATH']
  if (chosen) return `no working Chromium: CHROMIUM_PATH is ${chosen}, which does not start. Correct it or unset it.`
  return (
    `no working Chromium: tried /usr/bin/chromium and ${chromium.executablePath()}. ` +
    'Install one (npm run browsers, or npx playwright install --with-deps chromium) or set CHROMIUM_PATH.'
  )
}

/** Null if it is not there or does not start, as Playwright's download without the system's libraries. */
function versionOf(path: string): string | null {
  if (!existsSync(path)) return null
  // On Windows `--version` opens a window and prints nothing.
  if (process.platform === 'win32') return 'Chromium'
  const { status, stdout } = spawnSync(path, ['--version'], { encoding: 'utf8', timeout: 30_000 })
  return status === 0 ? stdout.trim() : null
}

/**
 * Finds Chromium's headless shell. It is the same engine without the browser around it, whose windows cost
 * more than the pages in them: a new page takes a quarter of the processor time. Without one the tests run in Chromium itself.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'

/** Debian's; the command in `/usr/bin` is a script that would stay between a test and its browser. */
const path = '/usr/lib/chromium/chromium-headless-shell'

/** Its path, or null if there is none that starts. */
export function findHeadlessShell(): string | null {
  const starts = existsSync(path) && spawnSync(path, ['--version'], { timeout: 30_000 }).status === 0
  return starts ? path : null
}

/** Finds the Firefox of the tests that want one beside Chromium. Without one these tests are skipped, and say so. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import process from 'node:process'
import type { Browser } from './chromium.js'

/** What a room over the loopback interface needs; a profile of a test has none of a user's proxies. */
export const firefoxPreferences = {
  'media.peerconnection.ice.obfuscate_host_addresses': false,
  'media.peerconnection.ice.loopback': true,
  'network.proxy.type': 0,
} as const

/** The first of these that starts: `$FIREFOX_PATH`, the system's. */
export function findFirefox(): Browser | null {
  const chosen = process.env['FIREFOX_PATH']
  for (const path of chosen ? [chosen] : ['/usr/bin/firefox-esr', '/usr/bin/firefox']) {
    if (!existsSync(path)) continue
    const { status, stdout } = spawnSync(path, ['--version'], { encoding: 'utf8', timeout: 30_000 })
    if (status === 0) return { path, version: stdout.trim() }
  }
  return null
}

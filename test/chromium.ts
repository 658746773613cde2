import process from 'node:process'
import { ensureChromium } from '../scripts/chromium.js'
import { findHeadlessShell } from '../scripts/headless-shell.js'

let path: string | undefined

/** The program for a test that launches Chromium: the cheaper headless shell, except with CHROMIUM_PATH. */
export function testChromium(): string {
  path ??= (process.env['CHROMIUM_PATH'] ? null : findHeadlessShell()) ?? ensureChromium().path
  return path
}

import process from 'node:process'
import { ensureChromium } from '../scripts/chromium.js'
import { findHeadlessShell } from '../scripts/headless-shell.js'
import { isThorough } from './thorough.js'

let path: string | undefined

/** The program for a test that launches Chromium: the cheaper headless shell, except in `npm run test:all` or with CHROMIUM_PATH. */
export function testChromium(): string {
  path ??= (isThorough || process.env['CHROMIUM_PATH'] ? null : findHeadlessShell()) ?? ensureChromium().path
  return path
}

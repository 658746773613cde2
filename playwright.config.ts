import { defineConfig, type LaunchOptions } from '@playwright/test'
import { chromiumArgs, ensureChromium } from './scripts/chromium.js'
import { findHeadlessShell } from './scripts/headless-shell.js'
import { freePort } from './scripts/port.js'
import { chosenPart, filesOutside } from './test/parts.js'
import { isThorough } from './test/thorough.js'
import './scripts/resolve.js'

// The runner's own process decides; its workers read this file again and inherit what it decided.
process.env['COMITY_TEST_PORT'] ??= String(await freePort())
process.env['COMITY_TEST_BROWSER'] ??= chooseBrowser()

const port = Number(process.env['COMITY_TEST_PORT'])

/** Tests that need the whole browser start `CHROMIUM_PATH`. */
function chooseBrowser(): string {
  const isChosen = Boolean(process.env['CHROMIUM_PATH'])
  process.env['CHROMIUM_PATH'] ||= ensureChromium().path
  return (isChosen ? null : findHeadlessShell()) ?? process.env['CHROMIUM_PATH']
}

function launching(executablePath = ''): { launchOptions: LaunchOptions } {
  // One test wants an address that is not secure.
  const args = [...chromiumArgs, '--host-resolver-rules=MAP insecure.example 127.0.0.1']
  return { launchOptions: { executablePath, args } }
}

export default defineConfig({
  // Node strips the types itself, which is quicker than Playwright's Babel.
  build: { external: ['**/*.ts'] },
  testDir: 'test/browser',
  outputDir: 'test-results',
  testIgnore: filesOutside(chosenPart()),
  // Tests often wait, so it takes three files to keep two cores busy. More would starve the rooms' timers.
  workers: 3,
  retries: 0,
  projects: [
    { name: 'ci', grepInvert: /@only-in-all/, use: launching(process.env['COMITY_TEST_BROWSER']) },
    // These run in the whole browser, which some of them need.
    ...(isThorough
      ? [{ name: 'only-in-all', grep: /@only-in-all/, use: launching(process.env['CHROMIUM_PATH']) }]
      : []),
  ],
  // A test that hangs ends after this, ms. A busy machine takes ten times as long as a quiet one, so it is far above what any test needs.
  timeout: 180_000,
  // As `until` of kit.ts, ms. A room's time-outs grow on a busy machine, beyond the default of 5 s.
  expect: { timeout: 20_000 },
  forbidOnly: Boolean(process.env['CI']),
  reporter: [['list'], ...(process.env['PLAYWRIGHT_JSON_OUTPUT_FILE'] ? [['json'] as const] : [])],
  use: {
    baseURL: `http://127.0.0.1:${port}`,
    trace: 'off',
    screenshot: 'only-on-failure',
  },
  webServer: {
    command: `node --import ./scripts/resolve.ts test/browser/serve.ts ${port}`,
    port,
    timeout: 60_000,
    reuseExistingServer: false,
    gracefulShutdown: { signal: 'SIGTERM', timeout: 2_000 },
  },
})

import { defineConfig } from '@playwright/test'
import { chromiumArgs, ensureChromium } from './scripts/chromium.js'
import { findHeadlessShell } from './scripts/headless-shell.js'
import { freePort } from './scripts/port.js'
import { chosenPart, filesOutside } from './test/parts.js'

/** Also what is marked `@only-in-all`, and all of it in the whole browser: see test/README.md. */
const isAll = process.env['COMITY_TEST'] === 'all'

// The runner's own process decides; its workers read this file again and inherit what it decided.
process.env['COMITY_TEST_PORT'] ??= String(await freePort())
process.env['COMITY_TEST_BROWSER'] ??= chooseBrowser()

/** What is asked and answered: no test of these is about how long something takes. */
const calls =
  /\/(web-locks[a-z-]*|locks[a-z-]*|store|semaphore|storage|versions|identity|demo|demo-pairing|demo-private|examples|sections|notes|game|founding|private|linearizability|contract|webkit|authors|ballot|board|channel|chunks|demo-reader|forms|frameworks|inspector|lexical|logout|members|no-webrtc|reducer|rejoin|serving|worker-start)\.spec\.ts$/

/** Failures in which no test measures a time or starts a development server, so each file may run beside any other. */
const untimed =
  /\/(cached-worker|early-dial|goodbyes|leftovers|lost-database|many-rooms|node|orderly-ends|photos|presence|redis|removal|resident|server-relay|shared-socket|signaling|transport|week|write-outcomes)\.spec\.ts$/

const otherPart = filesOutside(chosenPart())
const port = Number(process.env['COMITY_TEST_PORT'])
const executablePath = process.env['COMITY_TEST_BROWSER']

/** Tests that need the whole browser start `CHROMIUM_PATH`. */
function chooseBrowser(): string {
  const isChosen = Boolean(process.env['CHROMIUM_PATH'])
  process.env['CHROMIUM_PATH'] ||= ensureChromium().path
  return (isAll || isChosen ? null : findHeadlessShell()) ?? process.env['CHROMIUM_PATH']
}

export default defineConfig({
  testDir: 'test/browser',
  outputDir: 'test-results',
  // Two files of `failures` never run at once, since on two cores they would measure the machine.
  workers: 2,
  projects: [
    { name: 'failures', testIgnore: [calls, untimed, ...otherPart], workers: 1 },
    { name: 'calls', testMatch: calls, testIgnore: otherPart, workers: 1 },
    // A worker goes on with these when its own project is done, which balances the two.
    { name: 'untimed', testMatch: untimed, testIgnore: otherPart },
  ],
  retries: 0,
  ...(!isAll && { grepInvert: /@only-in-all/ }),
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
    // One test wants an address that is not secure.
    launchOptions: { executablePath, args: [...chromiumArgs, '--host-resolver-rules=MAP insecure.example 127.0.0.1'] },
  },
  webServer: {
    command: `node scripts/run.mjs test/browser/serve.ts ${port}`,
    port,
    timeout: 60_000,
    reuseExistingServer: false,
    gracefulShutdown: { signal: 'SIGTERM', timeout: 2_000 },
  },
})

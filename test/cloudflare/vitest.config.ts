/** The tests that `test/package/cloudflare.test.ts` runs in a closed network namespace. */
import { defineConfig } from 'vitest/config'
import { isThorough } from '../thorough.js'

export default defineConfig({
  test: {
    include: ['test/cloudflare/*.closed.ts'],
    globalSetup: 'test/cloudflare/app.ts',
    reporters: 'verbose',
    // The table waits much, so the other files run beside it. Nightly tests rebuild the app that all files use.
    maxWorkers: isThorough ? 1 : 2,
    isolate: false,
    testTimeout: 240_000,
    hookTimeout: 240_000,
    expect: { poll: { timeout: 30_000 } },
  },
})

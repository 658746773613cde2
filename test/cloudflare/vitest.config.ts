/** The tests that `test/package/cloudflare.test.ts` runs in a closed network namespace. */
import { defineConfig } from 'vitest/config'

export default defineConfig({
  test: {
    include: ['test/cloudflare/*.closed.ts'],
    globalSetup: 'test/cloudflare/app.ts',
    reporters: 'verbose',
    maxWorkers: 1,
    isolate: false,
    testTimeout: 240_000,
    hookTimeout: 240_000,
    expect: { poll: { timeout: 30_000 } },
  },
})

import { comity } from 'comity/vite'
import { defineConfig } from 'vitest/config'

export default defineConfig({
  plugins: [comity()],
  // React and CodeMirror exceed the 500 kB at which Vite warns. 'use client' of comity/react is for Next.
  build: { chunkSizeWarningLimit: 1_000, rolldownOptions: { checks: { moduleLevelDirective: false } } },
  // The time-out is for a busy machine, ms.
  test: { environment: 'jsdom', testTimeout: 120_000 },
})

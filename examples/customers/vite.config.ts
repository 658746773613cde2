import { defineConfig } from 'vite'

export default defineConfig({
  // MUI exceeds the 500 kB at which Vite warns, and its 'use client' is for Next.
  build: { chunkSizeWarningLimit: 1_500, rolldownOptions: { checks: { moduleLevelDirective: false } } },
})

import { defineConfig } from 'vite'
import { signaling } from './signaling.ts'

export default defineConfig({
  // Relative addresses let the build run in any folder of a static host.
  base: './',
  plugins: [signaling()],
  // Not Vite's 5173, where the service worker of Comity's demo or of another app may answer.
  server: { port: 5273 },
  build: {
    rolldownOptions: {
      // The 'use client' of comity/react is for Next.
      checks: { moduleLevelDirective: false },
      // The editor and React get files of their own, which browsers keep when only the app changes.
      output: {
        codeSplitting: {
          groups: [
            { name: 'editor', test: /codemirror/ },
            { name: 'react', test: /node_modules[\\/]react/ },
          ],
        },
      },
    },
  },
})

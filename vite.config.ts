import { defineConfig } from 'vite'
import { comityWorkerSource } from './scripts/worker-bundle.js'

/** Builds the demo's pages from the library's sources. */
export default defineConfig({
  plugins: [comityWorkerSource()],
  worker: { format: 'es', plugins: () => [comityWorkerSource()] },
  build: { target: 'es2022' },
})

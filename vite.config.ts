import { defineConfig } from 'vite'
import { simplePeerInVite } from './scripts/simple-peer-bundle.js'
import { comityWorkerSource } from './scripts/worker-bundle.js'

/** Builds the demo's pages from the library's sources. */
export default defineConfig({
  plugins: [comityWorkerSource(), simplePeerInVite],
  worker: { format: 'es', plugins: () => [comityWorkerSource()] },
  build: { target: 'es2022' },
})

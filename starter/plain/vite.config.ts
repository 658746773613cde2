import { defineConfig } from 'vite'
import { signaling } from './signaling.ts'

export default defineConfig({
  // Relative addresses let the build run in any folder of a static host.
  base: './',
  plugins: [signaling()],
})

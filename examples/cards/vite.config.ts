import type { Server } from 'node:http'
import react from '@vitejs/plugin-react'
import { createSignalingServer } from 'comity/signaling'
import { defineConfig, type ViteDevServer } from 'vite'

/** Answers at `/signal` of `npm run dev`, as `comity serve` does for the build. Vitest has no such server. */
async function addSignaling({ httpServer }: ViteDevServer): Promise<void> {
  if (!httpServer) return
  const signaling = await createSignalingServer({ server: httpServer as Server })
  httpServer.once('close', () => signaling.close())
}

export default defineConfig({
  plugins: [react(), { name: 'signaling', configureServer: addSignaling }],
  // 'use client' of comity/react is for Next.
  build: { rolldownOptions: { checks: { moduleLevelDirective: false } } },
})

import type { Server } from 'node:http'
import { createSignalingServer } from 'comity/signaling'
import type { PreviewServer, ViteDevServer } from 'vite'
import { defineConfig } from 'vitest/config'

/** Answers at `/signal` of Vite's own server. Vitest has no such server. */
async function addSignaling({ httpServer }: ViteDevServer | PreviewServer): Promise<void> {
  if (!httpServer) return
  const signaling = await createSignalingServer({ server: httpServer as Server })
  httpServer.once('close', () => signaling.close())
}

export default defineConfig({
  plugins: [{ name: 'signaling', configureServer: addSignaling, configurePreviewServer: addSignaling }],
  // React and CodeMirror exceed the 500 kB at which Vite warns. 'use client' of comity/react is for Next.
  build: { chunkSizeWarningLimit: 1_000, rolldownOptions: { checks: { moduleLevelDirective: false } } },
  // The time-out is for a busy machine, ms.
  test: { environment: 'jsdom', testTimeout: 120_000 },
})

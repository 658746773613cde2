import type { Server } from 'node:http'
import { createSignalingServer } from 'comity/signaling'
import type { Plugin } from 'vite'
import { readMeeting } from './src/meeting.ts'

/** Adds a signaling server to Vite's own at `/signal`, and ends a build by saying how its pages meet. */
export function signaling(): Plugin {
  return {
    name: 'signaling',
    async configureServer({ httpServer }) {
      // Vitest has no HTTP server.
      if (!httpServer) return
      const server = await createSignalingServer({ server: httpServer as Server })
      httpServer.once('close', () => server.close())
    },
    closeBundle() {
      const { command, env, logger } = this.environment.config
      if (command === 'build') logger.info(`\n${readMeeting(env).description}\n`)
    },
  }
}

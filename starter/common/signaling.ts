import type { Server } from 'node:http'
import { resolve } from 'node:path'
import { createSignalingServer } from 'comity/signaling'
import type { Plugin } from 'vite'
import { readLostValues } from './env.ts'
import { readMeeting } from './src/meeting.ts'

/** Adds a signaling server with mailboxes to Vite's own at `/signal`, and ends a build by saying how its pages meet. */
export function signaling(): Plugin {
  let lost = {}
  return {
    name: 'signaling',
    config({ root = '.', envDir = '.' }, { mode }) {
      if (envDir !== false) lost = readLostValues(resolve(root, envDir), mode)
      const entries = Object.entries(lost).map(([name, value]) => [`import.meta.env.${name}`, JSON.stringify(value)])
      return { define: Object.fromEntries(entries), server: { watch: { ignored: ['**/.mailbox/**'] } } }
    },
    async configureServer({ httpServer, config }) {
      // Vitest has no HTTP server.
      if (!httpServer) return
      const mailbox = { directory: resolve(config.root, '.mailbox/dev') }
      const server = await createSignalingServer({ server: httpServer as Server, mailbox })
      httpServer.once('close', () => server.close())
    },
    closeBundle() {
      const { command, env, logger } = this.environment.config
      if (command === 'build') logger.info(`\n${readMeeting({ ...env, ...lost }).description}\n`)
    },
  }
}

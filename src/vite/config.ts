/** What the plugin adds to the app's config. */
import type { Plugin } from 'vite'
import { mailboxFiles } from './mailbox-folder.js'

export function configHooks(): Pick<Plugin, 'config'> {
  return {
    config({ server, build }) {
      // Only later releases tell their version. The default target of Vite 6 refuses a top-level `await openRoom()`.
      const isVite6 = this?.meta?.viteVersion === undefined
      return {
        // `watch: null` turns the watcher off, and an object would turn it on again.
        ...(server?.watch !== null && { server: { watch: { ignored: [mailboxFiles] } } }),
        ...(isVite6 && build?.target === undefined && { build: { target: 'es2022' } }),
      }
    },
  }
}

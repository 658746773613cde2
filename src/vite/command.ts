/** Prints the command of a server: at the end of a build, and where the plugin starts none. */
import { relative } from 'node:path'
import process from 'node:process'
import type { Plugin, ResolvedConfig } from 'vite'
import { type SignalingServerOptions, signalingPortDefault } from '../signaling/server/server.js'

/** Without `--no`, npx would install the package `comity` of the npm registry, which is another project. */
const program = 'npx --no comity'

/** The options of the plugin's server, which each printed command has to repeat. */
export type Access = Pick<SignalingServerOptions, 'revocable' | 'identify'>

export function commandHooks(flags: string): Pick<Plugin, 'writeBundle' | 'closeBundle'> {
  /** What the build has written for browsers. A failed build, a library and a server's code have nothing. */
  let written: { folder: string; hasPages: boolean } | undefined
  return {
    writeBundle({ dir }, bundle) {
      const { consumer, build } = this.environment.config
      const hasPages = Object.keys(bundle).some((name) => name.endsWith('.html'))
      if (dir !== undefined && (hasPages || (consumer === 'client' && !build.lib))) written = { folder: dir, hasPages }
    },
    // After other plugins, such as one that writes a service worker.
    closeBundle: {
      order: 'post',
      sequential: true,
      handler() {
        const output = written
        written = undefined
        if (output === undefined || this.meta.watchMode) return
        const config = this.environment.getTopLevelConfig()
        if (output.hasPages) config.logger.info(describe(output.folder, config, flags))
        // Astro's preview loads no plugin, so only the build can tell.
        else warnOfNoServer(config, "a framework's build", flags)
      },
    },
  }
}

/** It is a warning, since Nuxt hides a build's other lines. */
export function warnOfNoServer({ logger }: ResolvedConfig, where: string, flags: string): void {
  logger.warn(`comity: the plugin gives no server to ${where}. If your app has none, run

  ${program} signal --host 127.0.0.1 --port ${signalingPortDefault}${flags}

and pass { server: 'ws://127.0.0.1:${signalingPortDefault}' } to openRoom. comity({ printCommand: false }) hides this note.
`)
}

function describe(folder: string, { base }: ResolvedConfig, flags: string): string {
  const files = argumentOf(folder)
  if (['/', './', ''].includes(base))
    return `\nServe this build, with signaling and mailboxes:\n\n  ${program} serve ${files} --http${flags}\n`
  return `\nServe ${files} at ${base}, and let that host pass /signal on to this server:\n\n  ${program} signal${flags}\n`
}

export function flagsOf({ revocable, identify }: Access): string {
  if (identify) return ' --identify URL_OF_YOUR_BACKEND'
  return revocable ? '' : ' --no-revocable'
}

/** A path as one argument of the shell that has started the build. */
function argumentOf(path: string): string {
  const isWindows = process.platform === 'win32'
  const way = relative(process.cwd(), path).replace(/^-/, './-') || '.'
  if (isWindows) return /^[\w.\\/-]+$/.test(way) ? way.replaceAll('\\', '/') : `"${way}"`
  return /^[\w./-]+$/.test(way) ? way : `'${way.replaceAll("'", "'\\''")}'`
}

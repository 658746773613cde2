/** Ends a build with the command that serves it. */
import { relative } from 'node:path'
import process from 'node:process'
import type { Plugin, ResolvedConfig } from 'vite'
import { prepareMailbox } from './mailbox-folder.js'

/** Without `--no`, npx would install the package `comity` of the npm registry, which is another project. */
const program = 'npx --no comity'

export function commandHooks(): Pick<Plugin, 'writeBundle' | 'closeBundle'> {
  /** The folder into which the build has written pages. A failed build, a library and a server's code have none. */
  let written: string | undefined
  return {
    writeBundle({ dir }, bundle) {
      if (Object.keys(bundle).some((name) => name.endsWith('.html'))) written = dir
    },
    // After other plugins, such as one that writes a service worker.
    closeBundle: {
      order: 'post',
      sequential: true,
      async handler() {
        const folder = written
        written = undefined
        if (folder === undefined || this.meta.watchMode) return
        const config = this.environment.getTopLevelConfig()
        config.logger.info(await describe(folder, config))
      },
    },
  }
}

async function describe(folder: string, { root, base }: ResolvedConfig): Promise<string> {
  // A build does not need to write there. The command names the cause if it cannot either.
  const mailbox = await prepareMailbox(root, 'serve').catch(() => '.mailbox/serve')
  const [files, flag] = [argumentOf(folder), `--mailbox ${argumentOf(mailbox)}`]
  if (['/', './', ''].includes(base))
    return `\nServe this build, with signaling and mailboxes:\n\n  ${program} serve ${files} --http ${flag}\n`
  return `\nServe ${files} at ${base}, and let that host pass /signal on to this server:\n\n  ${program} signal ${flag}\n`
}

/** A path as one argument of the shell that has started the build. */
function argumentOf(path: string): string {
  const isWindows = process.platform === 'win32'
  const way = relative(process.cwd(), path).replace(/^-/, './-') || '.'
  if (isWindows) return /^[\w.\\/-]+$/.test(way) ? way.replaceAll('\\', '/') : `"${way}"`
  return /^[\w./-]+$/.test(way) ? way : `'${way.replaceAll("'", "'\\''")}'`
}

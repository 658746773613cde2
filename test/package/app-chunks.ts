/** Builds a small app from `dist/` with Vite, in memory. */
import { join } from 'node:path'
import { build, normalizePath, type Rolldown } from 'vite'
import { root } from '../../scripts/tree.js'
import { gzippedBytes } from './budgets.js'

/** The quoted specifier by which an app's source imports this file of `dist/`. */
export function builtModule(file: string): string {
  return JSON.stringify(normalizePath(join(root, 'dist', file)))
}

/** The entry and each chunk that it can import. `worker.js` is none: only a page that refuses Blob workers loads it. */
export async function chunksOf(source: string): Promise<Rolldown.OutputChunk[]> {
  const appId = '\0app'
  const { output } = (await build({
    root,
    configFile: false,
    logLevel: 'error',
    plugins: [
      {
        name: 'app',
        resolveId: (id) => (id === 'app' ? appId : null),
        load: (id) => (id === appId ? source : null),
      },
    ],
    build: { write: false, rolldownOptions: { input: 'app' } },
  })) as Rolldown.RolldownOutput
  return output.filter((file) => file.type === 'chunk')
}

/** Bytes after gzip. */
export function weigh(chunks: readonly Rolldown.OutputChunk[]): number {
  return gzippedBytes(chunks.map(({ code }) => code))
}

/** Builds a small app from `dist/` with Vite, in memory. */
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { build, normalizePath, type Rolldown } from 'vite'
import { root } from '../../scripts/tree.js'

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
  return chunks.reduce((sum, { code }) => sum + gzipSync(code, { level: 9 }).length, 0)
}

/** The entry and all chunks that it reaches without an `import()` of one of the `skipped` modules. */
export function loaded(chunks: readonly Rolldown.OutputChunk[], skipped: readonly string[]): Rolldown.OutputChunk[] {
  const isSkipped = ({ moduleIds }: Rolldown.OutputChunk): boolean =>
    moduleIds.some((id) => skipped.some((module) => id.endsWith(`/dist/${module}`)))
  const reached = new Set(chunks.filter(({ isEntry }) => isEntry))
  for (const { imports, dynamicImports } of reached) {
    for (const chunk of chunks) {
      const { fileName } = chunk
      if (imports.includes(fileName) || (dynamicImports.includes(fileName) && !isSkipped(chunk))) reached.add(chunk)
    }
  }
  return [...reached]
}

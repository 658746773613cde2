/**
 * Divides the worker's code between two scripts that import nothing. The first has `src/bridge/worker.ts`. The second
 * has what only `src/bridge/worker-late.ts` reaches, and gets the code that both need from a global of the first.
 */
import { basename } from 'node:path'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { root } from './tree.js'

export const workerEntries = ['src/bridge/worker.ts', 'src/bridge/worker-late.ts']

export interface Script {
  readonly code: string
  /** Its source map as JSON, if that was asked for. */
  readonly map?: string | undefined
}

/** `inputs` are relative to the repository. `options` apply to the sources, and `target` and `sourcemap` to the result too. */
export async function splitWorker(options: BuildOptions): Promise<{ first: Script; late: Script; inputs: string[] }> {
  const { metafile, outputFiles } = await build({
    ...options,
    entryPoints: workerEntries,
    outdir: 'dist',
    chunkNames: 'shared',
    splitting: true,
    format: 'esm',
    sourcemap: options.sourcemap ? 'inline' : false,
    write: false,
    metafile: true,
  })
  const chunks = new Map(outputFiles.map(({ path, text }) => [basename(path), text]))
  // Only what the second script imports, so that the first one may inline the rest.
  const imported = chunks.get('worker-late.js')?.match(/^import \{([^}]+)\} from "\.\/shared\.js"/m)?.[1]
  const names = imported?.replace(/ as [\w$]+/g, '')
  if (names === undefined) throw new Error("the worker's scripts share no code")
  const [first, late] = await Promise.all([
    link(`import { ${names} } from 'shared.js'\nimport 'worker.js'\nself.comityShared = [${names}]`, chunks, options),
    link(
      `import 'worker-late.js'`,
      new Map([...chunks, ['shared.js', `export const [${names}] = self.comityShared`]]),
      options,
    ),
  ])
  return { first, late, inputs: Object.keys(metafile.inputs) }
}

/** One script of `entry` and the chunks that it imports. */
async function link(entry: string, chunks: ReadonlyMap<string, string>, options: BuildOptions): Promise<Script> {
  const inMemory: Plugin = {
    name: 'chunks',
    setup({ onLoad, onResolve }) {
      onResolve({ filter: /./ }, ({ path }) => ({ path: `${root}/dist/${basename(path)}` }))
      onLoad({ filter: /./ }, ({ path }) => ({ contents: chunks.get(basename(path)) ?? '' }))
    },
  }
  const { outputFiles } = await build({
    ...options,
    stdin: { contents: entry },
    outfile: 'dist/worker.js',
    format: 'iife',
    banner: { js: '"use strict";' },
    write: false,
    plugins: [inMemory],
  })
  const textOf = (ending: string) => outputFiles.find(({ path }) => path.endsWith(ending))?.text
  return { code: textOf('.js') ?? '', map: textOf('.map') }
}

/**
 * Divides the worker's code between two scripts that import nothing. The first has `src/bridge/worker.ts`. The second
 * has what only `src/bridge/worker-late.ts` reaches, and gets the code that both need from a global of the first.
 */
import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { innerNames, outerNames } from './inner-names.js'
import { root } from './tree.js'

export const workerEntries = ['src/bridge/worker.ts', 'src/bridge/worker-late.ts']

/** Reading them takes a second, and a run of tests bundles the worker many times. */
let outer: ReadonlySet<string> | undefined

export interface Script {
  readonly code: string
  /** Its source map as JSON, if that was asked for. */
  readonly map?: string | undefined
}

/** `inputs` are relative to the repository. `options` apply to the sources, and `target` and `sourcemap` to the result too. */
export async function splitWorker(options: BuildOptions): Promise<{ first: Script; late: Script; inputs: string[] }> {
  const inChunks = {
    ...options,
    entryPoints: workerEntries,
    outdir: 'dist',
    chunkNames: 'shared',
    splitting: true,
    format: 'esm',
    plugins: [...(options.plugins ?? []), byLayers],
    write: false,
    metafile: true,
  } satisfies BuildOptions
  const withFullNames = (await build({ ...inChunks, sourcemap: false })).outputFiles.map(({ text }) => text)
  outer ??= outerNames(workerEntries)
  const inner = innerNames(withFullNames, outer)
  const { metafile, outputFiles } = await build({
    ...inChunks,
    sourcemap: options.sourcemap ? 'inline' : false,
    minifySyntax: true,
    mangleProps: new RegExp(`^(${inner.join('|').replaceAll('$', '\\$')})$`),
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

/** What each entry imports before its own imports. */
const importedFirst: Readonly<Record<string, readonly string[]>> = {
  'worker.ts': ['machine/machine.ts', 'raft/raft.ts', 'host/wire/peers.ts', 'host/host.ts', 'tabs/tab-peer.ts'],
  // With the first entry here, the shared chunk is the whole first script, and no module is taken from its neighbours.
  'worker-late.ts': [
    'bridge/worker.ts',
    'network/peer-relay-code.ts',
    'host/channels/channels.ts',
    'host/presence/presence.ts',
    'replica/replica.ts',
    'host/variables/variables.ts',
  ],
}

/** Keeps the modules of a layer together, since gzip finds repeats only nearby. That saves about 2 KB. */
const byLayers: Plugin = {
  name: 'by-layers',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^src:/ }, ({ path }) => ({ path: join(root, path.replace(':', '/')), sideEffects: true }))
    onLoad({ filter: /bridge[\\/]worker(-late)?\.ts$/ }, ({ path }) => {
      // Without a line break, so that the source map has the lines of the file.
      const imports = importedFirst[basename(path)]?.map((module) => `import 'src:${module}';`) ?? []
      return { contents: imports.join('') + readFileSync(path, 'utf8'), loader: 'ts' }
    })
  },
}

/** One minified script of `entry` and the chunks that it imports. */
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
    minify: true,
    write: false,
    plugins: [inMemory],
  })
  const textOf = (ending: string) => outputFiles.find(({ path }) => path.endsWith(ending))?.text
  return { code: textOf('.js') ?? '', map: textOf('.map') }
}

/** The library as one classic script, for pages that can load no modules: from files, and in frames without an origin. */
import { build, transform } from 'esbuild'
import { simplePeerInEsbuild } from '../../scripts/simple-peer-bundle.js'
import { root } from '../../scripts/tree.js'
import { workerSourceInEsbuild } from '../../scripts/worker-bundle.js'

/** Private fields and `static` blocks are lowered, as Vite 5 and 6 do by default. */
const target = 'es2020'

/** Lowering adds helper functions. `iife` keeps them out of the global scope, which the worker's two scripts share. */
const worker = workerSourceInEsbuild(
  async (script) => (await transform(script, { minify: true, target, format: 'iife' })).code,
)

/** Sets the global `comity`. */
export async function bundleClassicScript(): Promise<string> {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: ['src/index.ts'],
    bundle: true,
    write: false,
    minify: true,
    format: 'iife',
    globalName: 'comity',
    target,
    logLevel: 'error',
    logOverride: { 'empty-import-meta': 'silent' },
    plugins: [worker, simplePeerInEsbuild],
  })
  return outputFiles[0]?.text ?? ''
}

/** The library as one classic script, for pages that can load no modules: from files, and in frames without an origin. */
import { join } from 'node:path'
import { build } from 'esbuild'
import { buildPackage } from '../../scripts/built-library.js'

/** Private fields and `static` blocks are lowered, as Vite 5 and 6 do by default. */
const target = 'es2020'

/** Sets the global `comity`. */
export async function bundleClassicScript(): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [join(await buildPackage(), 'index.js')],
    bundle: true,
    write: false,
    minify: true,
    format: 'iife',
    globalName: 'comity',
    target,
    logLevel: 'error',
    logOverride: { 'empty-import-meta': 'silent' },
  })
  return outputFiles[0]?.text ?? ''
}

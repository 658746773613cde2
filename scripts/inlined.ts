/**
 * Bundles small packages into the modules of `dist/` that export them. The import maps of released manuals have no
 * lines for those packages, and pages with such a map have to keep working.
 */
import { appendFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { build } from 'esbuild'
import { normalizePath } from 'vite'
import { licensesOf } from './licenses.js'
import { root } from './tree.js'

/** Paths in `dist/`. Such a module imports only packages, since the bundle would get a copy of any other module. */
const inlined: readonly string[] = ['mailbox/fflate.js', 'reducer/game/sha256.js', 'signaling/transport/sha256.js']

/** Writes each bundle over its module, and adds the licences to those of the worker. */
export async function writeInlined(dist: string): Promise<void> {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: inlined.map((file) => join(dist, file)),
    outbase: dist,
    outdir: dist,
    allowOverwrite: true,
    bundle: true,
    metafile: true,
    platform: 'browser',
    format: 'esm',
    target: 'es2022',
    // A linked `node_modules` lies anywhere on the machine, and the bundle names its inputs.
    preserveSymlinks: true,
    legalComments: 'none',
    banner: { js: '/*! Bundled packages: comity/dist/THIRD-PARTY-LICENSES.txt */' },
    logLevel: 'error',
  })
  const inputs = Object.keys(metafile.inputs).map((path) => normalizePath(resolve(root, path)))
  const heading = `\n${inlined.join(', ')} contain code of the packages below.\n\n`
  appendFileSync(join(dist, 'THIRD-PARTY-LICENSES.txt'), heading + licensesOf(inputs))
}

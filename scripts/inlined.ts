/**
 * Bundles small packages into the modules of `dist/` that export them. The import maps of released manuals have no
 * lines for those packages, and pages with such a map have to keep working. And the command that a Vite build prints
 * has to work in a project that has installed only Comity.
 */
import { appendFileSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { build, type Plugin } from 'esbuild'
import { normalizePath } from 'vite'
import { licensesOf } from './licenses.js'
import { root } from './tree.js'

const versions = 'app/versions/earlier-versions.js'

/**
 * Paths in `dist/`. Such a module imports only packages, since the bundle would get a copy of any other module.
 * `earlier-versions.js` wants those copies: a bundler would split what it shares with the page's entry into a further
 * chunk, which costs each app with `openRoom` 5 KB. It shares only the errors.
 */
const inlined = {
  browser: [
    versions,
    'mailbox/copies/fflate.js',
    'reducer/game/sha256.js',
    'shared/diff.js',
    'signaling/transport/sha256.js',
  ],
  node: ['command/serve/send.js'],
} as const

const notice = '/*! Bundled packages: comity/dist/THIRD-PARTY-LICENSES.txt */'
/** A package in CommonJS requires Node's own modules. */
const ownRequire = "import { createRequire } from 'node:module'\nconst require = createRequire(import.meta.url)"

/** The modules with the classes of errors. An app compares those classes, so a copy would not do. */
const errors = ['client/errors.js', 'client/comity-error.js', 'mailbox/error.js']

/** Leaves the errors out of the bundle of versions, which is the only one that imports them. */
function sharedErrors(dist: string): Plugin {
  return {
    name: 'shared-errors',
    setup({ onResolve }) {
      onResolve({ filter: /^\..*errors?\.js$/ }, ({ path, resolveDir }) => {
        const module = resolve(resolveDir, path)
        if (!errors.some((file) => join(dist, file) === module)) return null
        return { path: normalizePath(relative(dirname(join(dist, versions)), module)), external: true }
      })
    },
  }
}

/** Writes each bundle over its module, and adds the licences to those of the worker. */
export async function writeInlined(dist: string): Promise<void> {
  await writeFor('browser', dist)
  await writeFor('node', dist)
}

async function writeFor(platform: keyof typeof inlined, dist: string): Promise<void> {
  const files = inlined[platform]
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: files.map((file) => join(dist, file)),
    outbase: dist,
    outdir: dist,
    allowOverwrite: true,
    bundle: true,
    metafile: true,
    platform,
    format: 'esm',
    target: 'es2022',
    // A linked `node_modules` lies anywhere on the machine, and the bundle names its inputs.
    preserveSymlinks: true,
    legalComments: 'none',
    banner: { js: platform === 'node' ? `${notice}\n${ownRequire}` : notice },
    logLevel: 'error',
    plugins: [sharedErrors(dist)],
  })
  const inputs = Object.keys(metafile.inputs).map((path) => normalizePath(resolve(root, path)))
  const heading = `\nThe packages below are bundled in ${files.join(', ')}.\n\n`
  appendFileSync(join(dist, 'THIRD-PARTY-LICENSES.txt'), heading + licensesOf(inputs))
}

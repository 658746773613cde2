/**
 * The worker as text. A page starts it from a Blob, since that is the one way that works in every bundler and without a
 * file to copy; so `src/bridge/worker.ts` with all that it imports becomes one script, and `worker-source.js` a module
 * whose default export is that script. In a build the module is a file in `dist/bridge/`; in Vite this plugin makes it.
 */
import { join, resolve } from 'node:path'
import remapping from '@jridgewell/remapping'
import { type BuildResult, type Plugin as BundlePlugin, build } from 'esbuild'
import { minifySync, normalizePath, type Plugin } from 'vite'
import { root } from './tree.js'

/** The oldest browsers that run the worker. */
const target = ['es2022', 'chrome108', 'firefox115', 'safari16.4']

export interface WorkerBundleOptions {
  readonly minify: boolean
  /** Also makes the source map of a minified worker, for a file in `dist/`. */
  readonly map?: boolean
  readonly plugins?: BundlePlugin[]
}

interface Script {
  readonly code: string
  /** Its source map as JSON, if that was asked for. */
  readonly map?: string
}

/**
 * Bundles the worker. The result runs as a module and as a classic worker alike: it imports and exports nothing.
 * `inputs` are absolute paths with `/` on every system, as Vite's are.
 */
export async function bundleWorker(options: WorkerBundleOptions): Promise<Script & { inputs: string[] }> {
  const result: BuildResult<{ write: false; metafile: true }> = await build({
    absWorkingDir: root,
    entryPoints: ['src/bridge/worker.ts'],
    outfile: 'dist/worker.js',
    bundle: true,
    write: false,
    metafile: true,
    platform: 'browser',
    format: 'iife',
    target,
    minify: options.minify,
    sourcemap: options.minify ? options.map === true && 'external' : 'inline',
    legalComments: 'none',
    logLevel: 'error',
    plugins: options.plugins ?? [],
  })
  const file = result.outputFiles.find(({ path }) => path.endsWith('.js'))
  const map = result.outputFiles.find(({ path }) => path.endsWith('.map'))
  if (file === undefined) throw new Error('esbuild gave no output for src/bridge/worker.ts')
  const script = options.minify ? minifyAgain(file.text, map?.text) : { code: file.text }
  return { ...script, inputs: Object.keys(result.metafile.inputs).map((path) => normalizePath(resolve(root, path))) }
}

/** Vite's minifier (oxc) makes esbuild's output about 4 KB smaller after gzip. */
function minifyAgain(script: string, firstMap: string | undefined): Script {
  // ASCII, so that the script means the same whatever charset a server declares for it.
  const options = { compress: { target }, codegen: { asciiOnly: true }, sourcemap: firstMap !== undefined }
  const { code, map, errors } = minifySync('worker.js', script, options)
  const [error] = errors
  if (error !== undefined) throw new Error(`the worker cannot be minified: ${error.message}`)
  if (!map || firstMap === undefined) return { code }
  const whole = remapping([JSON.stringify(map), firstMap], () => null)
  // A linked `node_modules` lies anywhere on the machine.
  const sources = whole.sources.map((source) => source?.replace(/^.*\/node_modules\//, '../node_modules/'))
  return { code, map: JSON.stringify({ ...whole, file: 'worker.js', sources }) }
}

const sourceFile = normalizePath(join(root, 'src/bridge/worker-source.js'))
/** What `new Worker(new URL('../worker.js', import.meta.url))` in `src/bridge/` names: a file of `dist/` alone. */
const workerFile = normalizePath(join(root, 'src/worker.js'))

/** Serves both forms of the worker from the sources, and reloads the page when one of them changes. */
export function comityWorkerSource(): Plugin {
  let minify = false
  let inputs = new Set<string>()
  return {
    name: 'comity-worker-source',
    enforce: 'pre',
    configResolved(config) {
      minify = config.command === 'build'
    },
    resolveId(source, importer) {
      const [path = '', query] = source.split('?')
      const suffix = query === undefined ? '' : `?${query}`
      if (path.endsWith('/worker-source.js') && importer?.startsWith(normalizePath(join(root, 'src'))))
        return sourceFile + suffix
      if (path === workerFile || path === '/src/worker.js') return workerFile + suffix
      return null
    },
    async load(id) {
      const [path] = id.split('?')
      if (path !== sourceFile && path !== workerFile) return null
      const worker = await bundleWorker({ minify })
      inputs = new Set(worker.inputs)
      for (const input of inputs) if (!input.includes('/node_modules/')) this.addWatchFile(input)
      return path === workerFile ? worker.code : `export default ${JSON.stringify(worker.code)}\n`
    },
    hotUpdate({ file, modules }) {
      if (!inputs.has(file)) return
      const { moduleGraph } = this.environment
      const served = [sourceFile, workerFile].flatMap((path) => [...(moduleGraph.getModulesByFile(path) ?? [])])
      return [...modules, ...served]
    },
  }
}

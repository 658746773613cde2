/** Builds the demo in memory. The service worker needs the list of all files, which a development server does not have. */
import { createHash } from 'node:crypto'
import { extname, join } from 'node:path'
import { build as bundle } from 'esbuild'
import { build } from 'vite'
import { root } from '../scripts/tree.js'
import { addressOf, type Hosting, includeParts, linkPages, pages } from './pages.js'

export interface BuiltFile {
  /** Its media type. */
  readonly type: string
  readonly body: string | Uint8Array
}

/** By the path of their address, as in `/board`. */
export type BuiltFiles = ReadonlyMap<string, BuiltFile>

const mediaTypes: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.map': 'application/json',
}

/** The pages, their assets and the service worker. Rejects with the bundler's error if a source does not compile. */
export async function buildDemo(hosting: Hosting = 'server'): Promise<BuiltFiles> {
  const files = await buildPages(hosting)
  const path = '/service-worker.js'
  return new Map(files).set(path, fileOf(path, await buildServiceWorker(files, hosting)))
}

async function buildPages(hosting: Hosting): Promise<BuiltFiles> {
  const input = Object.values(pages).map((file) => join(root, file))
  // A busy machine is no reason for a warning.
  const checks = { bundlerTimings: false }
  const result = await build({
    root,
    configFile: join(root, 'vite.config.ts'),
    logLevel: 'warn',
    plugins: [includeParts, linkPages(hosting)],
    define: { builtFor: JSON.stringify(hosting) },
    // All addresses are relative, so that the demo works in any folder. Its pages are served beside `assets/`.
    base: './',
    experimental: { renderBuiltUrl: (file, { hostType }) => (hostType === 'html' ? `./${file}` : { relative: true }) },
    build: { write: false, sourcemap: true, rolldownOptions: { input, checks } },
    worker: { rolldownOptions: { checks } },
  })
  if (!('output' in result)) throw new Error('Vite gave no output for the pages')
  const addresses = new Map(Object.entries(pages).map(([address, file]) => [file, addressOf(address, hosting)]))
  return new Map(
    result.output.map((file) => {
      const path = `/${file.fileName}`
      return [addresses.get(path) ?? path, fileOf(path, file.type === 'chunk' ? file.code : file.source)]
    }),
  )
}

async function buildServiceWorker(built: BuiltFiles, hosting: Hosting): Promise<string> {
  const files = [...built]
    .filter(([url]) => extname(url) !== '.map')
    .map(([url, { body }]) => ({ url: `.${url}`, revision: createHash('sha256').update(body).digest('hex') }))
  const stored = Object.keys(pages).map((page) => `.${addressOf(page, hosting)}`)
  const { outputFiles } = await bundle({
    entryPoints: [join(root, 'demo/offline/service-worker.ts')],
    bundle: true,
    minify: true,
    write: false,
    define: { manifest: JSON.stringify({ files, pages: stored }) },
  })
  const [file] = outputFiles
  if (!file) throw new Error('esbuild gave no output for the service worker')
  return file.text
}

function fileOf(path: string, body: BuiltFile['body']): BuiltFile {
  return { type: mediaTypes[extname(path)] ?? 'application/octet-stream', body }
}

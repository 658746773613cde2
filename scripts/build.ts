/**
 * Builds `dist/`: the sources one to one as ES modules with their types, the worker as one file and as text, and the
 * files for a page without a bundler. Fails when the page's bundle holds what belongs to the worker, and prints the size
 * of each part. With `--unchecked`, for an installation from git, it does neither. With `--if-stale` it keeps a build of
 * the present sources, which has to be a checked one unless `--unchecked` is given too.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import process from 'node:process'
import { gzipSync } from 'node:zlib'
import { build, type Metafile } from 'esbuild'
import { bundleBrowserFiles, writeBrowserFiles } from './browser-files.js'
import { beginStamp, isBuilt } from './build-stamp.js'
import { writeCopies } from './copies.js'
import { writeInlined } from './inlined.js'
import { mayLoadInPage } from './layers.js'
import { licensesOf } from './licenses.js'
import { withLock } from './lock.js'
import { writeModules } from './modules.js'
import { writeSimplePeer } from './simple-peer-bundle.js'
import { slim } from './slim.js'
import { root } from './tree.js'
import { bundleWorker } from './worker-bundle.js'

const dist = join(root, 'dist')

interface Size {
  readonly name: string
  readonly raw: number
  readonly gzipped: number
}

const kind = process.argv.includes('--unchecked') ? 'unchecked' : 'checked'
// Two programs that need `dist` may start at once.
await withLock(join(root, 'node_modules/.cache/comity/build.lock'), async () => {
  if (process.argv.includes('--if-stale') && isBuilt(root, kind)) return
  const stamp = beginStamp(root, kind)
  rmSync(dist, { recursive: true, force: true })
  compile()
  writeModules(dist)
  writeCopies(dist)
  referToDisposables()
  writeBytesForOlderCompilers()
  const worker = await writeWorker()
  await writeSimplePeer(dist)
  await writeInlined(dist)
  const browserFiles = await bundleBrowserFiles(dist, worker)
  await slim(dist)
  writeBrowserFiles(dist, browserFiles)
  if (kind === 'checked') await checkParts(worker)
  stamp()
})

async function checkParts(worker: string): Promise<void> {
  const sizes = [...(await pageSizes()), sizeOf('worker', worker)]
  for (const { name, raw, gzipped } of sizes) console.log(`${name.padEnd(14)} ${kb(raw)}  ${kb(gzipped)} gzipped`)
}

function compile(): void {
  const tsc = join(root, 'node_modules/typescript/bin/tsc')
  const { status } = spawnSync(process.execPath, [tsc, '-p', 'tsconfig.build.json'], { cwd: root, stdio: 'inherit' })
  if (status !== 0) fail('the sources do not compile')
}

/**
 * `Uint8Array` is generic only from TypeScript 5.7 on. These forms mean the same there, and also compile in 5.6.
 */
function writeBytesForOlderCompilers(): void {
  for (const file of readdirSync(dist, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.d.ts')) continue
    const path = join(dist, file)
    const text = readFileSync(path, 'utf8')
      .replaceAll('Uint8Array<ArrayBufferLike>', 'Uint8Array')
      .replaceAll('Uint8Array<ArrayBuffer>', "ReturnType<Uint8Array['slice']>")
    writeFileSync(path, text)
  }
}

/**
 * Declarations that speak of `AsyncDisposable` say where its type is from, so that they compile for users whose `lib` is
 * ES2022 (the compiler drops such a line from the sources unless it is told to preserve it, in each file that needs it).
 */
function referToDisposables(): void {
  for (const file of readdirSync(dist, { recursive: true, encoding: 'utf8' })) {
    if (!file.endsWith('.d.ts')) continue
    const path = join(dist, file)
    const text = readFileSync(path, 'utf8')
    if (!/\b(Async)?Disposable\b|\bSymbol\.(asyncD|d)ispose\b/.test(text) || text.includes('esnext.disposable'))
      continue
    writeFileSync(path, `/// <reference lib="esnext.disposable" preserve="true" />\n${text}`)
  }
}

async function writeWorker(): Promise<string> {
  const { code, map, sources, inputs } = await bundleWorker({ minify: true, hasMap: true })
  if (map === undefined) fail('the worker has no source map')
  const ofPage = inputs.find((input) => /\/node_modules\/simple-peer\/|\/src\/client\//.test(input))
  if (ofPage !== undefined) fail(`the worker holds ${ofPage}, which needs a page`)
  mkdirSync(join(dist, 'bridge'), { recursive: true })
  const heading = 'worker.js and bridge/*worker-source.js contain code of the packages below.\n\n'
  writeFileSync(join(dist, 'THIRD-PARTY-LICENSES.txt'), heading + licensesOf(inputs))
  const notice = '/*! Comity, MIT licence. Bundled packages: comity/dist/THIRD-PARTY-LICENSES.txt */\n'
  // The notice comes last, so that the map also fits the worker that a page starts from its text.
  writeFileSync(join(dist, 'worker.js'), `${code}\n${notice}//# sourceMappingURL=worker.js.map\n`)
  writeFileSync(join(dist, 'worker.js.map'), map)
  // A script to start, not a module to import from: nothing is exported.
  writeFileSync(join(dist, 'worker.d.ts'), 'export {}\n')
  for (const [name, source] of Object.entries(sources)) {
    const path = join(dist, 'bridge', name)
    writeFileSync(path, `${notice}export default ${JSON.stringify(source)}\n`)
    writeFileSync(path.replace(/js$/, 'd.ts'), 'declare const source: string\nexport default source\n')
  }
  return code
}

/** Bundles the page's entry as a user would, looks at what is in it, and weighs its chunks. */
async function pageSizes(): Promise<Size[]> {
  const { metafile, outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: ['dist/index.js'],
    outdir: 'page',
    bundle: true,
    splitting: true,
    minify: true,
    write: false,
    metafile: true,
    format: 'esm',
    platform: 'browser',
    target: 'es2022',
    logLevel: 'error',
  })
  const texts = new Map(outputFiles.map((file) => [file.path, file.text]))
  const textOf = (output: string): string => texts.get(join(root, output)) ?? ''
  const groups = groupChunks(metafile)
  for (const [name, outputs] of groups) checkInputs(name, outputs, metafile)
  const sizes = [...groups].map(([name, outputs]) => sizeOf(name, ...outputs.map(textOf)))
  // A `join` with signaling loads every chunk, so moving code between chunks does not change this.
  return [...sizes, sizeOf('all chunks', ...texts.values())]
}

/** Which chunks are loaded with the entry, with simple-peer, or only to start the worker; and any others by their name. */
function groupChunks({ outputs }: Metafile): Map<string, string[]> {
  const entry = Object.keys(outputs).find((path) => outputs[path]?.entryPoint === 'dist/index.js')
  if (entry === undefined) return fail('no bundle of dist/index.js')
  const eager = new Set([entry])
  for (const path of eager) {
    for (const { path: next, kind } of outputs[path]?.imports ?? []) if (kind === 'import-statement') eager.add(next)
  }
  const groups = new Map([['page entry', [...eager]]])
  for (const [path, { inputs }] of Object.entries(outputs)) {
    if (eager.has(path)) continue
    const holds = (part: string): boolean => Object.keys(inputs).some((input) => input.includes(part))
    const name = holds('simple-peer/') ? 'simple-peer' : holds('/worker-source') ? 'worker as text' : chunkName(path)
    groups.set(name, [...(groups.get(name) ?? []), path])
  }
  return groups
}

/** `network` for `page/network-DU44TM7V.js`. */
function chunkName(path: string): string {
  return path.replace(/^page\/|-\w+\.js$/g, '')
}

function checkInputs(name: string, outputs: readonly string[], metafile: Metafile): void {
  for (const output of outputs) {
    for (const [input, { bytesInOutput }] of Object.entries(metafile.outputs[output]?.inputs ?? {})) {
      const source = /^dist\/(.*)\.js$/.exec(input)?.[1]
      if (bytesInOutput === 0 || source === undefined || mayLoadInPage(`${source}.ts`)) continue
      fail(`${name}: the page's bundle holds ${input}`)
    }
  }
}

function sizeOf(name: string, ...texts: readonly string[]): Size {
  const raw = texts.reduce((sum, text) => sum + Buffer.byteLength(text), 0)
  const gzipped = texts.reduce((sum, text) => sum + gzipSync(text, { level: 9 }).length, 0)
  return { name, raw, gzipped }
}

function kb(bytes: number): string {
  return `${(bytes / 1024).toFixed(1)} KB`.padStart(9)
}

function fail(sentence: string): never {
  console.error(`build: ${sentence}`)
  process.exit(1)
}

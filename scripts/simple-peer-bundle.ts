/**
 * `src/network/simple-peer.ts` as one module that imports nothing: simple-peer's own `index.js`, with small stand-ins for
 * its polyfills of Node. The build writes it to `dist/`; the plugin gives the same code to the tests and the demo.
 */
import { createHash } from 'node:crypto'
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type Plugin as BundlePlugin, build } from 'esbuild'
import { normalizePath, type Plugin } from 'vite'
import { licensesOf } from './licenses.js'
import { isNode, parse, walk } from './syntax.js'
import { root } from './tree.js'

const source = normalizePath(join(root, 'src/network/simple-peer.ts'))

/** The exports of each replaced package, as an expression in which `own` is `simple-peer-stand-ins.ts`. */
const standIns: Readonly<Record<string, string>> = {
  buffer: '{ Buffer: own.Buffer }',
  debug: 'own.debug',
  'err-code': 'own.withCode',
  // `webrtc.ts` always passes its own classes.
  'get-browser-rtc': '() => null',
  'queue-microtask': 'own.later',
  randombytes: 'own.randomBytes',
  'readable-stream': '{ Duplex: own.Duplex }',
}

/**
 * The methods of simple-peer for media, for writes to its stream, and for its event `connect`, which polls statistics.
 * `webrtc.ts` uses none of that.
 */
const unusedMethods = new Set([
  ...['addTransceiver', 'addStream', 'addTrack', 'replaceTrack', 'removeTrack', 'removeStream'],
  ...['_requestMissingTransceivers', '_onTrack'],
  ...['bufferSize', '_write', '_onFinish', '_onInterval', '_onChannelBufferedAmountLow'],
  ...['connected', 'address', 'getStats', '_maybeReady', '_debug'],
])

/** Empties those methods. They stay, since simple-peer calls some of them. */
function withoutUnused(code: string): string {
  const bodies: { start: number; end: number }[] = []
  walk(parse('simple-peer.js', code), ({ type, key, value }) => {
    const isUnused = type === 'MethodDefinition' && isNode(key) && unusedMethods.has(String(key.name))
    if (isUnused && isNode(value)) bodies.push(value)
    return !isUnused
  })
  if (bodies.length !== unusedMethods.size) throw new Error('simple-peer has other methods than the build expects')
  return bodies.reduceRight((text, { start, end }) => `${text.slice(0, start)}() {}${text.slice(end)}`, code)
}

/** Makes simple-peer an ES module that imports the stand-ins, so that the bundle needs no loader for CommonJS. */
function asModule(code: string): string {
  const body = code
    .replace(/require\('(.+?)'\)/g, (call, name: string) => standIns[name] ?? call)
    .replace('module.exports =', 'export default')
    // The stand-in for `debug` logs nothing, so an app's minifier may drop these calls and their texts.
    .replaceAll('this._debug(', '/* @__PURE__ */ this._debug(')
  return `import * as own from './simple-peer-stand-ins.ts'\n${body}`
}

const withStandIns: BundlePlugin = {
  name: 'stand-ins',
  setup({ onLoad }) {
    onLoad({ filter: /simple-peer[\\/]index\.js$/ }, ({ path }) => ({
      contents: asModule(withoutUnused(readFileSync(path, 'utf8'))),
      resolveDir: join(root, 'src/network'),
    }))
  },
}

export interface SimplePeerBundle {
  readonly code: string
  /** The bundled files, as absolute paths with `/`. */
  readonly inputs: readonly string[]
}

/** Not minified, so that a stack trace shows simple-peer's own lines without a source map. */
export async function bundleSimplePeer(): Promise<SimplePeerBundle> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: [source],
    bundle: true,
    write: false,
    metafile: true,
    platform: 'browser',
    format: 'esm',
    target: 'es2022',
    // A linked `node_modules` lies anywhere on the machine, and the bundle names its inputs.
    preserveSymlinks: true,
    legalComments: 'none',
    logLevel: 'error',
    plugins: [withStandIns],
  })
  const code = outputFiles[0]?.text
  if (code === undefined) throw new Error('esbuild gave no output for simple-peer')
  return { code, inputs: Object.keys(metafile.inputs).map((path) => normalizePath(resolve(root, path))) }
}

/** Resolves with the path of a file that has the bundle, for tests that Node loads without a plugin. */
export async function cacheSimplePeer(): Promise<string> {
  const { code } = await bundleSimplePeer()
  const cache = join(root, 'node_modules/.cache/comity')
  const file = join(cache, `simple-peer-${createHash('sha256').update(code).digest('hex')}.mjs`)
  mkdirSync(cache, { recursive: true })
  if (!existsSync(file)) writeFileSync(file, code)
  return file
}

/** Writes the bundle over the module in `dist`, and adds its licences to those of the worker. */
export async function writeSimplePeer(dist: string): Promise<void> {
  const { code, inputs } = await bundleSimplePeer()
  const notice = '/*! simple-peer by Feross Aboukhadijeh, MIT licence: comity/dist/THIRD-PARTY-LICENSES.txt */\n'
  writeFileSync(join(dist, 'network/simple-peer.js'), notice + code)
  const heading = '\nnetwork/simple-peer.js contains code of the packages below.\n\n'
  appendFileSync(join(dist, 'THIRD-PARTY-LICENSES.txt'), heading + licensesOf(inputs))
}

export const simplePeerInVite: Plugin = {
  name: 'comity-simple-peer',
  enforce: 'pre',
  load: async (id) => (id.split('?')[0] === source ? (await bundleSimplePeer()).code : null),
}

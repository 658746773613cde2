// Node's module hooks for `native.ts`: they load the TypeScript of `src` as the build does, with spaces in place of the
// types. So a stack trace has the lines and columns of the source.
import { createHash, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import process from 'node:process'
import { fileURLToPath } from 'node:url'

const require = createRequire(import.meta.url)
const sources = new URL('../src/', import.meta.url).href
/** The modules by the hash of their source. An isolated test file then needs no compiler. */
const cache = new URL('../node_modules/.cache/comity/modules/', import.meta.url)

/** @type {import('node:module').ResolveHook} */
export function resolve(specifier, context, next) {
  if (!specifier.startsWith('.') || !context.parentURL?.startsWith(sources)) return next(specifier, context)
  return { url: new URL(specifier.replace(/\.js$/, '.ts'), context.parentURL).href, shortCircuit: true }
}

/** @type {import('node:module').LoadHook} */
export function load(url, context, next) {
  if (!url.startsWith(sources)) return next(url, context)
  const isSimplePeer = url === `${sources}network/simple-peer.ts`
  const source = isSimplePeer ? readFileSync(String(process.env.COMITY_SIMPLE_PEER)) : moduleOf(fileURLToPath(url))
  return { format: 'module', source, shortCircuit: true }
}

/**
 * @param {string} filename
 * @returns {string}
 */
function moduleOf(filename) {
  const source = readFileSync(filename, 'utf8')
  const cached = new URL(createHash('sha256').update(source).digest('hex'), cache)
  if (existsSync(cached)) return readFileSync(cached, 'utf8')
  const { code } = require('@swc/wasm-typescript').transformSync(source, { mode: 'strip-only', module: true, filename })
  // Another worker may read the file at any moment.
  const partial = new URL(randomUUID(), cache)
  mkdirSync(cache, { recursive: true })
  writeFileSync(partial, code)
  try {
    renameSync(partial, cached)
  } catch (error) {
    // Windows does not replace a file that another worker has open.
    if (!existsSync(cached)) throw error
  }
  return code
}

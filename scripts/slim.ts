/** Makes a finished `dist/` small: shortens the worker's source map, and removes repeated docstrings and the files that no entry reaches. */
import { readdirSync, readFileSync, rmdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { decode, encode, type SourceMapSegment } from '@jridgewell/sourcemap-codec'
import { build } from 'esbuild'
import { root } from './tree.js'

interface Manifest {
  readonly bin: Readonly<Record<string, string>>
  readonly exports: Readonly<Record<string, string | { readonly types: string; readonly default: string }>>
}

/** The beginnings of paths in `dist/` that declare no public type. Only inner classes lead there. */
const innerPaths = [
  ...['network', 'storage', 'client/page/connection', 'client/page/peer.d', 'client/page/platform.d'],
  ...['contract/channels.d', 'contract/mail.d', 'contract/variables.d', 'machine/define.d', 'machine/primitive.d'],
]

/** `comity/vite` builds it in place of `comity/app`. */
const firstPart = './dist/app/split/index.js'

export async function slim(dist: string): Promise<void> {
  const { bin, exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as Manifest
  const entries = Object.values(exports).filter((entry) => typeof entry !== 'string')
  const types = entries.map((entry) => join(root, entry.types))
  const declarations = declarationsOf(types)
  const shown = declarationsOf(
    types,
    innerPaths.map((path) => join(dist, path)),
  )
  // No editor shows the comments of the others.
  for (const path of declarations) if (!shown.has(path)) writeFileSync(path, withoutComments(path))
  const kept = new Set([
    ...shortenMap(join(dist, 'worker.js.map')).map((source) => join(dist, source)),
    ...(await modulesOf([...Object.values(bin), ...entries.map((entry) => entry.default), firstPart])),
    ...declarations,
  ])
  // Backwards, so that a folder comes after its files.
  for (const file of readdirSync(dist, { recursive: true, encoding: 'utf8' }).sort().reverse()) {
    const path = join(dist, file)
    if (/\.(js|d\.ts)$/.test(path) && !kept.has(path)) rmSync(path, { recursive: true, force: true })
    else if (path.endsWith('.js')) dropDocstrings(path, shown)
    else if (statSync(path).isDirectory() && readdirSync(path).length === 0) rmdirSync(path)
  }
}

/** Empties the lines of each docstring that the module's declaration has too, or whose type was blanked. */
function dropDocstrings(module: string, declarations: ReadonlySet<string>): void {
  const flat = (text: string): string => text.trim().replace(/\s+/g, ' ')
  const declaration = module.replace(/js$/, 'd.ts')
  const declared = declarations.has(declaration) ? flat(readFileSync(declaration, 'utf8')) : ''
  const code = readFileSync(module, 'utf8')
  // The file's first comment stays, and so does one that a bundler reads.
  const shorter = code.replace(/(?<=\n) *\/\*\*(?:(?!\*\/|[@#]__)[\s\S])*\*\/\n/g, (text, at: number) =>
    code[at + text.length] === '\n' || declared.includes(flat(text)) ? text.replace(/./g, '') : text,
  )
  writeFileSync(module, shorter)
}

/**
 * Lets the map lead to the modules of `dist/`, which have the lines of the sources, and returns their paths. It keeps
 * the line, without a column, of each run of code from one line, and none for the code of other packages.
 */
function shortenMap(path: string): string[] {
  const map = JSON.parse(readFileSync(path, 'utf8')) as { sources: (string | null)[]; mappings: string }
  const modules = map.sources.map((source) => /^\.\.\/src\/(.*)\.ts$/.exec(source ?? '')?.[1]?.concat('.js'))
  const sources = modules.filter((module) => module !== undefined)
  const indexes = modules.map((module) => (module === undefined ? undefined : sources.indexOf(module)))
  const lines = decode(map.mappings).map((segments) =>
    segments
      .map(([at, source = -1, line = 0]): SourceMapSegment => {
        const index = indexes[source]
        return index === undefined ? [at] : [at, index, line, 0]
      })
      .filter(([, source, line], i, all) => i === 0 || source !== all[i - 1]?.[1] || line !== all[i - 1]?.[2]),
  )
  writeFileSync(path, JSON.stringify({ version: 3, file: 'worker.js', sources, names: [], mappings: encode(lines) }))
  return sources
}

/** The absolute paths of all modules that these import, at any depth. */
async function modulesOf(entryPoints: string[]): Promise<string[]> {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints,
    outdir: 'unused',
    bundle: true,
    splitting: true,
    write: false,
    metafile: true,
    format: 'esm',
    packages: 'external',
    logLevel: 'error',
  })
  return Object.keys(metafile.inputs).map((input) => join(root, input))
}

/** The same for declarations, whose imports the compiler has written in a regular form. It skips the paths in `except`. */
function declarationsOf(entries: readonly string[], except: readonly string[] = []): Set<string> {
  const reached = new Set(entries)
  for (const path of reached) {
    if (except.some((start) => path.startsWith(start))) {
      reached.delete(path)
      continue
    }
    const code = withoutComments(path)
    for (const [, name] of code.matchAll(/(?:from |import |import\()['"](\.[^'"]+)\.js['"]/g))
      reached.add(join(dirname(path), `${name}.d.ts`))
  }
  return reached
}

function withoutComments(declaration: string): string {
  return readFileSync(declaration, 'utf8').replace(/^ *\/\*[\s\S]*?\*\/\n/gm, '')
}

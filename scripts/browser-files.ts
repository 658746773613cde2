/**
 * `dist/browser`: the entries of `src/browser` as modules that a page loads without a bundler or an import map. Vite
 * bundles them from the modules of `dist`, so they have the chunks of an app's build. The worker is a file beside them.
 */
import { appendFileSync, copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build, normalizePath, type Plugin, type Rolldown } from 'vite'
import { licensesOf } from './licenses.js'
import { root } from './tree.js'

/** The texts of the files, by their names. */
export type BrowserFiles = ReadonlyMap<string, string | Uint8Array>

const licenses = 'THIRD-PARTY-LICENSES.txt'
const notice = `/*! Comity, MIT licence. Bundled packages: ${licenses} */`

/** Bundles the entries, and adds the licences of their packages to those of `dist`. `worker` is the whole worker's code. */
export async function bundleBrowserFiles(dist: string, worker: string): Promise<BrowserFiles> {
  const inDist = (path: string): string => normalizePath(join(dist, path))
  const input = { comity: inDist('browser/comity.js'), records: inDist('browser/records.js') }
  const isEntry = (id: string): boolean => Object.values(input).includes(id)
  const isOfRecords = (id: string): boolean => ['records/', 'pages/'].some((folder) => id.startsWith(inDist(folder)))
  // An entry has only its own lines, so no chunk imports it, and its address may have a query or another name.
  const groups: Rolldown.CodeSplittingGroup[] = [
    { name: 'first', test: (id) => !isEntry(id) && !isOfRecords(id), tags: ['$initial'], priority: 1 },
    { name: 'records', test: isOfRecords, tags: ['$initial'] },
  ]
  const { output } = (await build({
    root,
    configFile: false,
    envDir: false,
    publicDir: false,
    base: './',
    logLevel: 'error',
    plugins: [workerAsFile(`${worker}\n${notice}\n`, inDist('bridge'))],
    build: {
      write: false,
      // The lint keeps the sources within the promised browsers. For their names, Vite would rewrite each private field.
      target: 'es2022',
      reportCompressedSize: false,
      rolldownOptions: {
        input,
        preserveEntrySignatures: 'strict',
        output: {
          entryFileNames: '[name].js',
          // `src/signaling/files/library.ts` knows the chunks by this form.
          chunkFileNames: 'comity-[name]-[hash].js',
          assetFileNames: 'comity-[name]-[hash].js',
          postBanner: notice,
          codeSplitting: { groups },
        },
      },
    },
  })) as Rolldown.RolldownOutput
  const inputs = output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []))
  const heading = '\nThe files of browser/ contain the code of pages and workers above, and of the packages below.\n\n'
  appendFileSync(join(dist, licenses), heading + licensesOf(inputs))
  return new Map(output.map((file) => [file.fileName, file.type === 'chunk' ? file.code : file.source]))
}

/** Replaces the folder's modules. The folder gets its own copy of the licences, since an app may copy only that folder. */
export function writeBrowserFiles(dist: string, files: BrowserFiles): void {
  const folder = join(dist, 'browser')
  rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder)
  for (const [name, text] of files) writeFileSync(join(folder, name), text)
  copyFileSync(join(dist, licenses), join(folder, licenses))
}

/** Gives `bridge/start.ts` the address of the worker's file in place of its text. */
function workerAsFile(source: string, bridge: string): Plugin {
  return {
    name: 'worker-as-file',
    enforce: 'pre',
    transform(code, id) {
      const replace = (text: string, by: string): string =>
        code.includes(text) ? code.replace(text, by) : this.error(`${id} lacks ${text}`)
      if (id === `${bridge}/client.js`) {
        const address = `import.meta.ROLLUP_FILE_URL_${this.emitFile({ type: 'asset', name: 'worker.js', source })}`
        return replace("import('./worker-source.js')", `Promise.resolve({ default: new URL(${address}) })`)
      }
      // The file has both of the worker's scripts.
      if (id === `${bridge}/late-script.js`)
        return replace("import('./late-worker-source.js')", "Promise.resolve({ default: ';' })")
      // Vite would bundle a second worker for the start from a text, which these files never make.
      return id === `${bridge}/start.js` ? replace("new URL('../worker.js', import.meta.url)", "''") : null
    },
  }
}

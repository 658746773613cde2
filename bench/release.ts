/** The release of `--beside`: its name, and its sources for the parts that run in Node. */
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'esbuild'
import { root } from '../scripts/tree.js'
import { checkOut, isInHistory, type Release, releaseNames, releases } from '../test/released/builds.js'

/** Throws if there is no such release, or if git lacks its commit. */
export function releaseNamed(name: string): Release {
  const release = releaseNames.find((one) => one === name)
  if (!release) throw new Error(`--beside is one of ${releaseNames.join(', ')}, not ${JSON.stringify(name)}`)
  if (isInHistory(release)) return release
  const commit = releases[release].commit.slice(0, 7)
  throw new Error(
    `--beside ${release} needs commit ${commit}, which git lacks. Use a full clone (git fetch --unshallow).`,
  )
}

/**
 * Loads source files of a release, with the packages that are installed now. Resolves with all their exports in one
 * object, whose type the caller states. A name that two of the files export is left out.
 *
 * @param files Paths in the release's tree, as in `src/replica/replica.ts`.
 */
export async function importRelease<Exports>(release: Release, files: readonly string[]): Promise<Exports> {
  // Below node_modules, because that is where Node looks for packages.
  const cache = join(root, 'node_modules/.cache/comity')
  await mkdir(cache, { recursive: true })
  const folder = await mkdtemp(join(cache, 'sources-'))
  try {
    await checkOut(release, folder)
    const outfile = join(folder, 'bundle.mjs')
    const contents = files.map((file) => `export * from ${JSON.stringify(`./${file}`)}`).join('\n')
    await build({
      stdin: { contents, resolveDir: folder },
      outfile,
      bundle: true,
      platform: 'node',
      format: 'esm',
      target: 'node26',
      packages: 'external',
      // Exists only in a build: a program in Node starts no browser worker.
      external: ['*worker-source.js'],
      logLevel: 'silent',
    })
    return (await import(pathToFileURL(outfile).href)) as Exports
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

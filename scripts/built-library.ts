/** Lets the pages of tests, examples and benchmarks run the bytes that ship. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'
import type { Plugin } from 'esbuild'
import { resolveFlag, root } from './tree.js'

let built: Promise<unknown> | undefined

/** Resolves with the path of `dist`, which it first builds unless that is the build of the present sources. */
export async function buildPackage(): Promise<string> {
  const args = [resolveFlag, 'scripts/build.ts', '--unchecked', '--if-stale']
  built ??= promisify(execFile)(process.execPath, args, { cwd: root })
  await built
  return join(root, 'dist')
}

/**
 * Gives a page the built module for each one that it imports from `src`. `release` is the `dist` of an earlier release,
 * which comes first. A module that no build has, such as a helper of tests, stays the source.
 */
export async function builtLibrary(release?: string): Promise<Plugin> {
  const builds = [...(release === undefined ? [] : [release]), await buildPackage()]
  return {
    name: 'built-library',
    setup({ onResolve }) {
      onResolve({ filter: /^\.|^comity(\/\w+)?$/ }, ({ path, resolveDir }) => {
        const isEntry = path.startsWith('comity')
        const module = isEntry
          ? `${path.slice('comity'.length)}/index.js`
          : relative(join(root, 'src'), resolve(resolveDir, path))
        if (module.startsWith('..')) return null
        const file = builds.map((dist) => join(dist, module.replace(/\.ts$/, '.js'))).find(existsSync)
        return file === undefined ? null : { path: file }
      })
    },
  }
}

/** Tells whether `dist` is the build of the present sources, so that the tests and `npm run create` build once. */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** All that a build reads, as paths from the root of a checkout. */
const inputs = ['src', 'scripts', 'package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json']

/** Both kinds of build write the same files. A checked one has also passed the checks of `build.ts`. */
export type BuildKind = 'checked' | 'unchecked'

const stampOf = (root: string, kind: BuildKind): string => join(root, `node_modules/.cache/comity/${kind}-build-stamp`)

/**
 * True if no input and no file of `dist` has changed since the last stamped build of that checkout. A checked build
 * also counts as an unchecked one.
 */
export function isBuilt(root: string, kind: BuildKind = 'checked'): boolean {
  const present = hashOf(root, inputs) + hashOf(root, ['dist'])
  const stamps = [stampOf(root, 'checked'), stampOf(root, kind)]
  return stamps.some((stamp) => existsSync(stamp) && readFileSync(stamp, 'utf8') === present)
}

/** Call it before a build, and its result after the build has passed. An edit between the two leaves `dist` stale. */
export function beginStamp(root: string, kind: BuildKind = 'checked'): () => void {
  const stamp = stampOf(root, kind)
  const sources = hashOf(root, inputs)
  return () => {
    mkdirSync(dirname(stamp), { recursive: true })
    writeFileSync(stamp, sources + hashOf(root, ['dist']))
  }
}

function hashOf(root: string, paths: readonly string[]): string {
  const hash = createHash('sha256')
  const add = (path: string): void => {
    const stats = statSync(path, { throwIfNoEntry: false })
    if (stats?.isDirectory()) for (const name of readdirSync(path).sort()) add(join(path, name))
    else if (stats && !/\.(test\.ts|md)$/.test(path)) hash.update(`${path} ${stats.size} `).update(readFileSync(path))
  }
  for (const path of paths) add(join(root, path))
  return hash.digest('hex')
}

/** Tells whether `dist` is the checked build of the present sources, so that the stages of the tests build once. */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** All that a build reads, as paths from the root of a checkout. */
const inputs = ['src', 'scripts', 'package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json']

const stampOf = (root: string): string => join(root, 'node_modules/.cache/comity/build-stamp')

/** True if no input and no file of `dist` has changed since the last stamped build of that checkout. */
export function isBuilt(root: string): boolean {
  const stamp = stampOf(root)
  return existsSync(stamp) && readFileSync(stamp, 'utf8') === hashOf(root, inputs) + hashOf(root, ['dist'])
}

/** Call it before a build, and its result after the build has passed. An edit between the two leaves `dist` stale. */
export function beginStamp(root: string): () => void {
  const sources = hashOf(root, inputs)
  return () => {
    mkdirSync(dirname(stampOf(root)), { recursive: true })
    writeFileSync(stampOf(root), sources + hashOf(root, ['dist']))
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

/** Finds the unit tests that depend on real time, which `vitest.config.ts` runs apart from the simulator and the build. */
import { existsSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { root } from '../scripts/tree.js'

/** The signs of sockets, processes and polling. */
const waits =
  /^import (?!type )[^']*'(node:(child_process|dgram|https?|net|tls|worker_threads)|ws)'|\b(createSignalingServer|useQuickTime|vi\.waitFor|vi\.waitUntil|expect\s*\.poll)\(/m

/** Code that ships only offers sockets. A test or its helper opens them. */
const isHelper = (file: string): boolean => !file.startsWith('src/') || posix.basename(file).startsWith('test-')

/** Those of these test files that wait in real time, by themselves or by a helper. Paths begin at the repository's root. */
export function findWaiting(files: readonly string[]): string[] {
  const known = new Map<string, boolean>()

  function isWaiting(file: string): boolean {
    if (known.has(file)) return known.get(file) === true
    // Helpers may import each other.
    known.set(file, false)
    const text = readFileSync(join(root, file), 'utf8')
    const helpers = [...text.matchAll(/^import (?!type )[^']*'(\.[^']+)\.js'/gm)]
      .map(([, path]) => posix.join(posix.dirname(file), `${path}.ts`))
      .filter((path) => isHelper(path) && existsSync(join(root, path)))
    known.set(file, waits.test(text) || helpers.some(isWaiting))
    return known.get(file) === true
  }

  return files.filter(isWaiting)
}

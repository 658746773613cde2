/** Installs Spin, and builds and runs its verifier for the model. */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { canInstallPackages, installPackages } from '../../scripts/debian.js'
import { root } from '../../scripts/tree.js'
import { readReport } from './report.js'
import { type Bounds, guards, properties } from './searches.js'

export const spinPackages = ['spin', 'gcc', 'libc6-dev']

/** A search ends as incomplete above this memory, MB, so that wider bounds cannot exhaust the machine. */
const memoryMax = 3_500

/** The longest path of a complete search, in Spin's steps. It is far above what the bounds allow. */
const depthMax = 100_000

/** The depths at which a counterexample is sought, in Spin's steps. The small ones come first, so that it is short. */
const depths = [...Array.from({ length: 20 }, (_, i) => 10 * (i + 1)), depthMax]

/** Installs Spin and the compiler if one is missing and apt can be used. Returns whether both are there. */
export async function provideSpin(): Promise<boolean> {
  const isThere = (): boolean =>
    spawnSync('spin', ['-V']).status === 0 &&
    spawnSync('gcc', ['-fsyntax-only', '-xc', '-'], { input: '#include <stdio.h>\n' }).status === 0
  return isThere() || (canInstallPackages() && (await installPackages(spinPackages)) && isThere())
}

/** Searches all states with all guards and properties, and returns the verifier's output. Throws if a program fails. */
export function searchAll(bounds: Bounds): string {
  return withVerifier(sourceOf(bounds, properties, null), ['-O2'], (run) =>
    run('./pan', '-E', '-n', '-w25', `-m${depthMax}`),
  )
}

/** The steps of a short counterexample to the property, or null if none is found. Throws if a program fails. */
export function findCounterexample(bounds: Bounds, property: string, removedGuard: string | null): string[] | null {
  // With REACH, a state is visited again on a shorter path, so a limit of the depth hides nothing within it.
  return withVerifier(sourceOf(bounds, [property], removedGuard), ['-O0', '-DREACH'], (run) => {
    const isFound = depths.some(
      (depth) => readReport(run('./pan', '-E', '-n', '-w20', `-m${depth}`)).violated === property,
    )
    return isFound ? (run('spin', '-t', '-T', 'search.pml').match(/^peer \d .*/gm) ?? []) : null
  })
}

function sourceOf(bounds: Bounds, checked: readonly string[], removedGuard: string | null): string {
  const definitions = [
    ...Object.entries({ ...bounds, reads: Number(bounds.reads) }).map((bound) => bound.join(' ').toUpperCase()),
    ...properties.map((name) => `CHECKS_${name} ${checked.includes(name)}`),
    ...Object.keys(guards).map((name) => `GUARD_${name}(condition) (${name === removedGuard ? 'true' : 'condition'})`),
  ]
  return `${definitions.map((definition) => `#define ${definition}\n`).join('')}#include "raft.pml"\n`
}

type Run = (program: string, ...args: string[]) => string

function withVerifier<T>(source: string, flags: readonly string[], use: (run: Run) => T): T {
  const folder = mkdtempSync(join(tmpdir(), 'comity-model-'))
  const run: Run = (program, ...args) => {
    const { status, signal, stdout, stderr, error } = spawnSync(program, args, { cwd: folder, encoding: 'utf8' })
    if (status === 0) return stdout
    throw new Error(`${program} ended with ${error?.message ?? status ?? signal}\n${stdout ?? ''}${stderr ?? ''}`)
  }
  try {
    cpSync(join(root, 'test/model'), folder, { recursive: true })
    writeFileSync(join(folder, 'search.pml'), source)
    run('spin', '-a', 'search.pml')
    // Each step touches shared state, so partial order reduction would gain nothing.
    run('gcc', '-w', '-DSAFETY', '-DNOREDUCE', '-DNOCOMP', `-DMEMLIM=${memoryMax}`, ...flags, '-o', 'pan', 'pan.c')
    return use(run)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

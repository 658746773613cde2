/**
 * How many repeats of a test run. CI runs a sample, so that a change costs minutes. `npm run test:all` sets COMITY_TEST=all
 * and adds a share that its seed chooses, so its runs take turns through the rest. `npm run soak -- --sweeps` sets
 * COMITY_TEST=full and runs every repeat.
 */
import process from 'node:process'

export const isFull = process.env['COMITY_TEST'] === 'full'

export const isThorough = isFull || process.env['COMITY_TEST'] === 'all'

/** `npm run test:all` adds up to this many cases for each one that `everyNth` gives CI. */
const addedInAll = 3

/** Whether this run adds the case at `index`, if `npm run test:all` adds each `n`th. */
function isAdded(index: number, n: number): boolean {
  return isFull || (isThorough && (index + Number(process.env['COMITY_SEED'] ?? 1)) % n === 0)
}

/**
 * The repeats of one test that are due: each `n`th in CI. Tests that share a list give different values of `turn`, so that
 * together they still meet each case.
 */
export function everyNth<T>(cases: readonly T[], n: number, turn = 0): T[] {
  const period = Math.min(n, cases.length)
  return cases.filter((_, index) => index % n === turn % period || isAdded(index, Math.ceil(period / addedInAll)))
}

/** The seeds or instants that are due: `inCi` in each run, and each `n`th of `further` in `npm run test:all`. */
export function inTurns(inCi: readonly number[], further: readonly number[], n: number): number[] {
  return [...new Set([...inCi, ...further.filter((_, index) => isAdded(index, n))])]
}

/** `count` numbers that begin with `first` and are `step` apart. */
export function range(count: number, first = 0, step = 1): number[] {
  return Array.from({ length: count }, (_, index) => first + index * step)
}

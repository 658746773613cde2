/**
 * `npm test` runs a sample of each kind of random test, so that a change costs minutes. `npm run test:all` sets COMITY_TEST=all and runs them
 * in full, as does `npm run soak -- --sweeps` for the unit tests; `npm run soak` goes on from there.
 */
import process from 'node:process'

export const isThorough = process.env['COMITY_TEST'] === 'all'

/**
 * The repeats of one test that are due: each `n`th in CI, and all in `npm run test:all`. Tests that share a list give
 * different values of `turn`, so that together they still meet each case.
 */
export function everyNth<T>(cases: readonly T[], n: number, turn = 0): T[] {
  return cases.filter((_, index) => isThorough || index % n === turn % Math.min(n, cases.length))
}

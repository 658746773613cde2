import type { Simulation } from '../../../src/simulation/simulation.js'

/** Splits the items into groups of at most as many as may wait for one lock. */
export function groupsForOneLock<T>({ options }: Simulation, all: readonly T[]): T[][] {
  const { lockQueue } = options.settings.limits
  const groups: T[][] = []
  for (let at = 0; at < all.length; at += lockQueue) groups.push(all.slice(at, at + lockQueue))
  return groups
}

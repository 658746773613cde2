/**
 * The committed entries that `forget()` has taken with it, because no other browser had them on its disk (N8). Only
 * their writes may be missing in the end.
 */

import type { LogChecker } from '../../../src/simulation/checkers/log.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import type { StoredState } from '../../../src/storage/storage.js'

export class ForgottenEntries {
  readonly #sim: Simulation
  /** For each history that has lost its end, the last index that is left. */
  readonly #keptUpTo = new Map<LogChecker, number>()

  constructor(sim: Simulation) {
    this.#sim = sim
  }

  /** Call it after a browser has forgotten the room, when the others have stored what it had sent them. */
  review(): void {
    const { browsers, checkers, world } = this.#sim
    const states = browsers.flatMap(({ disks }) => [...disks.values()].map((disk) => disk.read()))
    for (const { log } of checkers.all) {
      const last = Math.max(0, ...states.map((stored) => lastShared(stored, log)))
      if (last === log.lastIndex) continue
      this.#keptUpTo.set(log, last)
      world.note(`the entries ${last + 1} to ${log.lastIndex} of a history are on no disk`)
    }
  }

  get isAny(): boolean {
    return this.#keptUpTo.size > 0
  }

  has(log: LogChecker, index: number): boolean {
    return index > (this.#keptUpTo.get(log) ?? index)
  }
}

/** The last committed index of that history that the disk has, or 0. */
function lastShared({ lineage, groups }: StoredState, log: LogChecker): number {
  const group = groups.get(0)
  if (!group || lineage?.roomId !== log.machine.roomId) return 0
  const stored = [...(group.snapshot ? [group.snapshot.meta] : []), ...group.entries]
  // Two forks may have the same term at one index, so the time counts too.
  const shared = stored.filter(
    ({ index, term, time }) => log.termAt(index) === term && log.entryAt(index)?.time === time,
  )
  return shared.reduce((last, { index }) => Math.max(last, index), 0)
}

/**
 * Which keys were deleted, and by which entries. When this history ends, its losses include
 * deletions, since the history that goes on may still have the keys (N2, N3). They are kept in
 * memory only, and only the latest ones.
 */
import type { MachineState } from '../../machine/machine.js'
import type { Applied } from '../../machine/outcome.js'
import { readStore } from '../../machine/store/view.js'
import { reducerPrefixOf } from '../../shared/reducer-copy.js'

/**
 * The number of deletions kept. Keys have at most 1,024 code units, so this takes a few hundred KiB
 * at worst.
 */
const keptMax = 256

export interface Deletion {
  readonly key: string
  readonly revision: number
}

export class Deletions {
  readonly #revisions: Map<string, number>
  #completeFrom: number

  /** `completeFrom`: all deletions from that index on will be noted. */
  constructor(completeFrom: number, revisions: ReadonlyMap<string, number> = new Map()) {
    this.#completeFrom = completeFrom
    this.#revisions = new Map(revisions)
  }

  copy(): Deletions {
    return new Deletions(this.#completeFrom, this.#revisions)
  }

  /**
   * `machine`: the state after that entry. Keys that end with their session do not count as
   * deleted, nor do those that a reducer clears away.
   */
  note({ answer, events }: Applied, machine: MachineState): void {
    for (const event of events) {
      if (event.type !== 'store.changed' || readStore(machine, event.key)) continue
      const isLasting = event.previous?.session === null && !reducerPrefixOf(event.key)
      if (!isLasting && answer?.outcome?.type !== 'store.deleted') continue
      this.#revisions.delete(event.key)
      this.#revisions.set(event.key, machine.appliedIndex)
    }
    for (const [key, revision] of this.#revisions) {
      if (this.#revisions.size <= keptMax) break
      this.#revisions.delete(key)
      this.#completeFrom = revision + 1
    }
  }

  /**
   * The keys that were deleted at that index or later and do not exist now, the oldest deletion
   * first. `complete`: no deletion is missing.
   */
  since(index: number, machine: MachineState): { readonly deleted: readonly Deletion[]; readonly complete: boolean } {
    const deleted = [...this.#revisions]
      .filter(([key, revision]) => revision >= index && !readStore(machine, key))
      .map(([key, revision]) => ({ key, revision }))
    return { deleted, complete: index >= this.#completeFrom }
  }
}

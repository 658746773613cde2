import type { Losses, Shared, StoreLoss } from '../../contract/messages.js'
import type { Lineage } from '../../storage/storage.js'
import { sameLineage } from '../wire/frame.js'

/** What an earlier peer of this page reported as agreed, until this peer has applied it itself. */
export class InheritedLosses {
  #shared: Shared | null

  constructor(shared: Shared | null) {
    this.#shared = shared
  }

  /**
   * This peer has entered that history. Returns what is lost if it is not the expected one; null if
   * nothing is.
   */
  entered(lineage: Lineage): Losses | null {
    const shared = this.#shared
    if (!shared || [shared.lineage, ...shared.left.slice(-1)].some((one) => sameLineage(lineage, one))) return null
    this.#shared = null
    const { lineage: _lineage, left: _left, browsers: _browsers, upTo: _upTo, ...losses } = shared
    return isNothing(losses) ? null : losses
  }

  /** This peer has applied everything up to that index itself. */
  applied(index: number): void {
    if (this.#shared && index >= this.#shared.upTo) this.#shared = null
  }

  /**
   * Adds the inherited losses from that index on to `own`, what this peer knows itself. The newest
   * change of each key counts.
   */
  with(own: Losses, from: number): Losses {
    const shared = this.#shared
    if (!shared) return own
    const keys = newest<StoreLoss | Dated>([...own.store, ...own.deleted], [...shared.store, ...shared.deleted], from)
    return {
      store: keys.filter(isStored),
      deleted: keys.filter((key) => !isStored(key)),
      counters: newest(own.counters, shared.counters, from),
      complete: own.complete && shared.complete,
    }
  }
}

interface Dated {
  readonly key: string
  readonly revision: number
}

function isStored(item: StoreLoss | Dated): item is StoreLoss {
  return 'value' in item
}

function newest<T extends Dated>(own: readonly T[], shared: readonly T[], from: number): T[] {
  const items = new Map(own.map((item) => [item.key, item]))
  for (const item of shared) {
    const { key, revision } = item
    if (revision < from || revision <= (items.get(key)?.revision ?? 0)) continue
    items.delete(key)
    items.set(key, item)
  }
  return [...items.values()]
}

function isNothing({ store, deleted, counters, complete }: Losses): boolean {
  return complete && store.length + deleted.length + counters.length === 0
}

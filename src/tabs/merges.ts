/**
 * Keeps the stores of ended histories and the unmerged writes on the browser's disk, for all its
 * tabs (N4, N5).
 */
import type { EndedStore, ForkBase, MergeRecords, Merges, UnmergedRecord } from '../host/carry/records.js'
import { dotsCover } from '../shared/dots.js'
import { isCopyId } from '../shared/reducer-copy.js'
import type { SharedRecord } from '../storage/storage.js'

/** Most dismissed records that are remembered: one for each key of a full store. */
const dismissedMax = 4_096

/** Most archived identities that are remembered. One item of a frame takes twice as many. */
const archivedMax = 64

/** Most bases of forks that are kept. Each has the names of all keys, and a fork is seldom forked again. */
const basesMax = 4

const none: Merges = { ended: [], unmerged: [] }

export interface MergeListener {
  changed(merges: Merges): void
  /** The disk has failed in work for which no caller waits. */
  failed(error: unknown): void
}

export class BrowserMerges implements MergeRecords {
  current: Merges = none
  readonly #record: SharedRecord<Merges>
  readonly #listener: MergeListener

  constructor(record: SharedRecord<Merges>, listener: MergeListener) {
    this.#record = record
    this.#listener = listener
    record.onchange = () => void this.load().catch(listener.failed)
  }

  /** Reads the disk. `kept`: what the page has kept for a worker without a disk. */
  async load(kept: Merges | null = null): Promise<void> {
    if (kept) await this.#update((merges) => joined(merges, kept))
    else this.#show((await this.#record.read()) ?? none)
  }

  /** Saves what that identity leaves behind. Resolves when it is durable. Only then may the log be archived. */
  save(store: EndedStore | null | undefined, peerId: string): Promise<void> {
    return this.#update((merges) => ({
      ...joined(merges, { ended: store ? [store] : [], unmerged: [] }),
      archived: [...(merges.archived ?? []), peerId].slice(-archivedMax),
    }))
  }

  settle(id: string, left: readonly UnmergedRecord[]): Promise<void> {
    return this.#update((merges) => {
      // Another tab has finished this store.
      if (!merges.ended.some((store) => store.id === id)) return merges
      const others = merges.unmerged.filter(({ from, reason }) => from !== id || reason !== 'pending')
      const isPending = left.some(({ reason }) => reason === 'pending')
      return { ended: merges.ended.filter((store) => isPending || store.id !== id), unmerged: newest(others, left) }
    }).catch(this.#listener.failed)
  }

  copy(records: readonly UnmergedRecord[]): void {
    this.#update(({ ended, unmerged }) => ({ ended, unmerged: newest(unmerged, records) })).catch(this.#listener.failed)
  }

  dropDismissed(ids: readonly string[]): void {
    const chosen = new Set(ids)
    // Without this check two peers would tell each other of a dismissal for ever.
    if (this.current.unmerged.some(({ id, reason }) => chosen.has(id) && reason !== 'dismissed'))
      this.dismiss(ids).catch(this.#listener.failed)
  }

  forked(base: ForkBase): Promise<void> {
    return this.#update(({ bases = [] }) => ({
      bases: [...bases.filter(({ dot }) => dot.join() !== base.dot.join()), base].slice(-basesMax),
    })).catch(() => {})
  }

  dismiss(ids: readonly string[]): Promise<void> {
    const chosen = new Set(ids)
    return this.#update(({ ended, unmerged }) => {
      const all = unmerged.map((record): UnmergedRecord => {
        return chosen.has(record.id) ? { ...record, value: null, reason: 'dismissed' } : record
      })
      const dismissed = all.filter(({ reason }) => reason === 'dismissed').slice(-dismissedMax)
      return { ended, unmerged: [...dismissed, ...all.filter(({ reason }) => reason !== 'dismissed')] }
    })
  }

  /** The fields that `change` does not return stay as they are. */
  async #update(change: (merges: Merges) => Partial<Merges>): Promise<void> {
    this.#show(await this.#record.update((merges = none) => ({ ...merges, ...change(merges) })))
  }

  #show(merges: Merges): void {
    this.current = merges
    this.#listener.changed(merges)
  }
}

function joined({ ended, unmerged }: Merges, more: Merges): Merges {
  const others = ended.filter(({ id }) => !more.ended.some((store) => store.id === id))
  return { ended: [...others, ...more.ended], unmerged: newest(unmerged, more.unmerged) }
}

/**
 * Each log of a browser brings its own state of a key. A write is listed once, and not beside a
 * write that replaced it. A pending record gives way to a decision on the same write.
 */
function newest(listed: readonly UnmergedRecord[], added: readonly UnmergedRecord[]): UnmergedRecord[] {
  const byKey = new Map<string, UnmergedRecord[]>()
  for (const record of [...listed, ...added]) {
    const key = `${record.kind === 'counter'} ${isCopyId(record.id)} ${record.key}`
    const others = (byKey.get(key) ?? []).filter(({ id, reason }) => id !== record.id || reason !== 'pending')
    if (others.some(({ dots }) => dotsCover(dots, record.dots[0]))) continue
    byKey.set(key, [...others.filter(({ dots }) => !dotsCover(record.dots, dots[0])), record])
  }
  return [...byKey.values()].flat()
}

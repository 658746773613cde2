/**
 * The page's watches of store changes (S10). Each watch has a position in the log, and gets the
 * changes between it and now. If these are no longer known, it gets the present entries, marked as
 * a resync. The page gets one message at a time, and the next after it has handled that. So a slow
 * page costs no memory but its position.
 */

import type {
  ChangeRecord,
  ChangesRecord,
  EntryRecord,
  StoreRecord,
  WatchId,
  WatchPosition,
} from '../../contract/messages.js'
import type { MachineState } from '../../machine/machine.js'
import type { MachineEvent } from '../../machine/outcome.js'
import { largeStoreKeysMax } from '../../machine/store/limits.js'
import type { Item } from '../../machine/store/state.js'
import { listStore } from '../../machine/store/view.js'
import { compareStrings } from '../../shared/codec.js'
import { isKeyUnder } from '../../shared/library-keys.js'
import type { HostContext } from '../context.js'
import { type Change, Changes, type ChangesBounds } from './store-changes.js'

/** Most changes of one message, and most bytes of their values. One whole entry always fits. */
const messageChanges = 256
const messageBytes = 1024 * 1024

interface Watch {
  readonly prefix: string
  readonly isFromStart: boolean
  /** The page has all changes up to this revision, and `place` changes of the entry after it. */
  revision: number
  place: number
  /** The page has handled the last message, so the next may be sent. */
  isReady: boolean
  /**
   * False while it is not certain whether the log of this history reaches the watch's position.
   * Nothing is sent until then.
   */
  isPositionCertain: boolean
  /**
   * The changes since its position are not known. The watch begins again with the present entries.
   */
  isOutdated: boolean
  /** The page has had a first message, which names the position. */
  hasBegun: boolean
  /** Keys that were deleted in the entries that a snapshot has replaced. */
  readonly gone: Set<string>
  /** The store that `showSaved` has sent last. */
  saved?: MachineState['store']
}

export class StoreWatches {
  readonly #context: HostContext
  /**
   * Calls `run` once this machine has applied everything that the room had agreed on at the time of
   * the call (R1).
   */
  readonly #whenCurrent: (run: () => void) => void
  readonly #changes: Changes
  readonly #watches = new Map<WatchId, Watch>()
  /**
   * The entries before the next snapshot. This is the machine's own map, which a snapshot replaces
   * as a whole.
   */
  #items: ReadonlyMap<string, Item>

  constructor(context: HostContext, whenCurrent: (run: () => void) => void, bounds?: ChangesBounds) {
    this.#context = context
    this.#whenCurrent = whenCurrent
    this.#changes = new Changes(context.machine.appliedIndex, bounds)
    this.#items = context.machine.store.items
  }

  watch(id: WatchId, { prefix, from }: { readonly prefix: string; readonly from: WatchPosition | null }): void {
    const { machine, preview } = this.#context
    const { appliedIndex } = machine
    // R2: the changes after this peer's own state would be older than what its views show.
    const start = from ?? (preview && { revision: 0, place: 0 })
    const { revision, place } = start ?? { revision: appliedIndex, place: 0 }
    const isFromStart = start?.revision === 0
    const isPositionCertain = !isFromStart && revision <= appliedIndex
    const watch: Watch = {
      prefix,
      isFromStart,
      revision,
      place,
      isReady: true,
      isPositionCertain,
      isOutdated: isFromStart,
      hasBegun: false,
      gone: new Set(),
    }
    this.#watches.set(id, watch)
    if (isPositionCertain) return
    // Either this peer is behind, or the revision is of another history. The page has only seen
    // what a room had agreed on, so after a read from the quorum a higher revision must be of
    // another history.
    this.#whenCurrent(() => {
      if (watch.isPositionCertain) return
      watch.isPositionCertain = true
      watch.isOutdated = isFromStart || watch.revision > this.#context.machine.appliedIndex
    })
  }

  unwatch(id: WatchId): void {
    this.#watches.delete(id)
  }

  taken(id: WatchId): void {
    const watch = this.#watches.get(id)
    if (watch) watch.isReady = true
  }

  happened(revision: number, events: readonly MachineEvent[]): void {
    this.#changes.happened(revision, events)
  }

  /**
   * Handles a snapshot (S10). The changes in it are unknown, except for the keys that are gone.
   */
  reconcile(): void {
    const { store, appliedIndex } = this.#context.machine
    for (const watch of this.#watches.values()) {
      for (const key of this.#items.keys()) {
        const isGone = isKeyUnder(watch.prefix, key) && !store.items.has(key)
        if (isGone && watch.gone.size < largeStoreKeysMax) watch.gone.add(key)
      }
    }
    this.#items = store.items
    this.#changes.restart(appliedIndex)
  }

  /** `isAlone`: there is no quorum to ask, so a watch from 0 begins with the last known state (R2). */
  flush(isAlone = false): void {
    for (const [id, watch] of this.#watches) {
      watch.isPositionCertain ||= watch.isOutdated && isAlone
      if (!watch.isReady || !watch.isPositionCertain) continue
      const isOutdated = watch.isOutdated || this.#changes.since > watch.revision
      const value = isOutdated ? this.#presentEntries(watch) : this.#next(watch)
      if (!isOutdated && value.changes.length === 0 && watch.hasBegun) continue
      watch.hasBegun = true
      watch.isReady = false
      this.#context.emit({ type: 'watched', id, value })
    }
  }

  /** Gives each watch from 0 a saved state (N3, R2). Its next message is a resync to the room's. */
  showSaved(saved: MachineState): void {
    for (const [id, watch] of this.#watches) {
      if (!watch.isFromStart || !watch.isReady || watch.saved === saved.store) continue
      watch.saved = saved.store
      for (const key of watch.hasBegun ? this.#items.keys() : []) if (isKeyUnder(watch.prefix, key)) watch.gone.add(key)
      const value = this.#presentEntries(watch, saved)
      for (const { key } of value.changes) watch.gone.add(key)
      watch.isOutdated = watch.hasBegun = true
      watch.isReady = false
      this.#context.emit({ type: 'watched', id, value })
    }
  }

  /** The next changes. An entry is not split, unless the page has seen a part of it already. */
  #next(watch: Watch): ChangesRecord {
    const changes: ChangeRecord[] = []
    let bytes = 0
    let isAll = true
    for (const batch of this.#changes.after(watch.revision)) {
      if (changes.length >= messageChanges || bytes >= messageBytes) {
        isAll = false
        break
      }
      const seen = batch.revision === watch.revision + 1 ? watch.place : 0
      const records = recordsOf(batch.changes, watch.prefix).filter(({ place }) => place > seen)
      for (const [i, { place, change }] of records.entries()) {
        const last = i === records.length - 1
        const position = last ? { revision: batch.revision, place: 0 } : { revision: batch.revision - 1, place }
        changes.push({ ...change, revision: batch.revision, position, last })
        bytes += (change.now?.value.length ?? 0) + (change.previous?.value.length ?? 0)
      }
      watch.revision = batch.revision
      watch.place = 0
    }
    const { appliedIndex } = this.#context.machine
    if (isAll && appliedIndex > watch.revision) {
      watch.revision = appliedIndex
      watch.place = 0
    }
    return { type: 'changes', resync: false, changes, until: { revision: watch.revision, place: watch.place } }
  }

  #presentEntries(watch: Watch, machine: MachineState = this.#context.machine): ChangesRecord {
    const until = { revision: machine.appliedIndex, place: 0 }
    const gone = [...watch.gone].filter((key) => !machine.store.items.has(key)).sort(compareStrings)
    const records: { key: string; now: EntryRecord | null }[] = [
      ...gone.map((key) => ({ key, now: null })),
      ...listStore(machine, watch.prefix).map((now) => ({ key: now.key, now })),
    ]
    watch.gone.clear()
    watch.isOutdated = false
    watch.revision = until.revision
    watch.place = 0
    const changes = records.map(({ key, now }, i): ChangeRecord => {
      const last = i === records.length - 1
      // A page that stops within a resync cannot go on from there, so only the last change has a
      // position.
      return {
        key,
        revision: now?.revision ?? until.revision,
        now,
        previous: null,
        position: last ? until : { revision: 0, place: 0 },
        last,
      }
    })
    return { type: 'changes', resync: true, changes, until }
  }
}

/** The changes with this prefix, each with its place among all changes of its entry, from 1. */
function recordsOf(changes: readonly Change[], prefix: string) {
  return changes.flatMap(({ key, item, previous }, i) => {
    if (!isKeyUnder(prefix, key)) return []
    const now = item && { key, value: item.value, revision: item.revision, ephemeral: item.session !== null }
    const before: StoreRecord | null = previous && { value: previous.value, revision: previous.revision }
    return [{ place: i + 1, change: { key, now, previous: before } }]
  })
}

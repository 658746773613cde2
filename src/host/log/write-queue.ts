import type { HardState, Ready, Write } from '../../raft/ready.js'
import { assert } from '../../shared/assert.js'
import type { Clock, Timer } from '../../shared/instant.js'
import type { GroupId, GroupWrite, Lineage, Storage } from '../../storage/storage.js'

/** What is written besides the cores' own writes. */
export interface ExtraWrite {
  readonly lineage?: Lineage
  readonly compacted?: GroupWrite['compacted'] & { readonly group: GroupId }
}

/** A delayed write begins at the latest when this many entries wait for it. */
const lingerEntries = 32
/**
 * A commit index that no write has taken along is stored after this long, ms. A peer that reopens
 * alone reads up to there (R2). In a busy room the next write comes sooner.
 */
const commitWithin = 100
/**
 * The same after a write of this peer's page, which may close right after its answer, ms. The next
 * write of a loop still comes sooner.
 */
const ownCommitWithin = 4
/**
 * How long a learner's entries wait to share a write, ms. No commit needs them, and a busy room then
 * costs a learner 20 writes a second at most.
 */
export const learnerLingers = 50

export interface WriteQueueListener {
  /** How long entries that no commit needs may wait for more of them, ms. */
  lingerFor(group: GroupId): number
  /**
   * Runs everything that one write made durable together, so that the resulting messages share a
   * frame.
   */
  together(run: () => void): void
  /**
   * Everything that this Ready wrote is durable, and everything before it. Called in the order of
   * `add`.
   */
  durable(group: GroupId, ready: Ready): void
  /** Called once. Nothing becomes durable any more. */
  failed(error: unknown): void
}

/**
 * Writes one transaction at a time. Everything that arrives during a transaction goes into the next
 * one (group commit). So no timer waits for a batch, and a slower disk gets larger batches.
 */
export class WriteQueue {
  readonly #storage: Pick<Storage, 'write'>
  readonly #listener: WriteQueueListener
  readonly #clock: Pick<Clock, 'now' | 'after'>
  #queue: { readonly group: GroupId; readonly ready: Ready }[] = []
  #extras: ExtraWrite[] = []
  /** The hard state that was last written for each group. */
  readonly #kept = new Map<GroupId, HardState>()
  /** A write is under way, or the listener is being called. */
  #busy = false
  #stopped = false
  /** When it fires, the delayed writes begin. */
  #lingering: Timer | null = null
  /** The highest committed index of each group, and the timer that stores them. */
  readonly #commits = new Map<GroupId, number>()
  #committing: Timer | null = null
  #writes = 0
  #writeMs: number | null = null

  constructor(storage: Pick<Storage, 'write'>, clock: Pick<Clock, 'now' | 'after'>, listener: WriteQueueListener) {
    this.#storage = storage
    this.#clock = clock
    this.#listener = listener
  }

  get writes(): number {
    return this.#writes
  }

  /** Smoothed duration of a durable write in ms, null before the first. */
  get writeMs(): number | null {
    return this.#writeMs
  }

  /** Takes over the disk part of a Ready. A Ready without a write waits for those before it. */
  add(group: GroupId, ready: Ready): void {
    this.#queue.push({ group, ready })
    const committed = ready.committed.at(-1)
    if (committed) this.#commits.set(group, committed.index)
    if (committed && !this.#committing) this.#storeCommitAfter(commitWithin)
    this.#next()
  }

  /** The page has been told of a commit. */
  storeCommitSoon(): void {
    if (this.#committing) this.#storeCommitAfter(ownCommitWithin)
  }

  addExtra(extra: ExtraWrite): void {
    this.#extras.push(extra)
    this.#next()
  }

  /** Becomes durable together with what is added next, or not at all. */
  addToNext(extra: ExtraWrite): void {
    this.#extras.push(extra)
  }

  stop(): void {
    this.#stopped = true
    this.#lingering?.cancel()
    this.#committing?.cancel()
  }

  #next(): void {
    if (this.#busy || this.#stopped) return
    while (
      this.#queue.length > 0 &&
      this.#queue.every(({ ready }) => ready.write === null) &&
      this.#extras.length === 0
    ) {
      const items = this.#queue
      this.#queue = []
      this.#tell(items)
    }
    if (this.#stopped || (this.#queue.length === 0 && this.#extras.length === 0)) return
    const linger = this.#lingerFor()
    if (linger > 0) this.#lingering ??= this.#clock.after(linger, () => this.#write())
    else this.#write()
  }

  /**
   * How long the queued writes may wait, ms; 0 writes them at once. Only appended entries and their
   * acknowledgements may wait.
   */
  #lingerFor(): number {
    if (this.#extras.length > 0) return 0
    const groups = new Set(this.#queue.map(({ group }) => group))
    const linger = Math.min(...[...groups].map((group) => this.#listener.lingerFor(group)))
    if (linger === 0) return 0
    let entries = 0
    for (const { group, ready } of this.#queue) {
      const { write, messagesAfterWrite } = ready
      const { hardState } = write ?? {}
      if (write?.snapshot || (hardState && this.#isVote(group, hardState))) return 0
      if (messagesAfterWrite.some((message) => message.type !== 'appendReply' || message.rejected)) return 0
      entries += write?.entries.length ?? 0
    }
    return entries < lingerEntries ? linger : 0
  }

  /**
   * Calls the listener. What it adds during that waits its turn, so that the order is that of
   * `add`.
   */
  #tell(items: readonly { readonly group: GroupId; readonly ready: Ready }[]): void {
    this.#busy = true
    this.#listener.together(() => {
      for (const { group, ready } of items) if (!this.#stopped) this.#listener.durable(group, ready)
    })
    this.#busy = false
  }

  #write(): void {
    invariant: assert(!this.#busy, 'one write ends before the next begins, so that the disk keeps their order')
    this.#lingering?.cancel()
    this.#lingering = null
    this.#committing?.cancel()
    this.#committing = null
    const items = this.#queue
    const extras = this.#extras
    this.#queue = []
    this.#extras = []
    const lineage = extras.filter((extra) => extra.lineage !== undefined).at(-1)?.lineage
    const groups = new Map<GroupId, GroupWrite>(this.#unstored().map((group) => [group, { group, entries: [] }]))
    for (const { group, ready } of items)
      if (ready.write) groups.set(group, merge(groups.get(group), group, ready.write))
    for (const { compacted } of extras) {
      if (!compacted) continue
      const { group, snapshot, keepFrom } = compacted
      const installed = groups.get(group)?.installed
      // The leader has sent a newer snapshot since; the older one must not replace it.
      if (installed && installed.meta.index >= snapshot.meta.index) continue
      groups.set(group, { ...(groups.get(group) ?? { group, entries: [] }), compacted: { snapshot, keepFrom } })
    }
    this.#busy = true
    const begun = this.#clock.now().monotonic
    const writes = [...groups.values()].map((write) => this.#withCommit(write))
    this.#storage.write({ ...(lineage && { lineage }), groups: writes }).then(
      () => {
        this.#measure(this.#clock.now().monotonic - begun)
        this.#tell(items)
        this.#next()
      },
      (error: unknown) => {
        if (this.#stopped) return
        this.#stopped = true
        this.#listener.failed(error)
      },
    )
  }

  /** Adds the newest commit index. Its entries are on the disk, or in this very write. */
  #withCommit(write: GroupWrite): GroupWrite {
    const known = write.hardState ?? this.#kept.get(write.group)
    const commitIndex = this.#commits.get(write.group) ?? 0
    const hardState = known && known.commitIndex < commitIndex ? { ...known, commitIndex } : write.hardState
    if (!hardState) return write
    this.#kept.set(write.group, hardState)
    return { ...write, hardState }
  }

  /** The groups whose commit index is ahead of the stored one. */
  #unstored(): GroupId[] {
    return [...this.#kept].flatMap(([group, kept]) =>
      kept.commitIndex < (this.#commits.get(group) ?? 0) ? [group] : [],
    )
  }

  /** Stores the commit indexes after that many ms, unless a write begins before. */
  #storeCommitAfter(ms: number): void {
    this.#committing?.cancel()
    this.#committing = this.#clock.after(ms, () => {
      this.#committing = null
      if (this.#stopped || this.#unstored().length === 0) return
      // An extra that waits here must be written together with the next Ready.
      if (this.#busy || this.#extras.length > 0) this.#storeCommitAfter(Math.min(2 * ms, commitWithin))
      else this.#write()
    })
  }

  /** The term, the vote or the promised vote has changed. */
  #isVote(group: GroupId, { term, votedFor, promisedTo }: HardState): boolean {
    const kept = this.#kept.get(group)
    return kept?.term !== term || kept.votedFor !== votedFor || kept.promisedTo !== promisedTo
  }

  #measure(ms: number): void {
    this.#writes += 1
    this.#writeMs = this.#writeMs === null ? ms : this.#writeMs * 0.9 + ms * 0.1
  }
}

/**
 * Merges two writes of one group. The later one truncates what the earlier one appended, as it
 * would on the disk.
 */
function merge(before: GroupWrite | undefined, group: GroupId, write: Write): GroupWrite {
  const first = write.entries[0]
  const kept = write.snapshot ? [] : (before?.entries ?? [])
  const entries = first ? [...kept.filter((entry) => entry.index < first.index), ...write.entries] : kept
  const installed = write.snapshot ?? before?.installed
  const hardState = write.hardState ?? before?.hardState
  const compacted = write.snapshot ? undefined : before?.compacted
  return {
    group,
    entries,
    ...(hardState && { hardState }),
    ...(installed && { installed }),
    ...(compacted && { compacted }),
  }
}

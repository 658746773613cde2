import type { EditNote, Tie } from '../../contract/merges.js'
import type { Instruction } from '../../machine/command.js'
import { applyEntry, createMachine, decodeMachine, encodeMachine, type MachineState } from '../../machine/machine.js'
import type { Applied } from '../../machine/outcome.js'
import { defaultSettings } from '../../machine/settings.js'
import { machineVersion, NewerMachineError } from '../../machine/version.js'
import { type Configuration, type Entry, type EntryId, emptyConfiguration, noEntry } from '../../raft/entry.js'
import type { Snapshot } from '../../raft/message.js'
import { editNoteOf } from '../carry/edit-notes.js'
import { tieOf } from '../carry/ended-store.js'
import type { Standing } from '../wire/greeting.js'
import { Deletions } from './deletions.js'

export interface SnapshotSizes {
  /** How many entries before a snapshot are kept for followers that are a little behind. */
  readonly tailEntries: number
  /** Bytes of a snapshot in one message. */
  readonly chunkBytes: number
}

export const defaultSnapshotSizes: SnapshotSizes = { tailEntries: 256, chunkBytes: 64 * 1024 }

/** Snapshots are another `snapshotEvery` apart for this many keys, so that their cost for each entry does not grow with the store. */
const keysPerInterval = 8_192

/** The replicated state machine, and what a snapshot contains besides it. */
export class StateMachine {
  /** The ties of the applied entries, until `keepTies` has stored them (N4). */
  readonly ties: Set<Tie> = new Set()
  /** The notes of this browser's edits, until `keepEdits` has stored them or the room is saved (N13). */
  readonly edits: EditNote[] = []
  #machine: MachineState
  /** The configuration at the applied index. That of the log may be newer. */
  #configuration: Configuration
  #snapshotIndex: number
  /** The next snapshot, until its entries are durable. */
  #waiting: Snapshot | null = null
  #deletions: Deletions
  /** The last entry under voters of several browsers, or else the snapshot that this machine began with (N11). */
  #shared: EntryId
  readonly #tailEntries: number

  readonly #canApply: number
  readonly #editor: string | undefined

  /**
   * `canApply`: the highest machine version that this code supports. An entry or a snapshot of a
   * higher one throws a `NewerMachineError` (F5). `editor`: the browser whose edits are noted.
   */
  constructor(
    snapshot: Snapshot | null,
    { tailEntries }: SnapshotSizes,
    canApply: number = machineVersion,
    editor?: string,
  ) {
    this.#editor = editor
    this.#tailEntries = tailEntries
    this.#canApply = canApply
    this.#machine = snapshot ? decodeMachine(snapshot.data, canApply) : createMachine()
    this.#configuration = snapshot?.meta.configuration ?? emptyConfiguration
    this.#snapshotIndex = snapshot?.meta.index ?? 0
    this.#shared = snapshot?.meta ?? noEntry
    this.#deletions = new Deletions(this.#snapshotIndex + 1)
  }

  get machine(): MachineState {
    return this.#machine
  }

  get snapshotIndex(): number {
    return this.#snapshotIndex
  }

  /** `decoded`: the entry's instruction, if this host has decoded it already. */
  apply(entry: Entry, decoded?: Instruction): Applied {
    if (entry.type === 'configuration') this.#configuration = entry.configuration
    const applied = applyEntry(this.#machine, entry, this.#canApply, decoded)
    if (this.hasSeveralBrowsers()) this.#shared = entry
    this.#deletions.note(applied, this.#machine)
    const tie = tieOf(applied, this.#machine)
    if (tie) this.ties.add(tie)
    const note = editNoteOf(applied, this.#machine, this.#editor)
    if (note) this.edits.push(note)
    return applied
  }

  /**
   * The machine, the deletions, the ties and the notes of edits as they would be after these entries, as far as this code can
   * apply them.
   */
  ahead(entries: readonly Entry[]): {
    readonly machine: MachineState
    readonly deletions: Deletions
    readonly ties: readonly Tie[]
    readonly edits: readonly EditNote[]
  } {
    const machine = decodeMachine(encodeMachine(this.#machine), this.#canApply)
    const deletions = this.#deletions.copy()
    const [ties, edits] = [[...this.ties], [...this.edits]]
    try {
      for (const entry of entries) {
        const applied = applyEntry(machine, entry, this.#canApply)
        deletions.note(applied, machine)
        const tie = tieOf(applied, machine)
        if (tie) ties.push(tie)
        const note = editNoteOf(applied, machine, this.#editor)
        if (note) edits.push(note)
      }
    } catch (error) {
      if (!(error instanceof NewerMachineError)) throw error
    }
    return { machine, deletions, ties, edits }
  }

  hasSeveralBrowsers(): boolean {
    const { sessions, peers } = this.#machine
    let first: string | undefined
    return this.#configuration.voters.some((peerId) => {
      const browserId = sessions.get(peers.get(peerId)?.session ?? 0)?.browserId
      first ??= browserId
      return browserId && browserId !== first
    })
  }

  /** What a greeting says of the applied log (N11). */
  standing(verdict: number): Standing {
    const { appliedTerm, appliedIndex, clusterTime } = this.#machine
    return [this.#shared.term, this.#shared.index, appliedTerm, appliedIndex, clusterTime, verdict]
  }

  /** A leader's snapshot replaces everything (S10). */
  install({ meta, data }: Snapshot): void {
    this.#machine = decodeMachine(data, this.#canApply)
    this.#configuration = meta.configuration
    this.#snapshotIndex = meta.index
    this.#shared = meta
    this.#waiting = null
    this.#deletions = new Deletions(meta.index + 1)
  }

  /**
   * Takes a snapshot if the room's settings require one, and returns it once the log is durable up
   * to there; else null. The snapshot waits for the disk, since in a busy room a learner or a slow
   * disk never has all applied entries.
   */
  compact(stableIndex: number): { readonly snapshot: Snapshot; readonly keepFrom: number } | null {
    const { limits } = this.#machine.settings ?? defaultSettings
    const every = limits.snapshotEvery * (1 + Math.floor(this.#machine.store.items.size / keysPerInterval))
    if (this.#machine.appliedIndex - this.#snapshotIndex >= Math.min(every, limits.logEntries))
      this.#waiting ??= this.snapshot()
    const snapshot = this.#waiting
    if (!snapshot || snapshot.meta.index > stableIndex) return null
    this.#waiting = null
    this.#snapshotIndex = snapshot.meta.index
    return { snapshot, keepFrom: Math.max(1, this.#snapshotIndex - this.#tailEntries + 1) }
  }

  /** Everything that is applied. */
  snapshot(): Snapshot {
    const { appliedIndex: index, appliedTerm: term, clusterTime: time } = this.#machine
    return { meta: { term, index, time, configuration: this.#configuration }, data: encodeMachine(this.#machine) }
  }
}

import type { Limits } from '../../machine/command.js'
import type { MachineState } from '../../machine/machine.js'
import type { StoredState } from '../../storage/storage.js'
import type { HostRecord } from '../doubles/worker.js'
import type { World } from '../doubles/world.js'

/**
 * The writes of a disk that may find the same snapshot due: one that was under way, one with the
 * last applied entries, one with the new snapshot, and one to spare.
 */
const overdueMax = 4

/** What is known of one life of a peer. */
interface Life {
  limits: Limits
  appliedIndex: number
  /** A leader keeps more entries in memory while it sends a snapshot. */
  hasLed: boolean
  /** The index of the disk's snapshot, and the number of writes that have found the next one due. */
  snapshotIndex: number
  overdue: number
}

/** Each peer's log stays bounded, on its disk and in memory, whatever its role and the speed of its disk. */
export class LogSizeChecker {
  readonly #world: World
  readonly #tailEntries: number
  readonly #lives = new WeakMap<HostRecord, Life>()

  /** `tailEntries`: how many entries before its snapshot a peer may keep. */
  constructor(world: World, tailEntries: number) {
    this.#world = world
    this.#tailEntries = tailEntries
  }

  /** That host has applied an entry, and `machine` is the result. */
  applied(record: HostRecord, { settings, appliedIndex }: MachineState): void {
    if (!settings) return
    const life = this.#lives.get(record)
    const { limits } = settings
    if (life) Object.assign(life, { limits, appliedIndex })
    else this.#lives.set(record, { limits, appliedIndex, hasLed: false, snapshotIndex: 0, overdue: 0 })
  }

  /** A write of that host takes effect. `before`: its disk until now. */
  written(record: HostRecord, before: StoredState): void {
    const life = this.#lives.get(record)
    const group = before.groups.get(0)
    if (!life || !group) return
    const { role, firstIndex } = record.host.status
    const { snapshotEvery, logEntries } = life.limits
    const snapshotIndex = group.snapshot?.meta.index ?? 0
    const covered = Math.min(life.appliedIndex, group.entries.at(-1)?.index ?? 0) - snapshotIndex
    if (snapshotIndex !== life.snapshotIndex) life.overdue = 0
    life.snapshotIndex = snapshotIndex
    life.hasLed ||= role === 'leader'
    if (covered >= Math.min(snapshotEvery, logEntries)) life.overdue += 1

    const convict = (what: string): void =>
      this.#world.convict('log-size', `${record.self.peerId}, a ${role} with a snapshot at ${snapshotIndex}, ${what}`)
    const storedFrom = group.entries[0]?.index ?? snapshotIndex + 1
    const inMemory = Math.max(this.#tailEntries, life.hasLed ? logEntries : 0)
    if (life.overdue > overdueMax) convict(`stores ${covered} applied entries after it, and takes no new one`)
    else if (storedFrom <= snapshotIndex - this.#tailEntries) convict(`still stores entry ${storedFrom}`)
    else if (firstIndex <= snapshotIndex - inMemory) convict(`still has entry ${firstIndex} in memory`)
  }
}

import { savedStateOf } from '../host/carry/ended-store.js'
import { baseOf } from '../host/history/raised-base.js'
import type { MachineState } from '../machine/machine.js'
import type { Lineage } from '../storage/storage.js'
import { LogChecker } from './checkers/log.js'
import type { LogMatchingChecker } from './checkers/log-matching.js'
import { RaftChecker } from './checkers/raft.js'
import type { SimDisk } from './doubles/disk.js'
import type { HostRecord } from './doubles/worker.js'
import type { World } from './doubles/world.js'
import { historyKey } from './history-key.js'

/**
 * The checkers of one history: what was committed in it, and whether its cores follow the rules.
 */
export interface HistoryCheckers {
  readonly log: LogChecker
  readonly raft: RaftChecker
}

/**
 * Checks each history of a room by itself (N2, N3). A fork begins with the entries that it shares
 * with the history that it left.
 */
export class CheckersByHistory {
  readonly main: HistoryCheckers
  readonly #byLineage = new Map<string, HistoryCheckers>()
  readonly #before = new Map<HostRecord, HistoryCheckers>()
  /** The history of each state that a mailbox has had, by `placeOf`. */
  readonly #mailed = new Map<string, string>()
  readonly #create: (log?: LogChecker) => HistoryCheckers

  constructor(world: World, matching: LogMatchingChecker, diskOf: (peerId: string) => SimDisk | null) {
    this.#create = (log = new LogChecker(world, diskOf)) => ({
      log,
      raft: new RaftChecker(world, log, matching, diskOf),
    })
    this.main = this.#create()
  }

  of(record: HostRecord): HistoryCheckers {
    const { lineage } = record.host
    if (!lineage) return this.main
    const key = historyKey(lineage)
    let checkers = this.#byLineage.get(key)
    if (!checkers) {
      checkers = this.#open(record, lineage)
      this.#byLineage.set(key, checkers)
    }
    this.#before.set(record, checkers)
    return checkers
  }

  get all(): readonly HistoryCheckers[] {
    return [...new Set([this.main, ...this.#byLineage.values()])]
  }

  /** A mailbox has got this state, so any browser may fork it (X3). */
  mailed(lineage: Lineage, machine: MachineState): void {
    this.#mailed.set(placeOf(machine, machine.appliedIndex, machine.appliedTerm), historyKey(lineage))
    this.#mailed.set([lineage.roomId, machine.appliedIndex, machine.appliedTerm].join(), historyKey(lineage))
  }

  #open(record: HostRecord, { foundation, forkId, roomId }: Lineage): HistoryCheckers {
    if (this.#byLineage.size === 0) return this.main
    if (!foundation) return this.#create()
    const base = baseOf(foundation)
    const place = placeOf(record.host.machine, base.index, base.term, forkId)
    // A host that takes a copy has its log before its machine, which then does not name the copy's fork yet.
    const key = this.#mailed.get(place) ?? this.#mailed.get([roomId, base.index, base.term].join())
    const mailed = this.#byLineage.get(key ?? '')
    if (mailed && record.host.status.firstIndex >= foundation.index) {
      // A gap leaves the machine as empty entries would.
      const { term, time } = mailed.log.entryAt(base.index) ?? { term: base.term, time: 0 }
      const length = foundation.index - 1 - base.index
      const gap = Array.from({ length }, (_, i) => ({ type: 'noop', term, time, index: base.index + 1 + i }) as const)
      return this.#create(mailed.log.split(base.index, gap))
    }
    const saver = this.#saverOf(record, foundation.index - 1)
    if (saver) {
      const [{ host }, { log }] = saver
      const { appliedIndex } = host.machine
      return this.#create(log.split(appliedIndex, host.entriesAfter(appliedIndex)))
    }
    const { log } = this.#before.get(record) ?? this.main
    return this.#create(log.split(sharedWith(record, log, foundation.index)))
  }

  /** The ended host whose saved state this host has forked at that index, if it has. */
  #saverOf({ browser, host, self }: HostRecord, index: number): [HostRecord, HistoryCheckers] | undefined {
    const { lineage, status, machine } = host
    if (status.firstIndex <= index || machine.peers.has(self.peerId)) return undefined
    // A browser without a disk has no record.
    const saved = browser.merges && savedStateOf(browser.merges)?.lineage
    return [...this.#before].find(
      ([{ browser: owner, host: other, stopped }]) =>
        owner === browser &&
        stopped === null &&
        other.status.lastIndex === index &&
        other.status.lastTerm === lineage?.foundation?.previousTerm &&
        other.lineage?.roomId === lineage.roomId &&
        (!saved || saved.forkId === other.lineage.forkId),
    )
  }
}

/** Names an entry among all histories. The machine may have applied the fork `next` after it. */
function placeOf({ roomId, branches }: MachineState, index: number, term: number, next?: string): string {
  return [roomId, branches.filter(({ forkId }) => forkId !== next).at(-1)?.forkId, index, term].join()
}

/**
 * An entry that is the same in both logs has the same entries before it, and compacted entries were
 * committed.
 */
function sharedWith({ host }: HostRecord, log: LogChecker, before: number): number {
  let index = Math.min(log.lastIndex, before - 1)
  while (index > host.status.appliedIndex && host.entryTerm(index) !== log.termAt(index)) index -= 1
  return index
}

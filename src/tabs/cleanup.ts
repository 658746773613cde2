/**
 * Deletes unused identities with their databases. A tab creates an identity when all others are
 * taken, so a browser would collect them for ever. An identity that may still be a voter is never
 * deleted.
 */
import { isJoint, membersOf } from '../raft/configuration.js'
import type { Incarnation, PeerId } from '../raft/entry.js'
import type { Status } from '../raft/ready.js'
import type { Clock } from '../shared/instant.js'
import { lifeLockName } from '../shared/life.js'
import type { Lineage } from '../storage/storage.js'
import type { LockService } from './browser.js'
import { LockSet } from './lock-set.js'

/** The facts in an identity's database that decide whether it may be deleted. */
export interface Remains {
  /** Of its last life, null if it never had one. */
  readonly incarnation: Incarnation | null
  /** Null if it never was in the room. */
  readonly lineage: Lineage | null
  /** Of the last entry of its log, 0 if there is none. */
  readonly lastIndex: number
}

/** The identities of one room in one browser, as the cleanup uses them. */
export interface CleanupStore {
  /** Without those that are archived. `lastUsed`: when it was claimed last, ms of wall time. */
  list(): Promise<readonly { readonly peerId: PeerId; readonly lastUsed: number }[]>
  /** Only reads. Without the identity's lock the result may be outdated at once. */
  remains(peerId: PeerId): Promise<Remains>
  /** Deletes the identity and its database. Only under both of its locks (L2). */
  remove(peerId: PeerId): Promise<void>
}

export interface CleanupOptions {
  readonly room: string
  readonly self: PeerId
  readonly locks: LockService
  readonly cleanupStore: CleanupStore
  readonly clock: Clock
}

/** This peer's own node. */
interface Node {
  readonly lineage: Lineage | null
  readonly status: Pick<Status, 'leader' | 'configuration' | 'configurationIndex' | 'commitIndex'>
}

/** The cleanup runs each time the room has been stable for this long, ms. It is never urgent. */
const lookEvery = 600_000
/** An identity used within this time is always kept, ms, since its tab may be reopened. */
const sparedFor = 600_000
/** The number of unused identities that are kept, so that new tabs find a log. */
const keptMax = 8
/** Even those are deleted after a month without use, ms. */
const unusedFor = 30 * 24 * 3_600_000

export class Cleanup {
  readonly #options: CleanupOptions
  #dueAt: number | null = null

  constructor(options: CleanupOptions) {
    this.#options = options
  }

  /** Runs the cleanup if it is due. Resolves with the deleted identities. */
  async look(node: Node): Promise<readonly PeerId[]> {
    const now = this.#options.clock.now().monotonic
    if (!this.#knowsMembers(node)) {
      this.#dueAt = null
      return []
    }
    this.#dueAt ??= now + lookEvery
    if (now < this.#dueAt) return []
    this.#dueAt = now + lookEvery
    const forgotten: PeerId[] = []
    for (const peerId of await this.#spare(node)) if (await this.#forget(peerId, node)) forgotten.push(peerId)
    return forgotten
  }

  /**
   * A peer knows the members only if it is one, has a leader, and its configuration is committed.
   */
  #knowsMembers({ lineage, status }: Node): boolean {
    const { leader, configuration, configurationIndex, commitIndex } = status
    if (lineage === null || leader === null || isJoint(configuration) || configurationIndex > commitIndex) return false
    return membersOf(configuration).includes(this.#options.self)
  }

  async #spare({ status }: Node): Promise<PeerId[]> {
    const { cleanupStore, clock, self } = this.#options
    const { wall } = clock.now()
    const members = membersOf(status.configuration)
    const spare = (await cleanupStore.list()).filter(({ peerId }) => peerId !== self && !members.includes(peerId))
    const newestFirst = [...spare].sort((a, b) => b.lastUsed - a.lastUsed)
    return newestFirst
      .filter(({ lastUsed }, i) => wall - lastUsed > (i < keptMax ? unusedFor : sparedFor))
      .map(({ peerId }) => peerId)
  }

  /** Deletes an identity only while it holds both locks of its last life (L2). */
  async #forget(peerId: PeerId, node: Node): Promise<boolean> {
    const { room, locks, cleanupStore } = this.#options
    const held = new LockSet(locks)
    try {
      if (!(await held.takeIdentity(room, peerId))) return false
      const remains = await cleanupStore.remains(peerId)
      const { incarnation } = remains
      if (incarnation && !(await held.take(lifeLockName(peerId, incarnation)))) return false
      if (!isSuperseded(remains, node)) return false
      await cleanupStore.remove(peerId)
      return true
    } finally {
      held.release()
    }
  }
}

/**
 * True if this node has committed at least as much of the same history. An identity of another
 * history, or with a longer log, may be a needed voter or the only copy.
 */
function isSuperseded({ lineage, lastIndex }: Remains, node: Node): boolean {
  if (lineage === null) return lastIndex === 0
  const own = node.lineage
  const isSame = own?.roomId === lineage.roomId && own.epoch === lineage.epoch && own.forkId === lineage.forkId
  return isSame && lastIndex <= node.status.commitIndex
}

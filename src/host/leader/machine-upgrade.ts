import { baseVersion } from '../../machine/version.js'
import type { PeerId } from '../../raft/entry.js'
import type { HostContext } from '../context.js'

/**
 * Leader only: when to raise the version of the room's machine (F5), and which peers can still be
 * admitted. All members count, and all peers that asked to become one. A member that is away may
 * come back with its old code, so `baseVersion` waits until it is back or removed. A later version
 * is raised when an instruction needs it.
 */
export class MachineUpgrade {
  readonly #context: HostContext
  /** The highest version that this leader has put into its log in this term. */
  #raisedTo = 0
  /** The highest version that each other member could apply when it was last linked. */
  #abilities = new Map<PeerId, number | undefined>()

  constructor(context: HostContext) {
    this.#context = context
  }

  restart(): void {
    this.#raisedTo = 0
  }

  /**
   * Whether a peer that supports machine versions up to `canApply` can apply all entries of this
   * leader's log, now and later.
   */
  canFollow(canApply: number): boolean {
    const { raft, machine, abilities } = this.#context
    // A version that an earlier leader raised is known once everything committed is applied.
    const isKnown = raft.committedInTerm && raft.appliedIndex >= raft.commitIndex
    return canApply >= (isKnown ? Math.max(machine.version, this.#raisedTo) : abilities.canApply)
  }

  /** The version that the machine is to be raised to now, or null. */
  next(members: readonly PeerId[]): number | null {
    const { raft, machine, abilities, peers, self } = this.#context
    this.#note(members)
    if (!raft.committedInTerm || raft.appliedIndex < raft.commitIndex || machine.roomId === null) return null
    const others = members.filter((peerId) => peerId !== self.peerId)
    const own = Math.min(abilities.canApply, baseVersion)
    const canAll = Math.min(own, ...others.map((peerId) => peers.peer(peerId)?.canApply ?? 0))
    return canAll > Math.max(machine.version, this.#raisedTo) ? canAll : null
  }

  /**
   * Whether to raise the machine to the version that an instruction needs. A member that this leader
   * has never met does not prevent that: a crashed tab would make calls fail in a room of one release.
   */
  allows(version: number, members: readonly PeerId[]): boolean {
    const { machine, abilities } = this.#context
    if (version <= Math.max(baseVersion, machine.version, this.#raisedTo)) return false
    this.#note(members)
    return [abilities.canApply, ...this.#abilities.values()].every((canApply = version) => canApply >= version)
  }

  #note(members: readonly PeerId[]): void {
    const abilityOf = (peerId: PeerId) => this.#context.peers.peer(peerId)?.canApply ?? this.#abilities.get(peerId)
    this.#abilities = new Map(members.map((peerId) => [peerId, abilityOf(peerId)]))
  }

  raised(version: number): void {
    this.#raisedTo = version
  }
}

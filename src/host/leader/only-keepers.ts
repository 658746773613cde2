/**
 * What a keeper with `voters: 'keepers'` decides differently from other peers (M9, N9). A host gets
 * it as an option, so a browser does not download this code.
 */
import type { Command, Instruction } from '../../machine/command.js'
import { findSessionOfPeer } from '../../machine/session/view.js'
import { votersOf } from '../../raft/configuration.js'
import type { PeerId } from '../../raft/entry.js'
import { elapsedAtLeast, type Instant } from '../../shared/instant.js'
import { isKeeperId } from '../../shared/keeper.js'
import type { HostContext } from '../context.js'
import { emptyCommand } from './empty-command.js'

/** How long pages need to find a keeper that has started, ms: they dial every 10 s, and then have to connect. */
export const pagesReturnWithin = 15_000

export class OnlyKeepers {
  readonly #context: HostContext
  readonly #submit: (command: Command) => void
  readonly #startedAt: Instant
  /** When each peer first had a link to this keeper, ms after its start. Only times below `pagesReturnWithin`. */
  readonly #returnedAfter = new Map<PeerId, number>()
  /** For each other history, the last index of the log when this history was first to end for it. */
  readonly #challengedAt = new Map<string, number>()

  /** `submit` sends a command in the keeper's own session. `startedAt` is the start of the keeper, and not of this room. */
  constructor(context: HostContext, submit: (command: Command) => void, startedAt: Instant) {
    this.#context = context
    this.#submit = submit
    this.#startedAt = startedAt
  }

  /** True for a member that is no keeper. The session tells that of a member without a link. */
  deniesVote(peerId: PeerId): boolean {
    const { peers, machine } = this.#context
    return !isKeeperId((peers.peer(peerId) ?? findSessionOfPeer(machine, peerId))?.browserId)
  }

  /** True while a page still votes. Pages that go could take the majority along, so the change is urgent. */
  get hasPageVoter(): boolean {
    const { raft, self } = this.#context
    return raft.configuration.voters.some((peerId) => peerId !== self.peerId && this.deniesVote(peerId))
  }

  /** The part of a member's silence that counts, ms. A page may not know yet that the keeper is back. */
  countedSilence(peerId: PeerId, silence: number): number {
    const { peers, now } = this.#context
    const uptime = elapsedAtLeast(this.#startedAt, now)
    const overdue = uptime - (this.#returnedAfter.get(peerId) ?? pagesReturnWithin)
    if (overdue < 0 && peers.peer(peerId)) this.#returnedAfter.set(peerId, uptime)
    return Math.min(silence, Math.max(0, overdue))
  }

  /** True if the keeper is the only voter. If it has no majority, it only waits for its own disk. */
  get isOnlyVoter(): boolean {
    const { raft, self } = this.#context
    return votersOf(raft.configuration).join() === self.peerId
  }

  /**
   * True for an instruction that would end this history only since it has committed nothing lately. The keeper
   * commits an empty command instead. A history that also loses the comparison after that command ends.
   */
  refusesEnd(instruction: Instruction | null): boolean {
    if (instruction?.type !== 'yield' || instruction.lastCommand === null) return false
    const other = `${instruction.to.roomId} ${instruction.to.forkId}`
    const challengedAt = this.#challengedAt.get(other) ?? this.#context.raft.lastIndex
    this.#challengedAt.set(other, challengedAt)
    if (instruction.lastCommand > challengedAt) return false
    this.#submit(emptyCommand)
    return true
  }
}

/**
 * Leader only: raises the base of the fencing tokens to this peer's wall clock, just before entries
 * that may grant something (T1). So tokens are ordered also across foundings that never meet.
 */
import type { Instruction } from '../../machine/command.js'
import { encodeInstruction } from '../../machine/instruction.js'
import { isUsed, traitsOf } from '../../machine/registry.js'
import { baseAt, floorFor } from '../../machine/token-base.js'
import type { HostContext } from '../context.js'

/**
 * Least time between two raises of one leader, ms. The clocks of two devices rarely agree better,
 * and a busy room gets only ten more entries a second.
 */
const raiseEvery = 100

export class TokenClock {
  readonly #context: Pick<HostContext, 'machine' | 'now' | 'raft'>
  /** The wall time of this leader's last raise, ms. */
  #raisedAt = 0

  constructor(context: Pick<HostContext, 'machine' | 'now' | 'raft'>) {
    this.#context = context
  }

  /**
   * Appends a raise if one is due before these entries. It shares their message and their disk
   * write, since all are appended in one turn.
   */
  before(entries: readonly { readonly instruction: Instruction | null }[]): void {
    const { machine, now, raft } = this.#context
    const base = baseAt(now.wall)
    if (now.wall < this.#raisedAt + raiseEvery || base <= machine.tokenBase + raft.lastIndex) return
    if (!entries.some(isRequest) && !isUsed(machine)) return
    // A repeated `open` changes nothing but the base, in every version of the machine (S1). The
    // machine forgets the last one last.
    const last = [...machine.peers].at(-1)
    if (!last) return
    const [peerId, { incarnation, attempt }] = last
    const tokenFloor = floorFor(base)
    const open = encodeInstruction({
      type: 'open',
      peerId,
      incarnation,
      attempt,
      browserId: '',
      state: null,
      tokenFloor,
    })
    // With a later time this entry would end what is due, and grant that under the old base (C1).
    if (raft.propose(raft.lastTime, [open]).accepted) this.#raisedAt = now.wall
  }
}

function isRequest({ instruction }: { readonly instruction: Instruction | null }): boolean {
  return instruction?.type === 'numbered' && !!instruction.command && traitsOf(instruction.command).kind !== 'write'
}

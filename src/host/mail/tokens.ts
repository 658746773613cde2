/** Keeps a history's fencing tokens above those of the letters that it carries (T1, X7). */
import { encodeInstruction } from '../../machine/instruction.js'
import type { MachineState } from '../../machine/machine.js'
import { floorFor, tokenBaseMax } from '../../machine/token-base.js'
import type { HostContext } from '../context.js'

/** The instruction that raises the tokens above those of these machines. Null if they are, or if the page has no session. */
export function tokenRaise({ machine, self }: HostContext, others: readonly MachineState[]): Uint8Array | null {
  const highest = Math.max(...others.map(({ tokenBase, appliedIndex }) => tokenBase + appliedIndex))
  const own = machine.peers.get(self.peerId)
  if (!own || Math.min(highest, tokenBaseMax) <= machine.tokenBase + machine.appliedIndex) return null
  const [{ peerId, browserId }, { incarnation, attempt }] = [self, own]
  // A repeated `open` changes nothing but the base (S1).
  const tokenFloor = floorFor(highest)
  return encodeInstruction({ type: 'open', peerId, incarnation, attempt, browserId, state: null, tokenFloor })
}

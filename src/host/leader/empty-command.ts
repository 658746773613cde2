/** A history that has had no command lately loses against others (N2, N3). Its leader can prevent that with this one. */
import type { Command, Instruction } from '../../machine/command.js'
import type { MachineState } from '../../machine/machine.js'
import { encodeValue } from '../../shared/value.js'

/** Changes nothing in any version of the machine, since no key has this revision. */
export const emptyCommand: Command = {
  type: 'store.compareAndSet',
  key: 'keeper',
  expected: { revision: Number.MAX_SAFE_INTEGER },
  next: encodeValue(null),
}

/** True if a restored room would end for another founding, only since it has had no command since the restore. */
export function endsUnusedRestore(instruction: Instruction | null, { roomId, branches }: MachineState): boolean {
  return (
    instruction?.type === 'yield' &&
    instruction.lastCommand === 0 &&
    instruction.to.roomId !== roomId &&
    branches.some(({ lastCommand }) => lastCommand.index > 0)
  )
}

import type { HostContext } from '../context.js'

/** True if this peer has a copy of the room and no leader to ask. Its page gets that copy (R2). */
export function servesLastKnown({ machine, raft }: HostContext): boolean {
  return machine.settings !== null && raft.leader === null
}

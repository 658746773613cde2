import type { Instruction } from '../../machine/command.js'
import { decodeInstruction } from '../../machine/instruction.js'
import type { MachineState } from '../../machine/machine.js'
import { sameIncarnation } from '../wire/frame.js'
import type { Peer } from '../wire/peers.js'

/**
 * Decodes an instruction that another peer sends to the leader. Returns null if that peer may not
 * ask for it. A peer may open its own session, send commands in it, and close it. Only the leader
 * decides which other session has ended, how much time has passed (S6), and which version the machine has (F5).
 */
export function readSubmission(bytes: Uint8Array, peer: Peer, machine: MachineState): Instruction | null {
  const instruction = decodeInstruction(bytes)
  switch (instruction?.type) {
    case 'open':
    case 'close': {
      const isOwn = instruction.peerId === peer.peerId && sameIncarnation(instruction.incarnation, peer.incarnation)
      return isOwn ? instruction : null
    }
    case 'numbered': {
      // The machine judges commands of a session that this leader has not applied yet, or that has
      // ended.
      const owner = machine.sessions.get(instruction.session)?.peerId ?? peer.peerId
      return owner === peer.peerId ? instruction : null
    }
    default:
      return null
  }
}

/**
 * N2, N3: decodes an entry that ends this history, which a follower may ask its leader for after it
 * met another one. Returns null for any other instruction. The entry is void unless the history is
 * still the one that the follower has compared.
 */
export function readEnding(bytes: Uint8Array): Extract<Instruction, { type: 'yield' }> | null {
  const instruction = decodeInstruction(bytes)
  return instruction?.type === 'yield' ? instruction : null
}

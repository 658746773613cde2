/** Turns a log from a backup into a fork (N3), so that its peer never votes again in the history that went on (F2). */
import { encodeInstruction } from '../../machine/instruction.js'
import { baseAt, tokensPerSecond } from '../../machine/token-base.js'
import type { Entry, Incarnation, PeerId } from '../../raft/entry.js'
import type { StoredState, WriteBatch } from '../../storage/storage.js'

/** The peer that goes on with the log. */
export interface Heir {
  readonly peerId: PeerId
  readonly incarnation: Incarnation
}

/**
 * What `recover()` would write for a peer that is alone, with `heir` as the only voter. `wall` is ms since 1970.
 * Null for an empty log.
 */
export function forkOf(stored: StoredState, heir: Heir, forkId: string, wall: number): WriteBatch | null {
  const group = stored.groups.get(0)
  const last = group?.entries.at(-1) ?? group?.snapshot?.meta
  if (!stored.lineage || !group || !last) return null

  const { peerId, incarnation } = heir
  const epoch = stored.lineage.epoch + 1
  // One more than the term of a promised vote (M2).
  const first = { term: group.hardState.term + 2, index: last.index + 1 }
  const incarnations = { [peerId]: incarnation }
  const configuration = { voters: [peerId], outgoing: [], learners: [], learnersNext: [], incarnations }
  // The time puts the fork's tokens above those that were given out since the backup (T1).
  const seconds = Math.floor(baseAt(wall) / tokensPerSecond)
  const data = encodeInstruction({ type: 'fork', epoch, forkId, seconds, members: 1 })
  const entries: Entry[] = [
    { ...first, time: last.time, type: 'configuration', configuration },
    { ...first, index: first.index + 1, time: last.time, type: 'command', data },
  ]
  const hardState = { term: first.term, votedFor: peerId, promisedTo: null, commitIndex: first.index + 1 }
  const foundation = { ...first, previousTerm: last.term, members: 1 }
  return {
    lineage: { roomId: stored.lineage.roomId, epoch, forkId, foundation },
    groups: [{ group: 0, hardState, entries }],
  }
}

/** Gives a keeper that votes alone a term that a restored copy of its directory is unlikely to use again (N11). */
import { votersOf } from '../../raft/configuration.js'
import type { PeerId } from '../../raft/entry.js'
import type { StoredState } from '../../storage/storage.js'
import { roomGroup } from '../context.js'

/** A start skips fewer terms than this. So two starts rarely draw the same one, and a term stays a few bytes in each message. */
const skippedMax = 4_096

/**
 * The stored state with a later term, if this peer is its only voter. `random` is an unsigned integer. A merge tells
 * writes apart by their term and index, so two logs that have parted must not share a term.
 */
export function withOwnTerm(stored: StoredState, peerId: PeerId, random: number): StoredState {
  const group = stored.groups.get(roomGroup)
  const last = group?.entries.filter((entry) => entry.type === 'configuration').at(-1) ?? group?.snapshot?.meta
  if (!group || !last || group.hardState.promisedTo || votersOf(last.configuration).join() !== peerId) return stored
  const hardState = { ...group.hardState, term: group.hardState.term + (random % skippedMax) }
  return { ...stored, groups: new Map(stored.groups).set(roomGroup, { ...group, hardState }) }
}

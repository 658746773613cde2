import { assert } from './assert.js'
import type { Configuration, EntryId, Incarnation } from './entry.js'
import { noEntry } from './entry.js'
import { configurationOf, lastIndex } from './log/log.js'
import { becomeFollower, enterTerm } from './replication/follower.js'
import { becomeLeader } from './replication/leader.js'
import type { RaftState } from './state.js'

/**
 * N3: the peer begins a new history and leads it as its only voter. `term` is above every term that
 * the other participants have seen. The first entry contains the new configuration.
 *
 * The whole log becomes part of the new history, including entries that are not committed. Voters
 * of the old history have no vote in the new one until they are added.
 */
function beginHistory(state: RaftState, term: number, incarnation: Incarnation | null = null): void {
  assert(term > state.term, 'a fork must begin in a later term')
  assert(term > state.term + 1 || state.promise === null, 'a fork must begin after the term of the promised vote')
  becomeFollower(state, state.term, null)
  state.partial = null
  enterTerm(state, term, state.peerId)
  state.role = 'candidate'
  state.forkConfiguration = onlyVoter(state, incarnation)
  becomeLeader(state)
  state.forkConfiguration = null
}

function onlyVoter({ log, peerId }: RaftState, life: Incarnation | null): Configuration {
  const { [peerId]: incarnation = life } = configurationOf(log).incarnations
  const incarnations = incarnation ? { [peerId]: incarnation } : {}
  return { voters: [peerId], outgoing: [], learners: [], learnersNext: [], incarnations }
}

/**
 * The log stays as it is. Entries that the fork's leader does not have are removed later, like any
 * other conflict.
 */
export function joinFork(state: RaftState, foundation: EntryId): void {
  const isUntouched = state.term === 0 && lastIndex(state.log) === 0
  assert(isUntouched || state.term < foundation.term, 'a log with later terms cannot join a fork')
  becomeFollower(state, state.term, null)
  state.partial = null
  state.foundation = foundation
}

/** Continues this log in a new history (N3). Returns its first entry. */
export function fork(state: RaftState, term: number): EntryId {
  beginHistory(state, term)
  state.foundation = { term, index: lastIndex(state.log) }
  return state.foundation
}

/** Begins the first history of a group (N1). Returns its first entry. */
export function found(state: RaftState, term: number, incarnation: Incarnation): EntryId {
  assert(lastIndex(state.log) === 0, 'only a peer with an empty log can found a group')
  beginHistory(state, term, incarnation)
  state.foundation = noEntry
  return { term, index: lastIndex(state.log) }
}

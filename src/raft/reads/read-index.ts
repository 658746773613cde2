import { isPairQuorum } from '../configuration.js'
import type { PeerId } from '../entry.js'
import { requestNotice } from '../log/commit-notices.js'
import { configurationOf } from '../log/log.js'
import type { MessageOf } from '../message.js'
import { hasCommittedInTerm, type Leading, type RaftState, send, sendAfterWrite } from '../state.js'
import { holdsLease } from './lease.js'

/**
 * After this many election time-outs without an answer, a forwarded read fails. The limit is only
 * needed if a message was lost unnoticed: a new term or a broken connection fails the read at once.
 * It is large because an answer over slow links takes two round trips.
 */
export const readTimeouts = 32

/**
 * Linearizable reads without a log entry (dissertation 6.4, R1). The leader answers with its commit
 * index once a quorum has acknowledged a heartbeat round that began after the request. Each read is
 * answered or fails.
 */
export function requestRead(state: RaftState, id: number): void {
  if (state.leading !== null) {
    if (holdsLease(state, state.leading)) state.out.reads.push({ id, index: state.log.commit })
    else state.leading.waitingReads.push({ from: state.peerId, id })
  } else if (state.leader !== null) {
    const wireId = state.nextForwardedRead++
    state.forwardedReads.set(wireId, { id, to: state.leader, due: state.clock + state.electionTicks * readTimeouts })
    send(state, { type: 'readIndex', from: state.peerId, to: state.leader, term: state.term, id: wireId })
  } else {
    state.out.reads.push({ id, index: null })
  }
}

/**
 * R3: where the leader and the reader are a quorum, the request replaces the round. The reader was
 * in this term when its read began, and the leader still is. So no later leader was elected before
 * the read.
 *
 * An answer names only a committed index, since another one may never be reached. If the index of
 * the read is not committed here yet, the read waits for a round as usual. A `stable` message lets
 * the reader finish sooner, once it sees that commit by itself (pair.ts).
 */
export function onReadIndex(state: RaftState, message: MessageOf<'readIndex'>): void {
  const { leading } = state
  const { from, id } = message
  if (leading === null) {
    refuseRead(state, from, id)
    return
  }
  const progress = leading.progress.get(from)
  if (progress !== undefined) progress.active = true
  const { peerId, term, log } = state
  const isConfirmed = hasCommittedInTerm(state) && isPairQuorum(configurationOf(log), peerId, from)
  const isAhead = leading.maybeCommitted > log.commit
  if (isAhead || !(isConfirmed || holdsLease(state, leading))) {
    leading.waitingReads.push({ from, id })
    if (isConfirmed)
      send(state, { type: 'stable', from: peerId, to: from, term, index: leading.maybeCommitted, read: id })
    return
  }
  requestNotice(leading, from)
  send(state, { type: 'readIndexReply', from: peerId, to: from, term, id, index: log.commit, rejected: false })
}

export function refuseRead(state: RaftState, to: PeerId, id: number): void {
  const { peerId: from, term } = state
  sendAfterWrite(state, { type: 'readIndexReply', from, to, term, id, index: 0, rejected: true })
}

/**
 * An answer of a deposed leader is not used: it has an older term, or the read failed when the term
 * changed.
 */
export function onReadIndexReply(state: RaftState, message: MessageOf<'readIndexReply'>): void {
  const read = state.forwardedReads.get(message.id)
  if (read === undefined || message.from !== read.to) return
  state.forwardedReads.delete(message.id)
  state.out.reads.push({ id: read.id, index: message.rejected ? null : message.index })
}

/** R3: answers the forwarded reads whose index came in a `stable` message and is committed now. */
export function answerCommittedReads(state: RaftState): void {
  for (const [wireId, { id, index }] of state.forwardedReads) {
    if (index === undefined || index > state.log.commit) continue
    state.forwardedReads.delete(wireId)
    state.out.reads.push({ id, index })
  }
}

/** Assigns all waiting reads to the round that is about to begin. */
export function assignReadsToRound(state: RaftState, leading: Leading): void {
  if (leading.waitingReads.length === 0 || !hasCommittedInTerm(state)) return
  for (const { from, id } of leading.waitingReads) {
    const index = Math.max(state.log.commit, leading.maybeCommitted)
    leading.confirmingReads.push({ from, id, index, round: leading.round })
  }
  leading.waitingReads.length = 0
}

export function answerReads(state: RaftState, leading: Leading): void {
  const reads = leading.confirmingReads
  let count = 0
  for (; count < reads.length; count++) {
    const read = reads[count]
    if (read === undefined || read.round > leading.confirmedRound || read.index > state.log.commit) break
    const { id, index } = read
    if (read.from === state.peerId) state.out.reads.push({ id, index })
    else {
      const { peerId: from, term } = state
      requestNotice(leading, read.from)
      send(state, { type: 'readIndexReply', from, to: read.from, term, id, index, rejected: false })
    }
  }
  if (count > 0) reads.splice(0, count)
}

/**
 * Called when the leader steps down or loses its quorum, because its open reads cannot be confirmed
 * any more.
 */
export function failLeaderReads(state: RaftState, leading: Leading): void {
  for (const { from, id } of [...leading.confirmingReads.splice(0), ...leading.waitingReads.splice(0)]) {
    if (from === state.peerId) state.out.reads.push({ id, index: null })
    else refuseRead(state, from, id)
  }
}

export function failForwardedReads(state: RaftState): void {
  for (const { id } of state.forwardedReads.values()) state.out.reads.push({ id, index: null })
  state.forwardedReads.clear()
}

/** The reads sent to that peer, or its answers, may be lost. */
export function failReadsOf(state: RaftState, peerId: PeerId): void {
  for (const [wireId, { id, to }] of state.forwardedReads) {
    if (to !== peerId) continue
    state.forwardedReads.delete(wireId)
    state.out.reads.push({ id, index: null })
  }
}

/** Fails reads whose answer is overdue. */
export function expireForwardedReads(state: RaftState): void {
  for (const [wireId, read] of state.forwardedReads) {
    if (read.due > state.clock) continue
    state.forwardedReads.delete(wireId)
    state.out.reads.push({ id: read.id, index: null })
  }
}

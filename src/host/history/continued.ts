/**
 * A peer that has missed a fork can still join it with its log, as if it had agreed to it (X9). Its session goes on then,
 * with its locks, its arrivals and its waiting calls.
 */
import type { Lineage } from '../../storage/storage.js'
import type { HostContext } from '../context.js'
import type { History } from './compare.js'

/** Whether `other` is a fork of this peer's history, and begins with all of its log that may have been committed. */
export function isContinuedBy(
  { raft, machine, self }: HostContext,
  mine: Lineage,
  { lineage, claim }: History,
): boolean {
  const [{ foundation, forkId }, { branches }] = [lineage, claim]
  const hasSession = machine.peers.get(self.peerId)?.incarnation.nonce === self.incarnation.nonce
  const isNext = branches.at(-1)?.forkId === forkId && (branches.at(-2)?.forkId ?? '') === mine.forkId
  if (!foundation || !hasSession || !isNext) return false
  const base = foundation.index - 1
  const { lastIndex, term, commitIndex, votedFor } = raft.status()
  // Only the leader that has written the rest of the log knows that none of it is committed.
  const knowsRest = commitIndex <= base && votedFor === self.peerId && raft.entryTerm(base + 1) === term
  // Entries of one term come from one leader, so the shorter log is a part of the longer one.
  return raft.entryTerm(Math.min(lastIndex, base)) === foundation.previousTerm && (lastIndex <= base || knowsRest)
}

/**
 * A peer that has missed a fork can still join it with its log, as if it had agreed to it (X9). Its session goes on then,
 * with its locks, its arrivals and its waiting calls.
 */
import type { Lineage } from '../../storage/storage.js'
import type { HostContext } from '../context.js'
import type { History } from './compare.js'

/**
 * Whether `other` is a fork of this peer's history, and begins with all of its log that may have been committed.
 * `ledTerm`: the last term in which this peer has led. The leader of a pair leaves that term when it steps down (M2).
 */
export function isContinuedBy(
  { raft, machine, self }: HostContext,
  mine: Lineage,
  { lineage, claim }: History,
  ledTerm: number,
): boolean {
  const [{ foundation, forkId }, { branches }] = [lineage, claim]
  const hasSession = machine.peers.get(self.peerId)?.incarnation.nonce === self.incarnation.nonce
  const isNext = branches.at(-1)?.forkId === forkId && (branches.at(-2)?.forkId ?? '') === mine.forkId
  if (!foundation || !hasSession || !isNext) return false
  const base = foundation.index - 1
  const { lastIndex, commitIndex } = raft
  // Only the leader that has written the rest of the log knows that none of it is committed.
  const knowsRest = commitIndex <= base && raft.entryTerm(base + 1) === ledTerm && raft.entryTerm(lastIndex) === ledTerm
  // Entries of one term come from one leader, so the shorter log is a part of the longer one.
  return raft.entryTerm(Math.min(lastIndex, base)) === foundation.previousTerm && (lastIndex <= base || knowsRest)
}

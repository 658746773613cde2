import type { PeerId } from '../entry.js'
import type { Progress } from '../replication/progress.js'
import type { Leading, RaftState } from '../state.js'
import { configurationIndexOf, configurationOf } from './log.js'

/**
 * Decides whether this member's next commit notice can wait. A commit notice tells a member of a
 * new commit index. Members that receive only committed entries get these entries with it.
 *
 * A member gets the notice at once if it waits for it: it proposed the entry, it reads (R1), or the
 * caller named it (`Raft.tell`). Other members get it at most `newsTicks` after the last one, or
 * with the next entries that they have to acknowledge. So a busy group does not send each commit to
 * each member. No quorum waits for these notices, and the first one after a pause is not delayed.
 */
export function canDelayNotice(state: RaftState, leading: Leading, progress: Progress, end: number): boolean {
  const { clock, log, newsTicks } = state
  const hasUnrequestedNotice = log.commit > progress.sentCommit && !isAwaited(progress)
  if (!hasUnrequestedNotice || clock - progress.noticeSentAt >= newsTicks || leading.transfer !== null) return false
  const isReplicating = progress.state === 'replicate' && !progress.mustSend && progress.departing === 0
  const needsEntries = end > log.commit && progress.next <= end
  // All members learn of a new configuration at once. A leader that is the only voter delays
  // nothing, because no other peer has the committed entries.
  const mayDelay = configurationIndexOf(log) <= progress.sentCommit && configurationOf(log).voters.length > 1
  return isReplicating && !needsEntries && mayDelay
}

function isAwaited({ awaitsCommit, lastAwaited, sentCommit }: Progress): boolean {
  return awaitsCommit || lastAwaited > sentCommit
}

/** Leader: a client at that member waits for committed entries. */
export function requestNotice(leading: Leading, peerId: PeerId): void {
  const progress = leading.progress.get(peerId)
  if (progress === undefined) return
  progress.awaitsCommit = true
  leading.dirty = true
}

/** Called when a message tells the member this commit index. */
export function noteCommitSent({ clock }: RaftState, progress: Progress, commit: number): void {
  if (commit <= progress.sentCommit) return
  progress.sentCommit = commit
  progress.noticeSentAt = clock
}

/** Makes sure that the delayed notice is sent when `newsTicks` have passed. */
export function scheduleNotice({ newsTicks }: RaftState, leading: Leading, { noticeSentAt }: Progress): void {
  leading.noticesDue = Math.min(leading.noticesDue, noticeSentAt + newsTicks)
}

export function sendNoticesIfDue({ clock }: RaftState, leading: Leading): void {
  if (clock >= leading.noticesDue) leading.dirty = true
}

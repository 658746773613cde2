import type { PeerId } from '../entry.js'
import type { Stream } from '../snapshots/stream.js'
import { createInflight, type Inflight, resetInflight } from './inflight.js'

/**
 * What the leader knows about one other member. States:
 * - `probe`: it is unknown where the logs agree. The leader sends one append at a time.
 * - `replicate`: the leader sends appends without waiting for answers, within the in-flight window.
 * - `snapshot`: the member needs compacted entries. The leader sends it a snapshot and no appends.
 *
 * Invariants: match < next; `stream` is set exactly in state `snapshot`.
 */
export interface Progress {
  readonly peerId: PeerId
  state: 'probe' | 'replicate' | 'snapshot'
  /**
   * The member's log equals the leader's up to here, and is durable. It never decreases within a
   * term.
   */
  match: number
  next: number
  /** `match` at the time of the member's last heartbeat reply. */
  matchAtHeartbeat: number
  /**
   * In state `probe`: one append is under way. Its reply ends this, or a heartbeat reply if it was
   * lost.
   */
  paused: boolean
  /** In state `probe`: a large append was sent. It may be slow rather than lost. */
  sentLargeProbe: boolean
  stream: Stream | null
  /**
   * The leader has to send an append or a chunk, even an empty one, because earlier ones or their
   * replies may be lost.
   */
  mustSend: boolean
  /** The highest commit index that the leader has sent to this member for entries that it has. */
  sentCommit: number
  /** The newest entry that this member proposed, or waits for with another reason (`Raft.awaitedBy`). */
  lastAwaited: number
  /**
   * When the leader last sent a new commit index to this member, on its `clock`
   * (commit-notices.ts).
   */
  noticeSentAt: number
  /** A client at this member waits for committed entries. */
  awaitsCommit: boolean
  /**
   * The highest index of which the leader has told this member that it is durable at the leader.
   */
  sentStable: number
  active: boolean
  /** How fit the member is to lead, as its last heartbeat reply said. */
  priority: number
  round: number
  /**
   * 0, or the index of the configuration that removed this member. The leader serves it until it
   * knows of its removal.
   */
  departing: number
  readonly inflight: Inflight
}

export function createProgress(peerId: PeerId, next: number, active: boolean, window: number): Progress {
  return {
    peerId,
    state: 'probe',
    match: 0,
    next,
    matchAtHeartbeat: 0,
    paused: false,
    sentLargeProbe: false,
    stream: null,
    mustSend: false,
    sentCommit: 0,
    lastAwaited: 0,
    noticeSentAt: Number.NEGATIVE_INFINITY,
    awaitsCommit: false,
    sentStable: 0,
    active,
    priority: 0,
    round: 0,
    departing: 0,
    inflight: createInflight(window),
  }
}

export function becomeProbe(progress: Progress, next: number): void {
  progress.state = 'probe'
  progress.next = Math.max(next, progress.match + 1)
  progress.paused = false
  progress.sentLargeProbe = false
  progress.stream = null
  progress.sentCommit = 0
  progress.sentStable = 0
  resetInflight(progress.inflight)
}

export function becomeReplicate(progress: Progress): void {
  const { sentCommit } = progress
  becomeProbe(progress, progress.match + 1)
  progress.state = 'replicate'
  // The append that the member has just acknowledged carried this commit index.
  progress.sentCommit = sentCommit
}

export function becomeSnapshot(progress: Progress, stream: Stream): void {
  const { meta, data } = stream.source.snapshot
  becomeProbe(progress, meta.index + 1)
  progress.state = 'snapshot'
  progress.stream = stream
  // An empty snapshot has no data to send, so one empty chunk has to announce it.
  progress.mustSend = data.length === 0
}

/** The member has confirmed everything up to `index`. Returns false if that was known. */
export function acknowledge(progress: Progress, index: number): boolean {
  if (index <= progress.match) return false
  progress.match = index
  progress.next = Math.max(progress.next, index + 1)
  return true
}

/**
 * The member refused an append that follows the entry at `refused`. The logs may agree up to
 * `hint`. Returns false if the refusal is stale: after one lost append the member refuses all later
 * ones, and only the first refusal tells something new.
 */
export function backOff(progress: Progress, refused: number, hint: number): boolean {
  if (progress.state === 'snapshot' || (progress.state === 'replicate' && refused <= progress.match)) return false
  if (progress.state === 'probe' && progress.next - 1 !== refused) return false
  // A restored disk lacks entries that it has acknowledged. If the refusal is only late, the leader sends some twice.
  if (refused <= progress.match) progress.match = 0
  becomeProbe(progress, Math.min(refused, hint + 1))
  return true
}

/** What the member has not confirmed is merely slow. At its next reply it counts as having advanced. */
export function noteUnderWay(progress: Progress): void {
  progress.matchAtHeartbeat = progress.match - 1
  if (progress.stream === null) return
  progress.stream.hasMoved = true
  progress.stream.wasAsked = false
}

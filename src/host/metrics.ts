import { votersOf } from '../raft/configuration.js'
import type { Raft } from '../raft/raft.js'
import type { HostContext } from './context.js'
import type { StateMachine } from './log/state-machine.js'
import type { WriteQueue } from './log/write-queue.js'
import type { PageSideOptions } from './page/calls.js'
import type { Turns } from './turns.js'
import type { Peers } from './wire/peers.js'
import type { Refusals } from './wire/refusals.js'

export interface MetricsParts {
  readonly turns: Pick<Turns, 'longestStall' | 'pauses'>
  readonly raft: Pick<Raft, 'status'>
  readonly stateMachine: Pick<StateMachine, 'machine' | 'snapshotIndex'>
  readonly writeQueue: Pick<WriteQueue, 'writeMs' | 'writes'>
  readonly peers: Pick<Peers, 'bytesReceived' | 'bytesSent' | 'dropped' | 'received' | 'sent'>
  readonly refusals: Pick<Refusals, 'counts'>
  readonly context: Pick<HostContext, 'clusterTime' | 'preview'>
}

/** The part of `room.metrics()` that does not concern the page's own session. */
export function readMetrics(parts: MetricsParts): ReturnType<PageSideOptions['metrics']> {
  const { raft, stateMachine, context, peers, refusals, writeQueue, turns } = parts
  const status = raft.status()
  return {
    role: status.role,
    term: status.term,
    raftLeader: status.leader,
    commitIndex: status.commitIndex,
    appliedIndex: status.appliedIndex,
    lastLogIndex: status.lastIndex,
    firstLogIndex: status.firstIndex,
    snapshotIndex: stateMachine.snapshotIndex,
    // A game that the preview shows goes with the clock of that copy (R2).
    clusterTime: Math.max(context.clusterTime, context.preview?.clusterTime ?? 0),
    voters: votersOf(status.configuration),
    learners: status.configuration.learners,
    framesSent: peers.sent,
    framesReceived: peers.received,
    framesDropped: peers.dropped,
    refused: refusals.counts,
    machineVersion: stateMachine.machine.version,
    bytesSent: peers.bytesSent,
    bytesReceived: peers.bytesReceived,
    writes: writeQueue.writes,
    writeMs: writeQueue.writeMs,
    pauses: turns.pauses,
    longestStall: turns.longestStall,
  }
}

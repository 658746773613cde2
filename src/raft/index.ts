/**
 * `comity/raft`: the Raft core as a pure state machine, for use in your own host. `Raft` describes
 * the inputs and `Ready` the caller's duties. `RaftGroups` runs many cores in one process.
 */
export { InvariantError } from './assert.js'
export {
  type Configuration,
  type Entry,
  type EntryId,
  emptyConfiguration,
  type Incarnation,
  noEntry,
  type PeerId,
} from './entry.js'
export { RaftGroups } from './groups/groups.js'
export type { GroupId, GroupOptions, GroupStatus, PeerMessage, RaftGroupsOptions, RaftView } from './groups/types.js'
export type { Restored } from './log/log.js'
export { recoverRestored } from './log/restored.js'
export type { Message, MessageOf, Snapshot, SnapshotMeta } from './message.js'
export type { RaftOptions, RaftTiming } from './options.js'
export { Raft } from './raft.js'
export type { HardState, ProgressStatus, ReadState, Ready, Role, SnapshotStatus, Status, Write } from './ready.js'
export type { ProposeProblem, ProposeResult } from './replication/proposal.js'
export type { TransferResult } from './transfer.js'

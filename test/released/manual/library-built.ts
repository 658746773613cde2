/**
 * The types whose values only the library builds, so they may gain required members. They still may lose none. A type
 * does not belong here if a function takes a value of it that the program has made.
 */

/** Their methods act on a peer or a server. `AnyRoom` and `ReducerRoom` are parameters that take only the result of `join`. */
const handles = [
  'AnyRoom',
  'Barrier',
  'Calendar',
  'Counter',
  'Election',
  'Guests',
  'Intents',
  'Lock',
  'LockManager',
  'Permit',
  'Presence',
  'ReducerRoom',
  'Replicated',
  'Room',
  'Semaphore',
  'SignalingServer',
  'Store',
  'Subscription',
  'TestNetwork',
  'TestPage',
  'Variable',
  'VariableMap',
  'WorkQueue',
]

/** What a room or a server tells of itself. No function takes one back. */
const reports = [
  'BarrierView',
  'CandidateView',
  'ElectionView',
  'KeepMetrics',
  'LockInfo',
  'LockObservation',
  'Member',
  'Metrics',
  'Passed',
  'Proposal',
  'QueueView',
  'RoomEventMap',
  'Settings',
  'SignalingMetrics',
  'Verdict',
]

export const libraryBuilt: ReadonlySet<string> = new Set([...handles, ...reports])

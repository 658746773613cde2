import type { Limits, RoomSettings, Timing } from './command.js'

/** Longest time in a room's settings, and longest lease: a day, in ms. */
export const durationMax = 24 * 60 * 60 * 1000
/** Largest limit in a room's settings, except those with a maximum of their own. */
export const limitMax = 1_000_000
/** Most voters. A larger quorum only makes each commit slower (dissertation 11.7.1). */
export const votersMax = 7

/** The default lease in a room with signaling, ms. It outlasts a gap of 6 s with a new dial, and a round trip of 3 s. */
export const networkLease = 15_000

export const defaultTiming: Timing = {
  heartbeat: 50,
  electionMin: 150,
  electionMax: 300,
  preVote: 100,
  lease: 10_000,
  barrier: 30_000,
  ballot: 30_000,
  reelection: 15_000,
}

export const defaultLimits: Limits = {
  voters: 7,
  logEntries: 10_000,
  snapshotEvery: 1_000,
  pendingProposals: 128,
  locks: 256,
  lockQueue: 64,
  barriers: 64,
}

export const defaultSettings: RoomSettings = {
  durability: 'strict',
  partition: 'pause',
  timing: defaultTiming,
  limits: defaultLimits,
}

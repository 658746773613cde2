/** What `npm run test:model` searches. README.md explains the bounds, the properties and the guards. */

export interface Bounds {
  /** How many of the three peers vote at the start. */
  readonly voters: 1 | 2 | 3
  /** The last term, at most 7. */
  readonly terms: number
  /** How many entries all leaders together append, at most 7. */
  readonly entries: number
  /** How many peers at a time act on a write that their crash will lose. */
  readonly unsaved: number
  /** The voters stay, or a leader removes others, or it picks any. */
  readonly changes: 'none' | 'fewer' | 'any'
  /** Whether there are reads, and commits by a follower. */
  readonly reads: boolean
}

export interface Search {
  readonly bounds: Bounds
  /** The witnesses of the model that the search has to reach. */
  readonly reaches: readonly string[]
}

const reads = ['followerCommits', 'followerCommitsWithoutLeader', 'readByRound', 'readByStable', 'readWithoutRound']
const faults = ['crashLosesEntry', 'logTruncated', 'commitInLastTerm']
const promises = ['promisedVoteUsed', 'restartWithPromise']

/** Each of these has to be complete and find no counterexample. */
export const searches = {
  'three-voters': {
    bounds: { voters: 3, terms: 3, entries: 3, unsaved: 1, changes: 'none', reads: true },
    reaches: [...faults, ...reads, 'readAtReplacedLeader'],
  },
  'two-voters': {
    bounds: { voters: 2, terms: 3, entries: 4, unsaved: 1, changes: 'fewer', reads: true },
    reaches: [...faults, ...reads, ...promises, 'readAtReplacedLeader', 'oneVoterLeft'],
  },
  'three-to-one': {
    bounds: { voters: 3, terms: 3, entries: 4, unsaved: 1, changes: 'fewer', reads: false },
    reaches: [...faults, ...promises, 'jointChangeEnded', 'oneVoterLeft'],
  },
  'one-to-three': {
    bounds: { voters: 1, terms: 3, entries: 4, unsaved: 1, changes: 'any', reads: false },
    reaches: [...faults, ...promises, 'jointChangeEnded', 'changeDuringChange'],
  },
  'all-from-two': {
    bounds: { voters: 2, terms: 3, entries: 3, unsaved: 1, changes: 'any', reads: true },
    reaches: [...faults, ...reads, ...promises, 'readAtReplacedLeader', 'jointChangeEnded', 'oneVoterLeft'],
  },
  'all-from-three': {
    bounds: { voters: 3, terms: 2, entries: 3, unsaved: 1, changes: 'any', reads: true },
    reaches: [...faults, ...reads, ...promises, 'readAtReplacedLeader', 'jointChangeEnded', 'oneVoterLeft'],
  },
} as const satisfies Record<string, Search>

export const properties = ['oneLeaderInTerm', 'noCommittedEntryLost', 'noStaleRead'] as const
export type Property = (typeof properties)[number]

export interface Guard {
  readonly search: keyof typeof searches
  readonly breaks: Property
}

/** Without one of these guards, that search has to find a counterexample to that property. */
export const guards: Readonly<Record<string, Guard>> = {
  pageDestroysVote: { search: 'two-voters', breaks: 'oneLeaderInTerm' },
  promiseFixesVoters: { search: 'all-from-two', breaks: 'noCommittedEntryLost' },
  pairIsCommitted: { search: 'all-from-three', breaks: 'noCommittedEntryLost' },
  leaderIsIndispensable: { search: 'three-to-one', breaks: 'noCommittedEntryLost' },
  leaderHasStored: { search: 'three-voters', breaks: 'noCommittedEntryLost' },
  followerHasStored: { search: 'three-voters', breaks: 'noCommittedEntryLost' },
  entryIsOfTerm: { search: 'three-voters', breaks: 'noCommittedEntryLost' },
  roundCoversFollowers: { search: 'three-voters', breaks: 'noStaleRead' },
  answerCoversFollowers: { search: 'three-voters', breaks: 'noStaleRead' },
  readerIsVoter: { search: 'two-voters', breaks: 'noStaleRead' },
}

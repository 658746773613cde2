import type { Configuration, PeerId } from './entry.js'

/** A configuration and the index of its entry. */
export interface ConfigurationAt {
  readonly index: number
  readonly configuration: Configuration
}

export function isVoter(configuration: Configuration, peerId: PeerId): boolean {
  return configuration.voters.includes(peerId) || configuration.outgoing.includes(peerId)
}

/** True if the only two voters are `one` and `other`. */
export function isPairWith({ voters, outgoing }: Configuration, one: PeerId, other: PeerId): boolean {
  return outgoing.length === 0 && voters.length === 2 && one !== other && voters.includes(one) && voters.includes(other)
}

/**
 * True if no majority of any of these configurations is possible without that peer: it is the only
 * voter or one of two.
 */
export function isInEveryQuorum(configurations: readonly Configuration[], peerId: PeerId): boolean {
  return configurations.every(
    ({ voters, outgoing }) => outgoing.length === 0 && voters.length <= 2 && voters.includes(peerId),
  )
}

/** The same configuration without that member. */
export function without(configuration: Configuration, gone: PeerId): Configuration {
  const { voters, outgoing, learners, learnersNext } = configuration
  const { [gone]: _, ...incarnations } = configuration.incarnations
  const others = (peerIds: readonly PeerId[]) => peerIds.filter((peerId) => peerId !== gone)
  return {
    voters: others(voters),
    outgoing: others(outgoing),
    learners: others(learners),
    learnersNext: others(learnersNext),
    incarnations,
  }
}

/** The voters of both sets, sorted. */
export function votersOf(configuration: Configuration): readonly PeerId[] {
  if (configuration.outgoing.length === 0) return configuration.voters
  return sortedUnique([...configuration.voters, ...configuration.outgoing])
}

/** All members that receive the log, sorted. */
export function membersOf(configuration: Configuration): PeerId[] {
  return sortedUnique([...configuration.voters, ...configuration.outgoing, ...configuration.learners])
}

/** The same members, sorted and without duplicates. */
export function normalized(configuration: Configuration): Configuration {
  return {
    voters: sortedUnique(configuration.voters),
    outgoing: sortedUnique(configuration.outgoing),
    learners: sortedUnique(configuration.learners),
    learnersNext: sortedUnique(configuration.learnersNext),
    incarnations: configuration.incarnations,
  }
}

/**
 * Why `next` is not a valid configuration to change to, or null. `next` is the final configuration:
 * the core itself inserts a joint one if needed.
 */
export function changeProblem(next: Configuration): 'no-voters' | 'contradictory' | null {
  if (next.voters.length === 0) return 'no-voters'
  if (isJoint(next) || next.learnersNext.length > 0) return 'contradictory'
  return next.learners.some((peerId) => next.voters.includes(peerId)) ? 'contradictory' : null
}

/** During a joint change, decisions need a majority of both voter sets (dissertation 4.3). */
export function isJoint({ outgoing }: Configuration): boolean {
  return outgoing.length > 0
}

/**
 * The configuration to append after `current` in order to reach `next`. If the voters differ by at
 * most one, this is `next` itself, since any majority of the old voters and any of the new ones
 * share a member (dissertation 4.1). Otherwise it is the joint configuration of both.
 */
export function stepTowards(current: Configuration, next: Configuration): Configuration {
  const added = next.voters.filter((peerId) => !current.voters.includes(peerId)).length
  const removed = current.voters.filter((peerId) => !next.voters.includes(peerId)).length
  if (added + removed <= 1) return next
  const outgoing = current.voters
  return {
    voters: next.voters,
    outgoing,
    // A voter that becomes a learner keeps its vote until the joint change ends.
    learners: next.learners.filter((peerId) => !outgoing.includes(peerId)),
    learnersNext: next.learners.filter((peerId) => outgoing.includes(peerId)),
    incarnations: { ...current.incarnations, ...next.incarnations },
  }
}

/** The configuration that ends a joint change. */
export function destinationOf({ voters, learners, learnersNext, incarnations }: Configuration): Configuration {
  const all = sortedUnique([...learners, ...learnersNext])
  const isMember = ([peerId]: readonly [PeerId, unknown]) => voters.includes(peerId) || all.includes(peerId)
  return {
    voters,
    outgoing: [],
    learners: all,
    learnersNext: [],
    incarnations: Object.fromEntries(Object.entries(incarnations).filter(isMember)),
  }
}

/** Compares code units, not by locale, because every peer must sort alike. */
export function compareIds(a: PeerId, b: PeerId): number {
  return a < b ? -1 : a > b ? 1 : 0
}

function sortedUnique(peerIds: readonly PeerId[]): PeerId[] {
  return [...new Set(peerIds)].sort(compareIds)
}

/** True if these two peers are a quorum, as any two are of two or three voters. */
export function isPairQuorum(configuration: Configuration, one: PeerId, other: PeerId): boolean {
  const { voters, outgoing } = configuration
  return outgoing.length === 0 && voters.length <= 3 && isVoter(configuration, one) && isVoter(configuration, other)
}

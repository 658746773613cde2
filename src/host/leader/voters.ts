/**
 * Which peers vote: the leader's decision, one step at a time. It is a pure function of what the
 * leader knows, so that each case is one line in a table of tests.
 */
import { isJoint, stepTowards, without } from '../../raft/configuration.js'
import type { Configuration, Incarnation, PeerId } from '../../raft/entry.js'
import { crowdAbove, membersMax } from '../../shared/room-size.js'
import { byFitness } from './handover.js'

export interface Candidate {
  readonly peerId: PeerId
  /** Null when unknown: the configuration keeps the incarnation that it has. */
  readonly incarnation: Incarnation | null
  readonly browserId: string | null
  /** Reachable now. The leader itself always is. */
  readonly live: boolean
  /** It is known not to answer. A member that has not answered a new leader yet is neither live nor absent. */
  readonly absent?: boolean
  /**
   * It said goodbye, its present life is proven dead, or it is a resident: a dead tab's node in
   * another tab (L4).
   */
  readonly gone: boolean
  /** Silent for longer than a lease. */
  readonly silent: boolean
  /** It asked not to vote: by its role, or since it is leaving (M8). */
  readonly learnerOnly: boolean
  /** Known of the leader only: it says goodbye as soon as it has handed over (M8). */
  readonly leaving?: boolean
  /** Its log has kept up with the leader's. */
  readonly caughtUp: boolean
  /** Its page may stop at any moment without a word: it is hidden on a phone, or frozen. Or it is `learnerOnly`. */
  readonly unfit: boolean
  /** Its browser has announced that the page will be frozen, and has not resumed it since. */
  readonly frozen: boolean
  /** It has been fit for long enough to be counted on. */
  readonly settled: boolean
  /** It was unfit before in this life. */
  readonly returned: boolean
  readonly visible: boolean
  readonly phone: boolean
  /** How long its commits would wait for a quorum, ms; null when unknown. */
  readonly rtt: number | null
  /** How long this life has been in the room, ms. */
  readonly stayed: number
  /** It never goes home (M7). */
  readonly keeper?: boolean
}

export interface Situation {
  readonly leader: PeerId
  readonly configuration: Configuration
  /** All members, and all peers that asked to become one. */
  readonly candidates: ReadonlyMap<PeerId, Candidate>
  readonly votersMax: number
  /**
   * A lease has passed since a silent voter was last removed, or since this leader's election (M3).
   */
  readonly mayRemoveSilent: boolean
  /** True for a change that has to wait for the commit of an earlier one. Default: none has to. */
  readonly isBlocked?: (next: Configuration) => boolean
}

/**
 * Returns the next configuration, or null if the present one is right. The steps, most urgent
 * first:
 *
 * - Learners that are gone or silent are removed.
 * - Voters that are gone are removed, and silent ones one at a time (M3, M2). Learners that have
 *   caught up vote in their place.
 * - Voters that ask not to vote become learners (M8).
 * - If the leader's page may stop, a fit learner becomes a voter, so that the leader can hand over.
 * - A peer that asks is admitted as a learner, up to `membersMax` members.
 * - Learners that have caught up and settled vote, one for each browser. Voters that are unfit or
 *   too many become learners, but only while no voter is away (M4).
 *
 * A keeper takes a seat before any browser, and as the leader removes every silent voter (M7).
 *
 * A voter is replaced only for these reasons, never because another peer is a little better, so
 * that the set stays stable.
 *
 * A learner settles for 5 s (M4), so that a tab that is opened and closed again causes no change.
 * This is required only while the voters could lose any one of them. Where every voter is needed,
 * as in most new rooms, one more vote helps at once. A peer that was unfit before in its life
 * always has to settle, so that a phone that is looked at now and then changes nothing.
 *
 * One step keeps the number of voters odd, if need be by a joint configuration. No step is taken
 * after which the reachable voters could not commit.
 */
export function nextConfiguration(situation: Situation): Configuration | null {
  const { configuration } = situation
  // A new leader first finishes a joint change that is under way.
  if (isJoint(configuration)) return null
  const steps = [learnersLeft, votersLeft, resigned, relieved, admitted, rearranged, retired]
  const isPossible = (proposed: Configuration) => canCommit(situation, proposed) && !situation.isBlocked?.(proposed)
  const next = steps.flatMap((step) => step(situation)).find(isPossible) ?? null
  const members = next ?? configuration
  const incarnations = refreshed(members, situation)
  return next || incarnations !== configuration.incarnations ? { ...members, incarnations } : null
}

/**
 * Whether a majority of the next voters is reachable, in a joint change of both halves. Changes of
 * learners need none.
 */
function canCommit({ configuration, candidates, leader }: Situation, next: Configuration): boolean {
  if (next.voters.join() === configuration.voters.join()) return true
  const { voters, outgoing } = stepTowards(configuration, next)
  const isReachable = (peerId: PeerId) => peerId === leader || candidates.get(peerId)?.live === true
  return [voters, outgoing].every((half) => half.length === 0 || half.filter(isReachable).length * 2 > half.length)
}

function learnersLeft({ configuration, candidates }: Situation): Configuration[] {
  const leaving = (peerId: PeerId) => candidates.get(peerId)?.gone === true || candidates.get(peerId)?.silent === true
  return inSteps(configuration.learners.filter(leaving), candidates).map((step) => step.reduce(without, configuration))
}

/** Each change goes to all members. So in a crowd, learners that come or go together are one change. */
function inSteps(peerIds: readonly PeerId[], candidates: Situation['candidates']): (readonly PeerId[])[] {
  return candidates.size > crowdAbove && peerIds.length > 0 ? [peerIds] : peerIds.map((peerId) => [peerId])
}

/**
 * Removes dead voters before residents, which still help to commit the removal (L4), and silent
 * ones last.
 */
function votersLeft(situation: Situation): Configuration[] {
  const { configuration, candidates, leader } = situation
  const others = configuration.voters.filter((peerId) => peerId !== leader)
  const gone = others.filter((peerId) => candidates.get(peerId)?.gone === true)
  const isAway = (peerId: PeerId) => candidates.get(peerId)?.live !== true
  const silent = others.filter((peerId) => !gone.includes(peerId) && isSilent(situation, peerId))
  // M3: one at a time, or a leader whose own links are bad would remove all others at once.
  const oneSilent = situation.mayRemoveSilent || isKeeper(situation, leader) ? silent.slice(0, 1) : []
  const leaving = [...new Set([...gone.filter(isAway), ...gone, ...oneSilent])]
  return leaving.length > 0 ? exchanges(situation, leaving) : []
}

/**
 * M8: the voters that ask not to vote become learners, all in one step, while they still help to
 * commit it. If the other voters could not commit without them, the absent ones become learners too.
 * Learners take the free seats in the same step only if three voters or more result: a joint change
 * to two could not be finished if the new voter closed.
 */
function resigned(situation: Situation): Configuration[] {
  const { configuration, candidates, leader, votersMax } = situation
  const others = configuration.voters.filter((peerId) => peerId !== leader)
  const stopping = others.filter((peerId) => candidates.get(peerId)?.learnerOnly && !candidates.get(peerId)?.gone)
  if (stopping.length === 0) return []
  const staying = configuration.voters.filter((peerId) => !stopping.includes(peerId))
  const joining = chosenOf(situation, staying, true).filter((peerId) => !staying.includes(peerId))
  const size = staying.length + joining.length
  const absent = staying.filter((peerId) => candidates.get(peerId)?.absent)
  const ways = [
    ...(size >= 3 && size <= votersMax && configuration.voters.length > 2 ? [{ stopping, joining }] : []),
    { stopping, joining: [] },
    { stopping: [...stopping, ...absent], joining: [] },
  ]
  return ways.map((way) => exchanged(configuration, { leaving: [], ...way }))
}

/** A leader that is a resident (L4) leaves as soon as another voter is there to go on. */
function retired(situation: Situation): Configuration[] {
  const { configuration, candidates, leader } = situation
  if (candidates.get(leader)?.gone !== true) return []
  const heir = configuration.voters.some((peerId) => peerId !== leader && isLive(situation, peerId))
  return heir ? exchanges(situation, [leader]) : []
}

/**
 * If the leader's page may stop and no other voter is fitter, the best learner becomes a voter so
 * that the leader can hand over, whatever the number of voters is then. Up to three voters, or the
 * room's maximum, a seat is added; two are always allowed. Above that it replaces the worst voter.
 * A leader that is being frozen (S4) or leaves (M8) accepts any peer that is not frozen.
 */
function relieved(situation: Situation): Configuration[] {
  const { configuration, leader, votersMax } = situation
  if (isFit(situation, leader)) return []
  const others = configuration.voters.filter((peerId) => peerId !== leader && isLive(situation, peerId))
  const isStopping = isFrozen(situation, leader) || situation.candidates.get(leader)?.leaving === true
  const isBetter = (peerId: PeerId) => (isStopping ? !isFrozen(situation, peerId) : isFit(situation, peerId))
  if (others.some((peerId) => mayVote(situation, peerId) && isBetter(peerId))) return []
  const canLead = (peerId: PeerId) => isReady(situation, peerId) || (isStopping && isAwake(situation, peerId))
  const [heir] = configuration.learners.filter(canLead).sort(preferring(situation))
  const worst = [...others].sort(preferring(situation)).at(-1)
  const isFull = configuration.voters.length >= Math.max(2, Math.min(3, votersMax))
  if (heir === undefined || (isFull && worst === undefined)) return []
  const stopping = isFull && worst !== undefined ? [worst] : []
  return [exchanged(configuration, { leaving: [], stopping, joining: [heir] })]
}

function admitted({ configuration, candidates }: Situation): Configuration[] {
  const members = new Set([...configuration.voters, ...configuration.learners])
  const asking = [...candidates.values()]
    .filter(({ peerId, live, gone, silent }) => live && !gone && !silent && !members.has(peerId))
    .map(({ peerId }) => peerId)
    .slice(0, Math.max(0, membersMax - members.size))
  return inSteps(asking, candidates).map((step) => ({
    ...configuration,
    learners: sorted([...configuration.learners, ...step]),
  }))
}

function rearranged(situation: Situation): Configuration[] {
  return exchanges(situation, [])
}

/**
 * All ways to remove some of `leaving`, let some learners vote, and turn surplus voters into
 * learners, the best first. In one step at most a minority stops voting, or one voter.
 */
function exchanges(situation: Situation, leaving: readonly PeerId[]): Configuration[] {
  const { configuration } = situation
  const staying = configuration.voters.filter((peerId) => !leaving.includes(peerId))
  const joining = chosenOf(situation, staying, true).filter((peerId) => !staying.includes(peerId))
  const stopping = [...leaving, ...surplus(situation, staying, joining)]
  const most = Math.min(stopping.length, Math.max(1, (configuration.voters.length - 1) >> 1))
  const all: Exchange[] = []
  for (let stop = leaving.length > 0 ? 1 : 0; stop <= most; stop++) {
    for (let join = 0; join <= joining.length; join++) {
      if (stop + join === 0) continue
      all.push({ leaving: leaving.slice(0, stop), stopping: stopping.slice(0, stop), joining: joining.slice(0, join) })
    }
  }
  return all
    .filter((exchange) => isAllowed(situation, exchange))
    .sort((a, b) => rankOf(situation, b) - rankOf(situation, a))
    .map((exchange) => exchanged(configuration, exchange))
}

/**
 * `stopping` no longer vote, and those of them in `leaving` are removed. `joining` begin to vote.
 */
interface Exchange {
  readonly leaving: readonly PeerId[]
  readonly stopping: readonly PeerId[]
  readonly joining: readonly PeerId[]
}

function isAllowed(situation: Situation, exchange: Exchange): boolean {
  const { configuration, candidates, leader, votersMax } = situation
  const { leaving, stopping, joining } = exchange
  const before = configuration.voters.length
  const after = sizeAfter(situation, exchange)
  if (after < 1 || after > Math.max(before, votersMax)) return false
  if (hasGoodSize(after)) return true
  // M7: a keeper treats a silent voter as gone, or the next lid that closes would cost the quorum.
  const isOfSilence = !isKeeper(situation, leader) && leaving.some((peerId) => candidates.get(peerId)?.gone !== true)
  // A voter that is gone is removed even if an even number remains. So is a silent one if another
  // silent one can follow a lease later (M3).
  const isFollowed = configuration.voters.some((peerId) => !stopping.includes(peerId) && isSilent(situation, peerId))
  return leaving.length > 0 && joining.length === 0 && (!isOfSilence || isFollowed)
}

/**
 * M4: an even number of voters needs a larger majority for no benefit. Two are an exception: two
 * browsers (M2), what a silent voter leaves of three (M3), or one step of a longer change.
 */
function hasGoodSize(voters: number): boolean {
  return voters % 2 === 1 || voters === 2
}

function rankOf(situation: Situation, exchange: Exchange): number {
  const { stopping, joining } = exchange
  const size = hasGoodSize(sizeAfter(situation, exchange)) ? 1_000 : 0
  return size + 10 * (stopping.length + joining.length) + stopping.length
}

function sizeAfter({ configuration }: Situation, { stopping, joining }: Exchange): number {
  return configuration.voters.length - stopping.length + joining.length
}

function exchanged(configuration: Configuration, { leaving, stopping, joining }: Exchange): Configuration {
  const { voters, learners } = configuration
  const again = stopping.filter((peerId) => !leaving.includes(peerId))
  return {
    ...configuration,
    voters: sorted([...voters.filter((peerId) => !stopping.includes(peerId)), ...joining]),
    learners: sorted([...learners.filter((peerId) => !joining.includes(peerId)), ...again]),
  }
}

/**
 * Which of the staying voters and the learners should vote. A voter that is away keeps its seat
 * until it is removed. `ready`: only learners that have caught up and settled, so that a promotion
 * can finish once it begins. Unfit peers do not count unless the leader is unfit too; then all wait
 * for a better one.
 */
function chosenOf(situation: Situation, staying: readonly PeerId[], ready: boolean): PeerId[] {
  const { configuration, candidates, leader } = situation
  const mayJoin = (peerId: PeerId) => mayVote(situation, peerId) && isFit(situation, peerId)
  const learners = configuration.learners.filter((peerId) => mayJoin(peerId) && (!ready || isReady(situation, peerId)))
  const isGone = (peerId: PeerId) => candidates.get(peerId)?.gone === true
  const isAway = (peerId: PeerId) => !isLive(situation, peerId) && !isGone(peerId) && isFit(situation, peerId)
  const isCounted = (peerId: PeerId) => isFit(situation, peerId) || !isFit(situation, leader)
  const voters = staying.filter((peerId) => isAway(peerId) || (mayVote(situation, peerId) && isCounted(peerId)))
  return chooseVoters(situation, [...voters, ...learners])
}

/**
 * Voters that are too many, once all chosen peers vote. Unfit ones do not have to wait for that.
 * While a voter is away, the reachable ones must stay, since nothing commits without them; a voter
 * that announced before that it may stop is not waited for. A leader that is about to hand over
 * leaves this to its successor.
 */
function surplus(situation: Situation, staying: readonly PeerId[], joining: readonly PeerId[]): PeerId[] {
  const { leader } = situation
  const isWaitedFor = (peerId: PeerId) => !isLive(situation, peerId) && isFit(situation, peerId)
  if (staying.some(isWaitedFor) || !isFit(situation, leader)) return []
  const chosen = chosenOf(situation, staying, false)
  const tooMany = staying.filter((peerId) => peerId !== leader && !chosen.includes(peerId)).sort(preferring(situation))
  const unfit = tooMany.filter((peerId) => !isFit(situation, peerId))
  const isWaiting = chosen.some((peerId) => !staying.includes(peerId) && !joining.includes(peerId))
  return isWaiting ? unfit : tooMany.reverse()
}

/**
 * The number of voters (M4): with three or more browsers one for each, made odd; with two browsers
 * one each (M2); with one browser up to three tabs. Of two tabs one voter is enough while it is
 * visible, since the other tab carries on its log if it dies (L4). A hidden tab may be frozen,
 * which is no proof of death (L2). So then both vote, and the frozen one only has to hand over the
 * vote that it has promised (M2).
 */
export function votersWanted(peers: number, browsers: number, max: number, isLeaderHidden: boolean): number {
  const bounded = Math.max(1, Math.min(browsers > 1 ? browsers : Math.min(peers, 3), max))
  const mayBePair = browsers === 2 || isLeaderHidden
  return bounded % 2 === 1 || (bounded === 2 && mayBePair) ? bounded : bounded - 1
}

/**
 * Prefers the leader, then keepers, then present voters, then the best peers (`byFitness`), so that the set
 * changes only for a reason.
 */
function chooseVoters(situation: Situation, from: readonly PeerId[]): PeerId[] {
  const { configuration, candidates, leader, votersMax } = situation
  const browserOf = (peerId: PeerId) => candidates.get(peerId)?.browserId ?? peerId
  const rank = (peerId: PeerId) => {
    if (peerId === leader) return 0
    const votes = configuration.voters.includes(peerId)
    if (!votes && !isReady(situation, peerId)) return 5
    return (isKeeper(situation, peerId) ? 1 : 3) + Number(!votes)
  }
  const prefer = preferring(situation)
  const ranked = [...from].sort((a, b) => rank(a) - rank(b) || prefer(a, b))
  const browsers = new Set(ranked.map(browserOf))
  const isLeaderHidden = candidates.get(leader)?.visible === false
  const wanted = votersWanted(ranked.length, browsers.size, votersMax, isLeaderHidden)
  if (browsers.size === 1) return ranked.slice(0, wanted)
  return ranked.filter((peerId) => browsers.delete(browserOf(peerId))).slice(0, wanted)
}

/**
 * F2: the configuration keeps the highest incarnation seen of each member, and none of other peers.
 */
function refreshed(members: Configuration, { configuration, candidates }: Situation): Configuration['incarnations'] {
  const before = configuration.incarnations
  const all = [...members.voters, ...members.learners].sort(ascending)
  const after: Record<PeerId, Incarnation> = {}
  let changed = Object.keys(before).length !== all.length
  for (const peerId of all) {
    const known = before[peerId]
    const seen = candidates.get(peerId)?.incarnation
    const highest = seen && (!known || seen.counter > known.counter) ? seen : known
    if (highest) after[peerId] = highest
    if (highest !== known) changed = true
  }
  return changed && JSON.stringify(after) !== JSON.stringify(before) ? after : before
}

function mayVote(situation: Situation, peerId: PeerId): boolean {
  return isLive(situation, peerId) && situation.candidates.get(peerId)?.learnerOnly !== true
}

/** M4: a learner may become a voter once it keeps up and, where that is required, has settled. */
function isReady(situation: Situation, peerId: PeerId): boolean {
  const candidate = situation.candidates.get(peerId)
  if (!candidate?.caughtUp || candidate.unfit || !mayVote(situation, peerId)) return false
  return candidate.settled || isKeeper(situation, peerId) || (!candidate.returned && !isRedundant(situation))
}

/** It runs and has the log. That is enough for a leader that is about to stop. */
function isAwake(situation: Situation, peerId: PeerId): boolean {
  const isThere = mayVote(situation, peerId) && situation.candidates.get(peerId)?.caughtUp === true
  return isThere && !isFrozen(situation, peerId)
}

/** The room could lose any one of the voters that are fit and reachable, and go on. */
function isRedundant(situation: Situation): boolean {
  const { voters } = situation.configuration
  const there = voters.filter((peerId) => isLive(situation, peerId) && isFit(situation, peerId)).length
  return (there - 1) * 2 > voters.length
}

function isFit({ candidates }: Situation, peerId: PeerId): boolean {
  return candidates.get(peerId)?.unfit !== true
}

function isKeeper({ candidates }: Situation, peerId: PeerId): boolean {
  return candidates.get(peerId)?.keeper === true
}

function isFrozen({ candidates }: Situation, peerId: PeerId): boolean {
  return candidates.get(peerId)?.frozen === true
}

function isSilent({ candidates }: Situation, peerId: PeerId): boolean {
  return candidates.get(peerId)?.silent === true
}

/** Compares two peers; the fitter one comes first. */
function preferring({ candidates }: Situation): (a: PeerId, b: PeerId) => number {
  return (a, b) => {
    const [one, other] = [candidates.get(a), candidates.get(b)]
    return one && other ? byFitness(one, other) : ascending(a, b)
  }
}

function isLive({ candidates }: Situation, peerId: PeerId): boolean {
  const candidate = candidates.get(peerId)
  return candidate?.live === true && !candidate.gone
}

function sorted(peers: readonly PeerId[]): PeerId[] {
  return [...peers].sort(ascending)
}

function ascending(a: PeerId, b: PeerId): number {
  return a < b ? -1 : a > b ? 1 : 0
}

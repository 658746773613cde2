/** Derives the facts of `witnessRules` from what a witness has observed (X9, X10). This file is pure. */
import type { WitnessFacts } from '../../client/page/waiting/rules.js'
import { knowsKeeper, type Surroundings } from '../../client/page/waiting/waiting.js'
import type { HostStatus, MemberRecord } from '../../contract/messages.js'
import type { Line } from './outage.js'

/** The facts that need no deriving. */
type Given = Pick<
  WitnessFacts,
  'now' | 'state' | 'pausedFor' | 'lostAt' | 'hearsMajority' | 'group' | 'retryAt' | 'pingAt' | 'hasRoom' | 'isVisit'
>

/** One look at a page. The times are ms of monotonic time. */
export interface Observation {
  readonly given: Given
  readonly line: Line
  readonly found: Surroundings
  readonly status: HostStatus | null
  readonly members: readonly MemberRecord[]
  /** The members in other browsers, and those of them that are connected. */
  readonly abroad: readonly MemberRecord[]
  readonly company: readonly MemberRecord[]
  /** Tabs of other users count as such members (X15). */
  readonly hasTabs: boolean
  readonly page: Readonly<Record<'isVisible' | 'isWaiting' | 'isHolding' | 'isWanted', boolean>>
  readonly isIdle: boolean
  /** A plain write waits in memory. */
  readonly isWriting: boolean
  readonly gate: Readonly<Record<'wantsDraft' | 'keepsLease', boolean>>
  /** `isRead`: the room has what this visit has read, or a read of this visit has failed. */
  readonly box: Readonly<Record<'isRead' | 'isSending' | 'isLacking' | 'mayFound', boolean>>
  /** As in `LineTest`. Undefined unless a dial is silent. */
  readonly worksSince: number | undefined
  /** Since when the room has no quorum, and the page hears no majority either. */
  readonly unheardAt: number
  /** The history in which the page was cut off, or has had company since then. */
  readonly history: string | undefined
  /** The host has yet to begin the visit after signaling's return. */
  readonly awaitsVisit: boolean
  readonly wasReady: boolean
  /** This is the first look at which the room is ready while signaling answers. */
  readonly isFirstOnline: boolean
}

const votes = ({ role }: MemberRecord): boolean => role === 'voter'

export function isActive({ isIdle, page }: Pick<Observation, 'isIdle' | 'page'>): boolean {
  return !isIdle && (page.isVisible || page.isWaiting)
}

export function factsOf(seen: Observation): WitnessFacts {
  const { given, line, found, status, company, page, isIdle, isWriting, gate, box } = seen
  const isReady = status?.phase === 'ready'
  const voters = seen.members.filter(votes)
  const isShown = ({ peerId }: MemberRecord): boolean => found.shown.includes(peerId)
  const isLed = company.some(({ peerId }) => peerId === status?.raftLeader)
  const hasUnseenTab = found.others.some((other) => other.link === 'broadcast' && !isShown(other))
  const needsDisk = isIdle || (!page.isVisible && isWriting)
  return {
    ...given,
    ...line,
    isReady,
    knowsKeeper: knowsKeeper(found),
    isAsking: Boolean(found.isAsking),
    doubtsLineUntil: seen.worksSince ?? line.changedAt,
    unheardAt: given.hearsMajority ? given.lostAt : seen.unheardAt,
    isUnsure: Boolean(found.isUnsure),
    hasRead: !seen.awaitsVisit && (box.isRead || isLed),
    hasCompany: company.length > 0 || seen.hasTabs,
    hasVoters: company.some(votes) || seen.hasTabs,
    followsUnseenTab: seen.isFirstOnline && company.length === 0 && hasUnseenTab,
    followsSoleVoter: voters.length === 1 && voters.every(isShown),
    needsOthers: seen.abroad.some(votes),
    hasForked: status?.history !== seen.history || given.now < given.retryAt,
    isActive: isActive(seen),
    hasStake: !isReady || company.length > 0 || page.isHolding || page.isWaiting || box.isSending,
    wantsDraft: page.isWanted || isWriting || gate.wantsDraft || (!seen.wasReady && !isIdle),
    // Until the worker runs, no look-up is under way that a founding could skip.
    mayFound: found.hasIdentity && box.mayFound,
    lacksBox: line.isAnswered && box.isLacking,
    hasWrites: given.hasRoom && isWriting,
    keepsLease: given.state === 'cut-off' && !needsDisk && gate.keepsLease,
  }
}

import type { Incarnation, PeerId } from '../../raft/entry.js'
import type { SessionId } from '../command.js'
import type { Outcome } from '../outcome.js'
import { claimsOf, leasesOf } from '../registry.js'
import { type MachineState, type Session, settingsOf, userOf } from '../state.js'

/** A living session as hosts see it. */
export interface SessionView {
  readonly session: SessionId
  readonly peerId: PeerId
  readonly incarnation: Incarnation
  readonly attempt: number
  readonly browserId: string
  readonly user: string
  /** The peer's declared state, encoded, or null. Do not write to it. */
  readonly state: Uint8Array | null
  /** How long the session now outlives a silent page, ms (S3). */
  readonly lease: number
  /** The number of the last command that was applied. The next one is this plus 1 (S2). */
  readonly lastNumber: number
}

export function findSession(state: MachineState, session: SessionId): SessionView | null {
  const found = state.sessions.get(session)
  return found ? view(state, found) : null
}

/** The living session of a peer, which has at most one (S1). */
export function findSessionOfPeer(state: MachineState, peerId: PeerId): SessionView | null {
  const record = state.peers.get(peerId)
  return record ? findSession(state, record.session) : null
}

/** Whether the peer's living session is that of this very life. */
export function hasSession(state: MachineState, life: Pick<SessionView, 'peerId' | 'incarnation'>): boolean {
  const found = findSessionOfPeer(state, life.peerId)?.incarnation
  return found?.counter === life.incarnation.counter && found.nonce === life.incarnation.nonce
}

/** All living sessions, the oldest first. */
export function listSessions(state: MachineState): SessionView[] {
  return [...state.sessions.values()].map((session) => view(state, session))
}

/**
 * How long the session outlives a silent page, ms: the room's lease, or the longest lease that the
 * session holds (S3).
 */
export function longestLease(state: MachineState, session: SessionId): number {
  return leasesOf(state, session).reduce((a, b) => Math.max(a, b), settingsOf(state).timing.lease)
}

/**
 * After this much silence, in ms, an `expire` ends something: the shortest lease that is held, or
 * the session.
 */
export function nextLease(state: MachineState, session: SessionId): number {
  return leasesOf(state, session).reduce((a, b) => Math.min(a, b), longestLease(state, session))
}

/**
 * The shortest lease of all that sessions hold or wait for, ms; `Infinity` if there is nothing. A
 * single wait at a barrier has a lease of 0, which means none.
 */
export function shortestClaimedLease(state: MachineState): number {
  const claims = [...state.sessions.keys()].flatMap((session) => claimsOf(state, session))
  return claims.reduce(
    (shortest, { lease }) => (lease > 0 ? Math.min(shortest, lease) : shortest),
    Number.POSITIVE_INFINITY,
  )
}

/** Whether the session holds something under a lease. */
export function isHolding(state: MachineState, session: SessionId): boolean {
  return leasesOf(state, session).length > 0
}

/**
 * Whether an `expire` with this silence, in ms, would change anything. False for a session that has
 * ended.
 */
export function pendingExpiry(state: MachineState, session: SessionId, silence: number): boolean {
  return state.sessions.has(session) && silence >= nextLease(state, session)
}

/**
 * The answer to a command, if the client has not confirmed it yet (S2). A host that reconciles
 * after a snapshot reads it (S10).
 */
export function storedAnswer(state: MachineState, session: SessionId, number: number): Outcome | null {
  return state.sessions.get(session)?.answers.get(number) ?? null
}

function view(state: MachineState, session: Session): SessionView {
  const { id, peerId, incarnation, attempt, browserId, lastNumber } = session
  const lease = longestLease(state, id)
  return {
    session: id,
    peerId,
    incarnation,
    attempt,
    browserId,
    user: userOf(state, id),
    state: session.state,
    lease,
    lastNumber,
  }
}

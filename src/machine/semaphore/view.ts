import { compareStrings } from '../../shared/codec.js'
import type { SessionId } from '../command.js'
import type { SessionClaim } from '../define.js'
import type { MachineState } from '../state.js'
import { freeOf, grantOf, heldBy, waitingOf } from './queue.js'
import type { HeldPermits, WaitingPermits } from './state.js'

/** What a page reads. With the requests, it can leave out a grant that its mailbox lacks (X13). */
export interface SemaphoreRecord {
  readonly size: number
  readonly free: number
  /** In the order of the grants. */
  readonly held: readonly { readonly peerId: string; readonly count: number }[]
  /** The peer of each request that waits. */
  readonly waiting: readonly string[]
}

/** Null if the semaphore does not exist. */
export function readSemaphore({ semaphores, sessions }: MachineState, name: string): SemaphoreRecord | null {
  const semaphore = semaphores.byName.get(name)
  if (!semaphore) return null
  const peerOf = ({ session }: WaitingPermits): string => sessions.get(session)?.peerId ?? ''
  const held = semaphore.held.map((one) => ({ peerId: peerOf(one), count: one.count }))
  return { size: semaphore.size, free: freeOf(semaphore), held, waiting: semaphore.queue.map(peerOf) }
}

/** The permits that the session holds or waits for. */
export function permitClaims({ semaphores }: MachineState, session: SessionId): SessionClaim[] {
  return [
    ...heldBy(semaphores, session).map(({ held }) => ({ ...claimOf(held), answer: grantOf(held) })),
    ...waitingOf(semaphores, session).map(({ waiting }) => claimOf(waiting)),
  ]
}

function claimOf({ session, request, lease }: WaitingPermits): SessionClaim {
  return { session, request, lease, answer: null }
}

/** One semaphore as the search for deadlocks needs it. Do not write to it. */
export interface SemaphoreUse {
  readonly name: string
  readonly size: number
  /** In the order of the grants. */
  readonly holders: readonly HeldPermits[]
  /** In the order in which they will be granted: no request passes another. */
  readonly waiters: readonly WaitingPermits[]
}

/** Every semaphore with a holder or a waiter, sorted by name. */
export function semaphoresInUse({ semaphores }: MachineState): SemaphoreUse[] {
  return [...semaphores.byName.values()]
    .filter(({ held, queue }) => held.length + queue.length > 0)
    .sort((a, b) => compareStrings(a.name, b.name))
    .map(({ name, size, held, queue }) => ({ name, size, holders: held, waiters: queue }))
}

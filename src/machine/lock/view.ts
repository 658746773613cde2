import { compareStrings } from '../../shared/codec.js'
import type { SessionId } from '../command.js'
import type { SessionClaim } from '../define.js'
import type { LockView } from '../outcome.js'
import { type MachineState, userOf } from '../state.js'
import { claimsOf, endOf, recallOf } from './bookkeeping.js'
import { grantOf } from './grant.js'
import { compareGrants } from './order.js'
import { type Held, type LockClaim, ownerOf, type Resource, scopeOf, type Waiting } from './state.js'

/** All locks: `held` in the order of the grants, `pending` in the order of the requests. */
export function queryLocks(state: MachineState): { held: LockView[]; pending: LockView[] } {
  const resources = [...state.locks.resources.values()]
  const pending = resources.flatMap((resource) => resource.queue.map((waiting, i) => ({ resource, waiting, i })))
  return {
    held: allHeld(state).map(({ resource, held }) => viewHeld(state, resource, held)),
    pending: pending
      .sort((a, b) => a.waiting.requested - b.waiting.requested || compareStrings(a.resource.name, b.resource.name))
      .map(({ resource, waiting, i }) => viewWaiting(state, resource, waiting, i + 1)),
  }
}

/** The locks whose names have this prefix, in the order of the grants. */
export function heldUnder(state: MachineState, prefix: string): LockView[] {
  return allHeld(state).flatMap(({ resource, held }) =>
    resource.name.startsWith(prefix) ? [viewHeld(state, resource, held)] : [],
  )
}

function allHeld({ locks }: MachineState): { resource: Resource; held: Held }[] {
  return [...locks.resources.values()]
    .flatMap((resource) => resource.held.map((held) => ({ resource, held })))
    .sort((a, b) => compareGrants(a.held, b.held))
}

/** One lock: its holders in the order of the grants, its waiters in the order of the queue. */
export function observeLock(state: MachineState, name: string): { holders: LockView[]; waiters: LockView[] } {
  const resource = state.locks.resources.get(name)
  if (!resource) return { holders: [], waiters: [] }
  return {
    holders: resource.held.map((held) => viewHeld(state, resource, held)),
    waiters: resource.queue.map((waiting, i) => viewWaiting(state, resource, waiting, i + 1)),
  }
}

/** The locks that a session holds or waits for: one claim for each request, whatever its names. */
export function lockClaims({ locks, clusterTime }: MachineState, session: SessionId): SessionClaim[] {
  const requests = [...(locks.bySession.get(session)?.keys() ?? [])]
  return requests.flatMap((request): SessionClaim[] => {
    const { held, waiting } = claimsOf(locks, session, request)
    const [first] = held
    if (!first) return waiting ? [{ session, request, lease: waiting.waiting.lease, answer: null }] : []
    const { lease, since, expiresAt } = first.held
    const tokens = held.map(({ resource: { name }, held: { token } }) => ({ name, token }))
    return [
      {
        ...{ session, request, lease, names: tokens.map(({ name }) => name) },
        answer: { type: 'lock.granted', ...grantOf(tokens, since, expiresAt) },
        recalls: held.flatMap(({ resource, held }) => recallOf(resource.name, held, clusterTime) ?? []),
      },
    ]
  })
}

function viewHeld(state: MachineState, resource: Resource, held: Held): LockView {
  const { token, revoke, upgrade } = held
  const [revoked, upgrading] = [revoke !== undefined, upgrade !== undefined]
  return view(state, resource, held, { token, position: 0, endsAt: endOf(held), revoked, upgrading })
}

function viewWaiting(state: MachineState, resource: Resource, waiting: Waiting, position: number): LockView {
  return view(state, resource, waiting, { token: 0, position, endsAt: null, revoked: false, upgrading: false })
}

type Place = Pick<LockView, 'token' | 'position' | 'endsAt' | 'revoked' | 'upgrading'>

function view(state: MachineState, { name }: Resource, claim: LockClaim, place: Place): LockView {
  const { mode, session, request, since, attributes, extensions } = claim
  const peerId = state.sessions.get(session)?.peerId ?? ''
  const asked = { owner: ownerOf(claim), scope: scopeOf(claim), priority: extensions?.priority ?? 0 }
  return { name, mode, session, peerId, user: userOf(state, session), request, since, attributes, ...asked, ...place }
}

import { compareStrings } from '../../shared/codec.js'
import type { Grant } from '../outcome.js'
import type { Context } from '../state.js'
import {
  addHeld,
  changed,
  dropUnused,
  endOf,
  eventFields,
  replaceHeld,
  resourceOf,
  takeWaiting,
  tellRecall,
  touch,
} from './bookkeeping.js'
import { lockHoldersMax } from './limits.js'
import { coverOf, isGrantable, wants, wantsUpgrade } from './obstacles.js'
import { type Held, type LocksState, namesOf, ownerOf, type Resource, type Waiting } from './state.js'
import { tokenOf } from './token.js'

/**
 * Grants all names of a request, under a token of this entry (T1). A name that its owner holds
 * already is re-entered, and keeps the token of that hold. Re-entering a lock does not extend it:
 * the new hold ends no later than the one through which the request came in, and if that one was
 * asked back, the new one is too.
 */
export function grant(context: Context, names: readonly string[], waiting: Waiting, reenters: boolean): Grant {
  const { state, index } = context
  const since = state.clusterTime
  const { names: _, ...claim } = waiting
  const covers = names.map((name) => (reenters ? coverOf(state.locks, waiting, name) : null))
  const endsAt = endOfGrant(context, waiting, covers)
  const tokens = names.map((name, i) => {
    const cover = covers[i]
    const token = cover?.resource.name === name ? cover.held.token : tokenOf(context)
    const held: Held = {
      ...{ ...claim, since, token, granted: index, place: context.grants },
      ...(endsAt !== null && { expiresAt: endsAt }),
      ...(cover?.held.revoke && { revoke: cover.held.revoke }),
    }
    context.grants += 1
    const resource = resourceOf(state.locks, name)
    addHeld(state.locks, resource, held)
    tellRecall(context, name, held)
    context.lockEvents.push({
      type: 'lock.taken',
      ...eventFields(context, resource, held),
      how: cover ? 'reentered' : 'granted',
    })
    changed(context, name)
    return { name, token }
  })
  return grantOf(tokens, since, endsAt ?? undefined)
}

/** The grant as the page is told of it. */
export function grantOf(tokens: Grant['tokens'] = [], since: number, endsAt: number | undefined): Grant {
  const token = tokens[0]?.token ?? 0
  return {
    token,
    since,
    ...(endsAt !== undefined && { endsAt }),
    ...(tokens.some((one) => one.token !== token) && { tokens }),
  }
}

/**
 * All names of a request end at the same time, which its page learns with the grant (S7). Holds
 * that this entry has granted do not limit each other.
 */
function endOfGrant({ state, index }: Context, { extensions }: Waiting, covers: readonly Cover[]): number | null {
  const maxHold = extensions?.maxHold ?? null
  const own = maxHold === null ? Number.POSITIVE_INFINITY : state.clusterTime + maxHold
  const ends = covers.map((cover) => (cover && cover.held.granted < index ? endOf(cover.held) : null))
  const end = Math.min(own, ...ends.map((one) => one ?? Number.POSITIVE_INFINITY))
  return end === Number.POSITIVE_INFINITY ? null : end
}

type Cover = ReturnType<typeof coverOf>

/** Makes a shared hold exclusive, under a new token (T1). */
export function upgraded(context: Context, resource: Resource, held: Held): { token: number; since: number } {
  const { state } = context
  const { upgrade: _, ...rest } = held
  const token = tokenOf(context)
  const next: Held = { ...rest, mode: 'exclusive', token, since: state.clusterTime }
  replaceHeld(context, resource, held, next)
  context.lockEvents.push({ type: 'lock.taken', ...eventFields(context, resource, next), how: 'upgraded' })
  return { token, since: next.since }
}

/**
 * Grants every request that can be granted now at or around these names, and deletes names that are
 * not used any more. The order of waiting requests is fixed, so the order of the names decides only
 * the order of the grants. Repeats until nothing is granted, since a grant can make others
 * possible: at a name that was checked before, or for other requests of its owner.
 */
export function settle(context: Context, touched: Iterable<string>): void {
  const { locks } = context.state
  const around = new Set(touched)
  const names = () => [...around].sort(compareStrings)
  for (let again = true; again;) {
    again = false
    for (const name of names()) {
      const resource = locks.resources.get(name)
      if (resource && settleOne(context, resource, around)) again = locks.uses.extensions > 0
    }
  }
  for (const name of names()) {
    const resource = locks.resources.get(name)
    if (resource) dropUnused(locks, resource)
  }
}

function settleOne(context: Context, resource: Resource, around: Set<string>): boolean {
  const { locks } = context.state
  let granted = false
  for (const held of resource.held.filter(({ upgrade }) => upgrade !== undefined)) {
    if (!isGrantable(locks, wantsUpgrade(resource.name, held, held.upgrade?.requested ?? 0))) continue
    const { session, request } = held
    const outcome = { type: 'lock.upgraded', ...upgraded(context, resource, held) } as const
    context.events.push({ type: 'answered', session, request, upgrade: resource.name, outcome })
    if (ownerOf(held) !== null) touch(locks, around, resource.name, held)
    granted = true
  }
  for (const waiting of [...resource.queue]) {
    const wanted = wants(resource.name, waiting)
    if (isGrantable(locks, wanted) && !isCrowded(locks, wanted.names)) {
      grantWaiting(context, resource.name, waiting)
      if (ownerOf(waiting) !== null) for (const name of wanted.names) touch(locks, around, name, waiting)
      granted = true
    } else if (locks.uses.extensions === 0) break
  }
  return granted
}

/** The lock has as many holders as it may have. More are let in only after some have left. */
export function isCrowded(locks: LocksState, names: readonly string[]): boolean {
  return names.some((name) => (locks.resources.get(name)?.held.length ?? 0) >= lockHoldersMax)
}

function grantWaiting(context: Context, name: string, waiting: Waiting): void {
  const { session, request } = waiting
  const names = namesOf(name, waiting)
  takeWaiting(context, name, waiting)
  const outcome = { type: 'lock.granted', ...grant(context, names, waiting, true) } as const
  context.events.push({ type: 'answered', session, request, outcome })
}

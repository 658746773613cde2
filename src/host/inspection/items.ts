/** Lists what peers hold and wait for, in one shape for all primitives. */

import type { Claim, Item, OwnWait } from '../../contract/inspection.js'
import { ballot } from '../../machine/ballot/ballot.js'
import { barrier } from '../../machine/barrier/barrier.js'
import { awaited, distinct } from '../../machine/barrier/seats.js'
import type { SessionId } from '../../machine/command.js'
import { election } from '../../machine/election/election.js'
import { inRank } from '../../machine/election/view.js'
import { type LockClaim, scopeOf } from '../../machine/lock/state.js'
import type { MachineState } from '../../machine/machine.js'
import { queue } from '../../machine/queue/queue.js'
import { isResting } from '../../machine/queue/retries.js'
import { viewQueue } from '../../machine/queue/view.js'
import { waitsOutside } from '../../machine/registry.js'
import { freeOf } from '../../machine/semaphore/queue.js'
import type { WaitingPermits } from '../../machine/semaphore/state.js'
import { queueOf } from '../../shared/task-keys.js'

/** An item with all its claims. */
export interface WholeItem extends Omit<Item, 'holders' | 'waiters'> {
  readonly holders: readonly Claim[]
  readonly waiters: readonly Claim[]
}

/** `since` is cluster time, ms. */
type ClaimOf = (session: SessionId, note?: string, since?: number) => Claim

/** All items in use. `now` is cluster time, ms. */
export function listItems(machine: MachineState, now: number): WholeItem[] {
  const claim: ClaimOf = (session, note = '', since) => ({
    peerId: peerOf(machine, session),
    note,
    age: since === undefined ? null : Math.max(0, now - since),
  })
  return [locks, semaphores, barriers, elections, queues, tasks, ballots].flatMap((list) => list(machine, claim))
}

/** What the session waits for. A lock may wait behind one of another name, so the wait graph decides. */
export function listWaits(machine: MachineState, items: readonly WholeItem[], session: SessionId): OwnWait[] {
  const self = peerOf(machine, session)
  const inGraph = waitsOutside(machine, '')
    .filter((wait) => wait.session === session)
    .map(({ kind, names, behind }): OwnWait => {
      const blockers = behind({ isGone: () => false, isGranted: () => false })
      const holders = blockers.filter(({ state }) => state === 'held')
      const first = holders.length > 0 ? holders : blockers
      return {
        kind: kind === 'upgrade' ? 'lock' : kind,
        name: first[0]?.name ?? names[0] ?? '',
        behind: [...new Set(first.map((blocker) => peerOf(machine, blocker.session)))],
      }
    })
  const others = items
    .filter(
      ({ kind, waiters }) => kind !== 'lock' && kind !== 'semaphore' && waiters.some((one) => one.peerId === self),
    )
    .map(({ kind, name, holders }) => ({ kind, name, behind: holders.map(({ peerId }) => peerId) }))
  return [...inGraph, ...others]
}

function peerOf({ sessions }: MachineState, session: SessionId): string {
  return sessions.get(session)?.peerId ?? ''
}

function notes(...parts: readonly (string | false | undefined)[]): string {
  return parts.filter(Boolean).join(', ')
}

function locks(machine: MachineState, claim: ClaimOf): WholeItem[] {
  const of = (one: LockClaim, ...more: (string | undefined)[]): Claim =>
    claim(one.session, notes(one.mode === 'shared' && 'shared', scopeOf(one) === 'tree' && 'tree', ...more), one.since)
  return [...machine.locks.resources.values()].map(({ name, held, queue, delays }) => ({
    kind: 'lock',
    name,
    note: delays?.length ? 'in its lock-delay' : '',
    holders: held.map((one) => of(one, one.revoke && 'asked back', one.upgrade && 'upgrading')),
    waiters: queue.map((one) => of(one)),
  }))
}

function semaphores(machine: MachineState, claim: ClaimOf): WholeItem[] {
  const of = ({ session, count, since }: WaitingPermits): Claim =>
    claim(session, count === 1 ? '' : `${count} permits`, since)
  return [...machine.semaphores.byName.values()].map((one) => ({
    kind: 'semaphore',
    name: one.name,
    note: `${freeOf(one)} of ${one.size} free`,
    holders: one.held.map(of),
    waiters: one.queue.map(of),
  }))
}

function barriers(machine: MachineState, claim: ClaimOf): WholeItem[] {
  const inUse = [...barrier.in(machine).values()].filter(({ seats }) => seats.length > 0)
  return inUse.map((one) => {
    const { name, phase, parties, seats } = one
    const present = distinct(seats).length
    const absent = seats.filter(({ at }) => at === 'absent').length
    const size = present < parties && `${present} of ${parties} parties`
    return {
      kind: 'barrier',
      name,
      note: notes(`phase ${phase}`, size, absent > 0 && `${absent} absent`),
      holders: awaited(one).map(({ session, kept }) => ({
        ...claim(session, 'not arrived'),
        ...(kept && { peerId: kept.peerId }),
      })),
      waiters: seats.flatMap(({ session, at, arrival, kept }) => {
        if (at === 'next') return [claim(session, 'next phase')]
        return arrival ? [{ ...claim(session, 'arrived', arrival.since), ...(kept && { peerId: kept.peerId }) }] : []
      }),
    }
  })
}

function elections(machine: MachineState, claim: ClaimOf): WholeItem[] {
  return [...election.in(machine).values()].map(({ name, leader, candidates }) => ({
    kind: 'election',
    name,
    note: '',
    holders: [claim(leader.session, notes('leads', leader.isAskedBack && 'asked back'))],
    waiters: inRank(candidates).map(({ session }) => claim(session)),
  }))
}

/** The room knows a queue only by the pages that take from it. */
function queues(machine: MachineState, claim: ClaimOf): WholeItem[] {
  const state = queue.in(machine)
  const prefixes = new Set(state.waits.map(({ prefix }) => queueOf(prefix)))
  for (const { terms } of state.tasks.values()) if (terms) prefixes.add(queueOf(terms.prefix))
  return [...prefixes].map((name) => {
    const { waiting, taken, resting } = viewQueue(state, name, machine)
    return {
      kind: 'queue',
      name,
      note: notes(
        `${waiting} queued`,
        `${taken.length} taken`,
        resting.length > 0 && `${resting.length} dead-lettered`,
      ),
      holders: [],
      waiters: state.waits.filter(({ prefix }) => queueOf(prefix) === name).map(({ session }) => claim(session)),
    }
  })
}

function tasks(machine: MachineState, claim: ClaimOf): WholeItem[] {
  return [...queue.in(machine).tasks.values()].map((task) => ({
    kind: 'task',
    name: task.key,
    note: notes(`tries: ${task.tries}`, isResting(task) && 'dead-lettered', task.pause && 'delayed'),
    holders: task.holder ? [claim(task.holder.session)] : [],
    waiters: [],
  }))
}

function ballots(machine: MachineState, claim: ClaimOf): WholeItem[] {
  return [...ballot.in(machine).open.values()].map(({ key, session, voters, proposer }) => {
    const silent = voters.filter(({ vote }) => vote === null)
    return {
      kind: 'ballot',
      name: key,
      note: `${voters.length - silent.length} of ${voters.length} votes`,
      holders: silent.map(({ peerId }) => ({ peerId, note: 'has not voted', age: null })),
      waiters: [{ ...claim(session, 'proposer'), ...(proposer && { peerId: proposer.peerId }) }],
    }
  })
}

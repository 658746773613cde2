/**
 * Bugs that the checkers have to find. Each is a wrapper around a disk, a clock, a link, a lock
 * service or the port between page and worker, so no file of the product changes.
 */

import type { Surgery } from '../../src/simulation/simulation.js'
import type { FaultWeights } from './faults/faults.js'
import {
  alwaysAccepting,
  bookUnguarded,
  comparing,
  deleteUnfenced,
  delivering,
  hidingLossOf,
  hidingLostWrites,
  hidingMaxHold,
  hidingRevokes,
  hidingVoid,
  keepingToken,
  neverTaking,
  ownerless,
  readThenAdd,
  readThenWrite,
  resigningSilently,
  resuming,
  sayYes,
  unfenced,
  withoutExpiry,
  writeAnyway,
  writing,
} from './planted-in-page.js'
import {
  acceptingOldLives,
  durableAtOnce,
  grantingHeldLocks,
  halfSpeed,
  selfConfirming,
  sendingWritesTwice,
  swappingCommands,
  wallClockOnly,
} from './planted-in-platform.js'
import type { WorkloadOptions } from './users/workload.js'

export interface PlantedBug {
  readonly name: string
  /** The rule that forbids it. */
  readonly rule: string
  readonly surgery: Surgery
  /** Weights of the faults that make the bug show. The other weights stay. */
  readonly faults?: Partial<FaultWeights>
  /** The users that every seed gets, so that few seeds are needed. */
  readonly users?: Partial<WorkloadOptions>
  /** One of the seeds from 1 to this has to show it: about three times as many as it first took. */
  readonly within: number
  /** The checks that may report it. */
  readonly shows: readonly string[]
  /** Checks that report a lesser effect of the bug. The search goes on past their seeds. */
  readonly besides?: readonly string[]
}

export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'an acknowledgement leaves before the disk has written',
    rule: 'B5',
    surgery: { storage: durableAtOnce },
    within: 3,
    shows: ['durability'],
  },
  {
    name: 'death is proven by locks that are still held',
    rule: 'L2',
    surgery: { locks: grantingHeldLocks },
    within: 15,
    shows: ['belief', 'fence', 'liveness', 'leftovers'],
  },
  {
    name: 'leases and cluster time follow the wall clock',
    rule: 'C1 C2',
    surgery: { hostClock: wallClockOnly },
    faults: { wallClock: 20 },
    within: 3,
    shows: ['cluster-time'],
  },
  {
    name: 'a page counts its lease by half of the time',
    rule: 'S4',
    surgery: { pageClock: halfSpeed },
    faults: { block: 30, isolate: 30 },
    within: 20,
    shows: ['belief', 'fence'],
  },
  {
    name: 'a page is not told of what it lost',
    rule: 'S10',
    surgery: { port: hidingLossOf('lock') },
    faults: { isolate: 30, freeze: 30 },
    within: 12,
    // The upgrade of a lock that is lost unnoticed waits for ever.
    shows: ['belief', 'fence', 'leftovers'],
  },
  {
    name: 'a page is not told what is lost with its history',
    rule: 'N2 N3',
    surgery: { port: hidingLostWrites },
    within: 30,
    shows: ['lost-write'],
  },
  {
    name: 'a leader counts unanswered heartbeats as answered',
    rule: 'S5 R1',
    surgery: { network: selfConfirming },
    faults: { isolate: 60 },
    within: 180,
    // A watch begins with a read, which the deposed leader answers from its old state.
    shows: ['belief', 'fence', 'linearizability', 'watch'],
    // A leader that hears nothing does not step down.
    besides: ['progress'],
  },
  {
    name: 'frames of earlier lives are believed',
    rule: 'F1',
    surgery: { network: acceptingOldLives },
    faults: { mischief: 60, leave: 30 },
    within: 250,
    shows: [
      'belief',
      'fence',
      'election-safety',
      'leader-completeness',
      'state-machine-safety',
      'liveness',
      'leftovers',
    ],
  },
  {
    name: 'the commands of one append change places',
    rule: '5.3',
    surgery: { network: swappingCommands },
    within: 3,
    shows: ['log-matching', 'state-machine-safety'],
  },
  {
    name: 'a write is sent under two numbers',
    rule: 'S2',
    surgery: { network: sendingWritesTwice },
    within: 3,
    shows: ['at-most-once'],
  },
  {
    name: 'compareAndSet does not compare',
    rule: 'API',
    surgery: { port: comparing(writeAnyway) },
    within: 12,
    shows: ['linearizability'],
  },
  {
    name: 'compareAndSet reads, and then writes',
    rule: 'API',
    surgery: { port: comparing(readThenWrite) },
    within: 75,
    shows: ['linearizability'],
  },
  {
    name: 'compareAndSet says yes though it was not as expected',
    rule: 'API',
    surgery: { port: comparing(sayYes) },
    within: 12,
    shows: ['linearizability'],
  },
  {
    name: 'a page is not told of the permits that it lost',
    rule: 'S10',
    surgery: { port: hidingLossOf('semaphore') },
    faults: { block: 100 },
    users: { usesSemaphore: true, usesLocks: true },
    within: 12,
    shows: ['belief'],
  },
  {
    name: 'a counter is read, and then set',
    rule: 'API',
    surgery: { port: writing('counter.add', readThenAdd) },
    users: { usesSemaphore: true },
    within: 90,
    shows: ['linearizability'],
  },
  {
    name: 'a page counts on its lease when a maxHold is over',
    rule: 'S7',
    surgery: { port: hidingMaxHold },
    within: 30,
    shows: ['belief', 'fence'],
  },
  {
    name: 'the grace of a revoke begins before the page knows',
    rule: 'S7',
    surgery: { port: hidingRevokes },
    within: 30,
    shows: ['belief', 'fence'],
  },
  {
    name: 'an upgrade keeps the token of the share',
    rule: 'T1 T2',
    surgery: { port: keepingToken },
    within: 20,
    shows: ['fence'],
  },
  {
    name: 'an owner that re-enters waits for itself',
    rule: 'API',
    surgery: { port: ownerless },
    users: { usesLocks: true },
    within: 20,
    shows: ['liveness', 'leftovers'],
  },
  {
    name: 'a watch resumes one entry too late',
    rule: 'S10',
    surgery: { port: resuming(({ revision }) => ({ revision: revision + 1, place: 0 })) },
    within: 20,
    shows: ['watch', 'liveness'],
  },
  {
    name: 'a watch repeats the last entry when it resumes',
    rule: 'S10',
    surgery: { port: resuming(({ revision }) => ({ revision: revision - 1, place: 0 })) },
    within: 20,
    shows: ['watch'],
  },
  {
    name: 'a watch skips the rest of a transaction when it resumes',
    rule: 'S10',
    surgery: { port: resuming(({ revision, place }) => ({ revision: place > 0 ? revision + 1 : revision, place: 0 })) },
    within: 25,
    shows: ['watch', 'liveness'],
  },
  {
    name: 'a watch omits deletions',
    rule: 'API',
    surgery: {
      port: delivering(() => (told) => ({ ...told, changes: told.changes.filter(({ now }) => now !== null) })),
    },
    within: 20,
    shows: ['watch', 'liveness'],
  },
  {
    name: 'a watch omits the end of ephemeral keys',
    rule: 'API',
    surgery: { port: delivering(withoutExpiry) },
    within: 45,
    shows: ['watch', 'liveness'],
  },
  {
    name: 'a watch does not say that there was a gap',
    rule: 'S10',
    surgery: { port: delivering(() => (told) => ({ ...told, resync: false })) },
    within: 20,
    shows: ['watch'],
  },
  {
    name: 'a watch starts from the beginning whenever it resumes',
    rule: 'S10',
    surgery: { port: resuming(() => ({ revision: 0, place: 0 })) },
    within: 20,
    shows: ['watch'],
  },
  {
    name: 'a watch stops after its first message',
    rule: 'API',
    surgery: { port: neverTaking },
    within: 20,
    shows: ['liveness'],
  },
  {
    name: 'fences within a transaction are not compared',
    rule: 'T1 T2',
    surgery: { port: writing('store.transact', unfenced) },
    within: 15,
    shows: ['fence'],
  },
  {
    name: 'the next leader of an election begins before the old one has stopped',
    rule: 'API',
    surgery: { port: resigningSilently },
    users: { usesElection: true },
    within: 10,
    shows: ['belief'],
  },
  {
    name: 'a void ballot is reported as accepted',
    rule: 'API',
    surgery: { port: hidingVoid },
    users: { usesBallots: true },
    within: 30,
    shows: ['ballot'],
  },
  {
    name: 'a page accepts what its evaluator has rejected',
    rule: 'API',
    surgery: { port: alwaysAccepting },
    users: { usesBallots: true },
    within: 10,
    shows: ['ballot'],
  },
  {
    name: 'a page deletes a task that it has lost',
    rule: 'T2',
    surgery: { port: writing('store.delete', deleteUnfenced) },
    users: { usesQueue: true },
    within: 10,
    shows: ['queue'],
  },
  {
    name: 'a slot is booked beyond its capacity',
    rule: 'API',
    surgery: { port: writing('calendar.put', bookUnguarded) },
    users: { usesCalendar: true },
    within: 10,
    shows: ['calendar'],
  },
]

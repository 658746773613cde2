/** Stops a peer whose history has ended, and gives its page what the merge needs (N2, N3, N10). */
import type { EndedStore } from '../../contract/merges.js'
import type { Losses, Shared } from '../../contract/messages.js'
import { barrier } from '../../machine/barrier/barrier.js'
import { existing } from '../../machine/barrier/deleted.js'
import { encodeMachine, type MachineState } from '../../machine/machine.js'
import { queue } from '../../machine/queue/queue.js'
import type { Lineage } from '../../storage/storage.js'
import { aloneFrom, asFork } from '../carry/copied-store.js'
import { fitted } from '../carry/edit-bases.js'
import { numbersIn } from '../carry/repeats.js'
import { endedStoreOf, withRounds } from '../carry/taken-along.js'
import type { HistoryActionsParts } from '../history-actions.js'
import type { StateMachine } from '../log/state-machine.js'
import { sameLineage } from '../wire/frame.js'
import { callsIn, countersSince } from './counter-losses.js'
import type { Ending } from './history.js'

/** `HistoryActions` describes the two further members. */
export interface EndingParts extends HistoryActionsParts {
  readonly unappliedFrom: ReadonlyMap<number | undefined, number>
  afterLog(): ReturnType<StateMachine['ahead']>
}

/** N10: stops a peer that runs on a copied disk. What its browser has written alone ends like a fork. */
export function leaveCopy(parts: EndingParts): void {
  const { raft, options } = parts
  const { ties = [], copies = [], copyId = '' } = options.merges?.current ?? {}
  const { firstIndex, configuration } = raft.status()
  const machine = parts.afterLog().machine
  const partsAt = aloneFrom(machine, configuration, raft.entriesAfter(firstIndex - 1), copies)
  const successor = parts.history().lineage ?? { roomId: options.expectedRoomId ?? '', epoch: 0, forkId: '' }
  leaveHistory(parts, { successor, partsAt }, (ended) =>
    asFork({ ...ended, ties: ties.concat(ended.ties ?? []) }, machine, partsAt, copyId),
  )
}

/**
 * Stops this peer because its history has ended, and tells the page what is lost. The page comes
 * back as a new peer, which has promised nothing to anyone.
 */
export function leaveHistory(
  parts: EndingParts,
  { successor, partsAt }: Ending,
  prepare = (ended: EndedStore): EndedStore => ended,
): void {
  const { options, raft, inherited, stateMachine, peers, shutdown } = parts
  const history = parts.history()
  const { machine: logged, deletions, ties, edits } = parts.afterLog()
  const { tokenBase, appliedIndex } = logged
  const tokenFloor = Math.max(options.tokenFloor, tokenBase + appliedIndex)
  const { roomId } = successor
  const { firstIndex } = raft.status()
  const log = raft.entriesAfter(firstIndex - 1)
  const lostSince = (index: number): Losses => {
    const counters = countersSince(index, logged, log, firstIndex)
    // The other history may have those writes too. A counter that a program adds back would then count twice.
    const from = parts.unappliedFrom.get(index) ?? index
    const own = { store: storedSince(logged, from), counters, ...deletions.since(from, logged) }
    return inherited.with(own, index)
  }
  const lost = lostSince(partsAt)
  // A browser with tabs in both histories will show nothing about the successor.
  const browsers = peers
    .strangers()
    .filter(({ lineage }) => sameLineage(lineage, successor))
    .map(({ browserId }) => browserId)
    .filter((id) => !peers.all().some(({ browserId }) => browserId === id))
  const shared = { ...sharedWith(successor, history.left, partsAt, lostSince(1)), browsers }
  const tasks = [...queue.in(logged).tasks.keys()]
  const calls = {
    logged: callsIn(log).filter(({ command: { type } }) => type === 'semaphore.resize' || type === 'queue.retry'),
    firstIndex,
    partsAt,
    semaphores: [...logged.semaphores.byName.values()],
    tasks,
  }
  const dropped = {
    barriers: existing(barrier.in(logged)).map(({ name }) => name),
    tasks,
    lockDelays: [...logged.locks.resources.values()].flatMap(({ name, delays }) => (delays ? name : [])),
  }
  // If the log does not contain the end of the history, other peers may go on in it. A goodbye
  // would free this page's locks there before the page knows that they are lost.
  if (stateMachine.machine.successor) shutdown.sayGoodbye()
  peers.flush()
  parts.log.history('this history ends, and merges into', successor)
  // N3: a page that must not found the room can go on only from a saved state.
  const isNeeded = options.partition && (options.partition === 'reopen' || !options.create) && logged.roomId !== null
  const { lineage } = history
  const ended = lineage && withRounds(endedStoreOf(logged, lineage, ties, calls, isNeeded), logged, lineage)
  const state = ended &&
    !options.self.resident && { state: { index: appliedIndex, data: encodeMachine({ ...logged, successor: null }) } }
  const notes = fitted(options.merges?.current.edits ?? [], edits)
  const noted = notes.length > 0 && { edits: notes }
  options.emit({
    type: 'reset',
    reset: { cause: 'merged', ...lost, dropped },
    successor: {
      roomId,
      tokenFloor,
      shared,
      ended: ended && prepare({ ...ended, ...state, ...noted, numbers: numbersIn(log, logged, partsAt) }),
    },
  })
  // The page repeats what it can, and reports the outcome of other commands as unknown.
  shutdown.end(null)
}

/** The part of `losses` that is older than the index at which the two histories part. */
export function sharedWith(lineage: Lineage, left: readonly Lineage[], partsAt: number, losses: Losses): Shared {
  const isOlder = ({ revision }: { readonly revision: number }) => revision < partsAt
  return {
    // A page that has left a history for a fork goes back to it if the fork ends.
    ...{ lineage, left: left.filter((one) => !sameLineage(one, lineage)), upTo: partsAt - 1 },
    store: losses.store.filter(isOlder),
    deleted: losses.deleted.filter(isOlder),
    counters: losses.counters.filter(isOlder),
    complete: losses.complete,
  }
}

/** The items that were written at this index or later and still exist, the oldest first. */
function storedSince(state: MachineState, index: number): { key: string; value: Uint8Array; revision: number }[] {
  return [...state.store.items]
    .filter(([, { revision }]) => revision >= index)
    .map(([key, { value, revision }]) => ({ key, value, revision }))
    .sort((a, b) => a.revision - b.revision)
}

/**
 * What a host does when its peer enters a history of the room, moves to a fork, or learns that its
 * history has ended (N1 to N3). `history/history.ts` decides that.
 */

import type { EndedStore } from '../contract/merges.js'
import type { Losses } from '../contract/messages.js'
import { barrier } from '../machine/barrier/barrier.js'
import { encodeMachine, type MachineState } from '../machine/machine.js'
import { queue } from '../machine/queue/queue.js'
import { storedSince } from '../machine/store/view.js'
import type { PeerId } from '../raft/entry.js'
import type { Raft } from '../raft/raft.js'
import { shortId } from '../shared/log-text.js'
import type { Lineage } from '../storage/storage.js'
import { endedStoreOf } from './carry/ended-store.js'
import type { ClusterClock } from './clock.js'
import { callsIn, countersSince } from './history/counter-losses.js'
import type { Ending, OwnHistory, OwnHistoryActions } from './history/history.js'
import type { InheritedLosses } from './history/losses.js'
import { sharedWith } from './history/losses.js'
import type { EventLog } from './inspection/event-log.js'
import type { LateCode } from './late-code.js'
import type { StateMachine } from './log/state-machine.js'
import type { WriteQueue } from './log/write-queue.js'
import type { PageConditions } from './members/page-condition.js'
import type { HostOptions } from './options.js'
import type { PageSide } from './page/calls.js'
import type { Shutdown } from './shutdown.js'
import type { Turns } from './turns.js'
import { sameLineage } from './wire/frame.js'
import type { Peers } from './wire/peers.js'

export interface HistoryActionsParts {
  readonly options: Pick<
    HostOptions,
    'continues' | 'create' | 'emit' | 'expectedRoomId' | 'listener' | 'merges' | 'self' | 'tokenFloor'
  >
  readonly log: Pick<EventLog, 'history'>
  readonly turns: Pick<Turns, 'now'>
  readonly shutdown: Pick<Shutdown, 'end' | 'sayGoodbye'>
  readonly raft: Pick<Raft, 'entriesAfter' | 'status'>
  readonly stateMachine: Pick<StateMachine, 'ahead' | 'machine'>
  readonly clusterClock: Pick<ClusterClock, 'stored'>
  readonly writeQueue: Pick<WriteQueue, 'addExtra' | 'addToNext'>
  readonly peers: Pick<Peers, 'all' | 'flush' | 'strangers'>
  readonly conditions: Pick<PageConditions, 'entered'>
  readonly inherited: Pick<InheritedLosses, 'entered' | 'with'>
  readonly page: Pick<PageSide, 'enteredNewHistory' | 'open'>
  /** A function, since the history is created with these actions. */
  history(): Pick<OwnHistory, 'left' | 'lineage'>
  /** Asks all linked peers to admit this one. */
  askToBeAdmitted(): void
}

export class HistoryActions implements OwnHistoryActions {
  readonly #parts: HistoryActionsParts
  /**
   * By the first index of each fork that this page has gone on in: the first index that was not applied then.
   * The writes between them are acknowledged only in the fork (N6).
   */
  readonly #unappliedFrom = new Map<number | undefined, number>()

  constructor(parts: HistoryActionsParts) {
    this.#parts = parts
  }

  keep(lineage: Lineage, together: boolean): void {
    const { writeQueue } = this.#parts
    if (together) writeQueue.addToNext({ lineage })
    else writeQueue.addExtra({ lineage })
  }

  logged(): MachineState {
    return this.#afterLog().machine
  }

  archived(): readonly PeerId[] {
    return this.#parts.options.merges?.current.archived ?? []
  }

  entered(lineage: Lineage): void {
    const { options, conditions, page } = this.#parts
    this.#parts.log.history(`this peer, ${shortId(options.self.peerId)}, is in the history`, lineage)
    options.listener?.joined?.(lineage)
    this.#reportInherited(lineage)
    conditions.entered()
    if (!options.self.resident) page.open()
    this.askToBeAdmitted()
  }

  turnedRound(lineage: Lineage): void {
    this.#reportInherited(lineage)
  }

  timeBegins(): void {
    this.#parts.clusterClock.stored(0, this.#parts.turns.now)
  }

  foundedAnew(lineage: Lineage): void {
    if (!lineage.foundation) this.#parts.log.history('the room is founded anew, as', lineage)
    this.#parts.options.listener?.foundedAnew?.(lineage)
  }

  wentOver(lineage: Lineage): void {
    this.#parts.log.history('the room goes on without its old quorum, as', lineage)
    const {
      options,
      stateMachine: { machine },
    } = this.#parts
    // Without a session of this life the page has sent no write, and the machine may be far behind.
    if (
      options.continues &&
      machine.peers.get(options.self.peerId)?.incarnation.nonce === options.self.incarnation.nonce
    )
      this.#unappliedFrom.set(lineage.foundation?.index, machine.appliedIndex + 1)
    this.#reportInherited(lineage)
    this.#parts.page.enteredNewHistory()
  }

  askToBeAdmitted(): void {
    this.#parts.askToBeAdmitted()
  }

  /** N10: stops a peer that runs on a copied disk. What its browser has written alone ends like a fork. */
  leaveCopy({ aloneFrom, asFork }: LateCode): void {
    const { raft, options } = this.#parts
    const { ties = [], copies = [], copyId = '' } = options.merges?.current ?? {}
    const { firstIndex, configuration } = raft.status()
    const machine = this.logged()
    const partsAt = aloneFrom(machine, configuration, raft.entriesAfter(firstIndex - 1), copies)
    const successor = this.#parts.history().lineage ?? { roomId: options.expectedRoomId ?? '', epoch: 0, forkId: '' }
    this.leave({ successor, partsAt }, (ended) =>
      asFork({ ...ended, ties: ties.concat(ended.ties ?? []) }, machine, partsAt, copyId),
    )
  }

  /**
   * Stops this peer because its history has ended, and tells the page what is lost. The page comes
   * back as a new peer, which has promised nothing to anyone.
   */
  leave({ successor, partsAt }: Ending, prepare = (ended: EndedStore): EndedStore => ended): void {
    const { options, raft, inherited, stateMachine, peers, shutdown } = this.#parts
    const history = this.#parts.history()
    const { machine: logged, deletions, ties } = this.#afterLog()
    const { tokenBase, appliedIndex } = logged
    const tokenFloor = Math.max(options.tokenFloor, tokenBase + appliedIndex)
    const { roomId } = successor
    const { firstIndex } = raft.status()
    const log = raft.entriesAfter(firstIndex - 1)
    const lostSince = (index: number): Losses => {
      const counters = countersSince(index, logged, log, firstIndex)
      // The other history may have those writes too. A counter that a program adds back would then count twice.
      const from = this.#unappliedFrom.get(index) ?? index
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
      barriers: [...barrier.in(logged).keys()],
      tasks,
      lockDelays: [...logged.locks.resources.values()].flatMap(({ name, delays }) => (delays ? name : [])),
    }
    // If the log does not contain the end of the history, other peers may go on in it. A goodbye
    // would free this page's locks there before the page knows that they are lost.
    if (stateMachine.machine.successor) shutdown.sayGoodbye()
    peers.flush()
    this.#parts.log.history('this history ends, and merges into', successor)
    // N3: a page that must not found the room can go on only from a saved state.
    const isNeeded = options.continues && !options.create && logged.roomId !== null
    const ended = history.lineage && endedStoreOf(logged, history.lineage, ties, calls, isNeeded)
    const state = ended &&
      !options.self.resident && { state: { index: appliedIndex, data: encodeMachine({ ...logged, successor: null }) } }
    options.emit({
      type: 'reset',
      reset: { cause: 'merged', ...lost, dropped },
      successor: {
        roomId,
        tokenFloor,
        shared,
        ended: ended && prepare({ ...ended, ...state }),
      },
    })
    // The page repeats what it can, and reports the outcome of other commands as unknown.
    shutdown.end(null)
  }

  /**
   * N3: reports as lost what the page's last peer knew, if this history is not the one that was to
   * contain it.
   */
  #reportInherited(lineage: Lineage): void {
    const { inherited, options } = this.#parts
    const lost = inherited.entered(lineage)
    if (lost) options.emit({ type: 'reset', reset: { cause: 'merged', ...lost }, successor: null })
  }

  /**
   * The machine after the whole log. After a restart or without a link, this peer may not know how
   * much of its log is committed, while other peers were told so.
   */
  #afterLog(): ReturnType<StateMachine['ahead']> {
    const { stateMachine, raft } = this.#parts
    return stateMachine.ahead(raft.entriesAfter(stateMachine.machine.appliedIndex))
  }
}

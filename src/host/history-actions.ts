/**
 * What a host does when its peer enters a history of the room, moves to a fork, or learns that its
 * history has ended (N1 to N3). `history/history.ts` decides that.
 */

import type { MachineState } from '../machine/machine.js'
import type { PeerId } from '../raft/entry.js'
import type { Raft } from '../raft/raft.js'
import { shortId } from '../shared/log-text.js'
import type { Lineage } from '../storage/storage.js'
import type { ClusterClock } from './clock.js'
import type { Ending, OwnHistory, OwnHistoryActions } from './history/history.js'
import type { InheritedLosses } from './history/losses.js'
import type { EventLog } from './inspection/event-log.js'
import type { LateCode } from './late-code.js'
import type { StateMachine } from './log/state-machine.js'
import type { WriteQueue } from './log/write-queue.js'
import type { PageConditions } from './members/page-condition.js'
import type { HostOptions } from './options.js'
import type { PageSide } from './page/calls.js'
import type { Shutdown } from './shutdown.js'
import type { Turns } from './turns.js'
import type { Peers } from './wire/peers.js'

export interface HistoryActionsParts {
  readonly options: Pick<
    HostOptions,
    'create' | 'emit' | 'expectedRoomId' | 'listener' | 'merges' | 'partition' | 'self' | 'tokenFloor'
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
      options.partition &&
      machine.peers.get(options.self.peerId)?.incarnation.nonce === options.self.incarnation.nonce
    )
      this.#unappliedFrom.set(lineage.foundation?.index, machine.appliedIndex + 1)
    this.#reportInherited(lineage)
    this.#parts.page.enteredNewHistory()
  }

  askToBeAdmitted(): void {
    this.#parts.askToBeAdmitted()
  }

  /** Stops this peer: because its history has ended, or with null because it runs on a copied disk. */
  leave({ leaveCopy, leaveHistory }: LateCode, ending: Ending | null): void {
    const parts = { ...this.#parts, unappliedFrom: this.#unappliedFrom, afterLog: () => this.#afterLog() }
    if (ending) leaveHistory(parts, ending)
    else leaveCopy(parts)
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

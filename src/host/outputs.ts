/**
 * Carries out what follows from a turn: sends the core's messages, writes its log, applies what is
 * committed, and lets the leader and the page act on that.
 */
import type { RoomSettings } from '../machine/command.js'
import type { MachineEvent } from '../machine/outcome.js'
import type { Lane } from '../network/link.js'
import type { Entry, PeerId } from '../raft/entry.js'
import type { Message } from '../raft/message.js'
import type { Raft } from '../raft/raft.js'
import type { Ready } from '../raft/ready.js'
import type { Late } from '../shared/late.js'
import type { ClusterClock } from './clock.js'
import { type HostContext, roomGroup } from './context.js'
import type { OwnHistory } from './history/history.js'
import type { InheritedLosses } from './history/losses.js'
import type { Leadership } from './leader/leadership.js'
import { refuseLogOfOther } from './log/room-check.js'
import type { StateMachine } from './log/state-machine.js'
import type { WriteQueue } from './log/write-queue.js'
import type { Departures } from './members/departures.js'
import type { PageConditions } from './members/page-condition.js'
import type { HostOptions } from './options.js'
import type { AbsentParties } from './page/absent-parties.js'
import type { PageSide } from './page/calls.js'
import type { HostTiming } from './timing/timing.js'
import type { Turns } from './turns.js'
import type { Peers } from './wire/peers.js'

export interface OutputsParts {
  readonly options: Pick<HostOptions, 'inMemory' | 'late' | 'listener' | 'merges' | 'storage' | 'variables'>
  readonly turns: Pick<Turns, 'now'>
  readonly raft: Pick<
    Raft,
    | 'applied'
    | 'committedInTerm'
    | 'compact'
    | 'configuration'
    | 'currentRound'
    | 'hasReady'
    | 'leader'
    | 'offerRest'
    | 'persisted'
    | 'ready'
    | 'reportUnreachable'
    | 'role'
    | 'stableIndex'
    | 'status'
    | 'tell'
    | 'term'
  >
  readonly stateMachine: Pick<
    StateMachine,
    'apply' | 'compact' | 'edits' | 'hasSeveralBrowsers' | 'install' | 'machine' | 'ties'
  >
  readonly hasMailbox: () => boolean
  readonly clusterClock: Pick<ClusterClock, 'stored'>
  readonly writeQueue: Pick<WriteQueue, 'add' | 'addExtra'>
  readonly peers: Pick<Peers, 'configured' | 'flush' | 'peer' | 'rest' | 'send' | 'setJoined' | 'setRoomVersion'>
  readonly departures: Pick<Departures, 'leaderChanged' | 'tick'>
  readonly conditions: Pick<PageConditions, 'roleKnown'>
  readonly leadership: Pick<
    Leadership,
    'answered' | 'begin' | 'end' | 'fireDue' | 'leading' | 'leases' | 'takeDecoded' | 'tick'
  >
  readonly inherited: Pick<InheritedLosses, 'applied'>
  readonly history: Pick<OwnHistory, 'merge' | 'noticeSuccessor' | 'persisted' | 'written'>
  readonly page: Pick<PageSide, 'applied' | 'confirmed' | 'leaderChanged' | 'reconcile' | 'serve' | 'settle'>
  readonly absentParties: Late<AbsentParties>
  readonly timing: Pick<HostTiming, 'idle' | 'outgoing' | 'settle'>
  readonly context: Pick<HostContext, 'lookout'>
  /** True if this peer leads and may append to its log. */
  isActingLeader(): boolean
}

export class Outputs {
  readonly #parts: OutputsParts
  #settings: RoomSettings | null = null
  /** What this host knew of the leader after the last turn. */
  #known: { readonly term: number; readonly leader: PeerId | null; readonly leading: boolean } = {
    term: 0,
    leader: null,
    leading: false,
  }
  /**
   * Leader only: it was just elected, or a change of members was just committed. So it reviews
   * members and departures in this turn. Otherwise the locks of a peer that is gone, and the vote
   * that a peer needs to go on alone (M2), would wait for the next housekeeping.
   */
  #isReviewDue = false
  /** The leader's last heartbeat round with which confirmations were sent. */
  #confirmedRound = 0

  constructor(parts: OutputsParts) {
    this.#parts = parts
  }

  /** Called at the end of each turn, until the core has nothing more to do. */
  handle(): void {
    const { raft, timing, page, history, peers, leadership } = this.#parts
    do {
      while (raft.hasReady()) {
        if (timing.idle.isOffering) raft.offerRest()
        this.#take(raft.ready())
      }
      this.#noticeLeader()
      page.serve()
      history.merge.value?.serve()
      if (this.#parts.isActingLeader()) this.#lead()
      timing.settle()
    } while (raft.hasReady())
    page.settle()
    // In an idle room only the leader hears from the other peers.
    peers.rest(timing.idle.isCalm && !leadership.leading)
    peers.flush()
  }

  /** Everything that this Ready wrote is durable. */
  durable(ready: Ready): void {
    const { raft, history } = this.#parts
    raft.persisted(ready.sequence)
    history.persisted()
    for (const message of ready.messagesAfterWrite) this.#send(message)
    this.#compact()
  }

  /** Does what the core asks of its caller, in the required order (`raft/ready.ts`). */
  #take(ready: Ready): void {
    const { raft, clusterClock, turns, stateMachine, history, page, writeQueue, peers, inherited } = this.#parts
    for (const message of ready.messages) this.#send(message)
    const installed = ready.write?.snapshot
    const last = ready.write?.entries.at(-1)
    if (last && raft.role !== 'leader') clusterClock.stored(last.time, turns.now)
    if (installed) {
      clusterClock.stored(installed.meta.time, turns.now)
      stateMachine.install(installed)
      this.#keepNotes()
      history.noticeSuccessor()
      this.#checkRoom()
      page.reconcile()
    }
    writeQueue.add(roomGroup, ready)
    for (const entry of ready.committed) this.#apply(entry)
    const lastApplied = ready.committed.at(-1)
    if (lastApplied) raft.applied(lastApplied.index)
    if (lastApplied || installed) peers.configured(raft.configuration)
    inherited.applied(stateMachine.machine.appliedIndex)
    this.#useSettings()
    page.confirmed(ready.reads)
    history.merge.value?.confirmed(ready.reads)
    if (lastApplied) this.#compact()
  }

  #apply(entry: Entry): void {
    const { stateMachine, options, history, page, leadership } = this.#parts
    const applied = stateMachine.apply(entry, leadership.takeDecoded(entry))
    this.#checkRoom()
    options.listener?.applied?.(entry, stateMachine.machine)
    history.noticeSuccessor()
    if (entry.type === 'configuration') this.#isReviewDue = true
    this.#parts.absentParties.value?.applied(entry)
    page.applied(entry, applied)
    if (leadership.leading) for (const event of applied.events) this.#tellConcerned(event)
  }

  /**
   * Lets the peer that an event concerns, such as the next holder of a lock, learn of the commit at
   * once. The other peers hear of it with a later message.
   */
  #tellConcerned(event: MachineEvent): void {
    if (!('session' in event)) return
    const { stateMachine, raft } = this.#parts
    const peerId = 'peerId' in event ? event.peerId : stateMachine.machine.sessions.get(event.session)?.peerId
    if (peerId !== undefined) raft.tell(peerId)
  }

  /** Checks that the log is that of this room, and tells the links the machine's version (F5). */
  #checkRoom(): void {
    const { stateMachine, history, peers } = this.#parts
    const { machine } = stateMachine
    refuseLogOfOther(machine.roomId, history.written)
    if (machine.roomId !== null) peers.setRoomVersion(machine.version)
  }

  #compact(): void {
    const { stateMachine, raft, writeQueue } = this.#parts
    const compacted = stateMachine.compact(raft.stableIndex)
    if (!compacted) return
    raft.compact(compacted.snapshot, Math.min(compacted.keepFrom, this.#firstNeededEntry()))
    writeQueue.addExtra({ compacted: { group: roomGroup, ...compacted } })
    this.#keepNotes()
  }

  /**
   * A snapshot replaces entries, so a restart will no longer find their ties (N4) and their edits (N13) in the log.
   * Without a mailbox, an edit counts as saved once another browser has it.
   */
  #keepNotes(): void {
    const { options, stateMachine, hasMailbox } = this.#parts
    options.late.whenHere(({ keepEdits, keepTies }) => {
      const isSaved = !hasMailbox() && stateMachine.hasSeveralBrowsers()
      keepTies(stateMachine.ties, options.merges)
      keepEdits(
        stateMachine.edits.splice(0),
        options.merges,
        isSaved ? stateMachine.machine.store.origins.clock : undefined,
      )
    })
  }

  /**
   * The first entry that follows a snapshot on its way to a member, or Infinity. The leader keeps the
   * entries from there on in memory, `logEntries` at most. Without them the member would need another
   * snapshot, and in a busy room it would never catch up.
   */
  #firstNeededEntry(): number {
    const { stateMachine, raft } = this.#parts
    const { settings, appliedIndex } = stateMachine.machine
    const oldest = appliedIndex - (settings?.limits.logEntries ?? 0)
    const sent = raft.status().progress.flatMap(({ snapshot }) => (snapshot ? [snapshot.index] : []))
    return Math.min(...sent.filter((index) => index >= oldest)) + 1
  }

  /** The room's settings are known or have changed. `timing/timing.ts` reads its part by itself. */
  #useSettings(): void {
    const { stateMachine, options, conditions } = this.#parts
    const { settings } = stateMachine.machine
    if (!settings || settings === this.#settings) return
    this.#settings = settings
    options.storage.setDurability(settings.durability)
    options.variables?.setDurability(settings.durability)
    if (options.inMemory) conditions.roleKnown()
  }

  #noticeLeader(): void {
    const { raft, leadership, peers, departures, page } = this.#parts
    const { term, leader, role } = raft
    const leading = role === 'leader'
    const before = this.#known
    if (before.term === term && before.leader === leader && before.leading === leading) return
    this.#known = { term, leader, leading }
    if (leading && !(before.leading && before.term === term)) {
      this.#isReviewDue = true
      leadership.begin()
    }
    if (!leading && before.leading) leadership.end()
    if (leader !== null) peers.setJoined()
    if (leader === null || (leader === before.leader && term === before.term)) return
    departures.leaderChanged()
    page.leaderChanged()
  }

  #lead(): void {
    const { raft, timing, leadership, departures } = this.#parts
    const { currentRound } = raft
    // M6: in an idle room confirmations are sent with a heartbeat, except those for holders.
    leadership.leases.release({ holdersOnly: timing.idle.isCalm && currentRound === this.#confirmedRound })
    this.#confirmedRound = currentRound
    leadership.answered()
    leadership.fireDue()
    if (!this.#isReviewDue || !raft.committedInTerm) return
    this.#isReviewDue = false
    departures.tick()
    leadership.tick()
  }

  #send(message: Message): void {
    if (this.#parts.context.lookout?.isLooking) return
    const { timing, peers, raft } = this.#parts
    const lane: Lane = message.type === 'snapshot' ? 'bulk' : 'control'
    const paced = timing.outgoing(message)
    // The core has to know which messages were lost.
    if (!peers.peer(message.to)) raft.reportUnreachable(message.to)
    else if (paced) peers.send(message.to, { type: 'raft', group: roomGroup, message: paced }, lane)
  }
}

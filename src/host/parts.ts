/**
 * Creates the parts of a host and connects them. A part gets the parts that are created before it.
 * What it needs of a later one, it gets as a function, which it may not call while it is created.
 */

import type { MachineState } from '../machine/machine.js'
import { defaultSettings } from '../machine/settings.js'
import type { Network } from '../network/link.js'
import { votersOf } from '../raft/configuration.js'
import { Raft } from '../raft/raft.js'
import type { Late } from '../shared/late.js'
import { shortId } from '../shared/log-text.js'
import { storageFailure } from '../shared/storage-fault.js'
import { Admission } from './admission.js'
import type { KeptUnmerged } from './carry/kept-unmerged.js'
import type { ChannelsOptions } from './channels/channels.js'
import { ClusterClock } from './clock.js'
import { type HostContext, roomGroup } from './context.js'
import { CopyWatch } from './history/copy-watch.js'
import { OwnHistory } from './history/history.js'
import { InheritedLosses } from './history/losses.js'
import { Visit } from './history/visit.js'
import { HistoryActions } from './history-actions.js'
import { Housekeeping } from './housekeeping.js'
import { Inbox } from './inbox.js'
import { EventLog } from './inspection/event-log.js'
import { LastState } from './last-state.js'
import { type ChannelsPart, lateChannels, latePresence, type PresencePart } from './late-parts.js'
import { Leadership } from './leader/leadership.js'
import { Leaving } from './leaving.js'
import { LifeProof } from './log/life-proof.js'
import { foundedRoom, refuseLogOfOther } from './log/room-check.js'
import { defaultSnapshotSizes, StateMachine } from './log/state-machine.js'
import { learnerLingers, WriteQueue } from './log/write-queue.js'
import { Departures } from './members/departures.js'
import { PageConditions } from './members/page-condition.js'
import { reachOf } from './members/reach.js'
import { Relay } from './members/relay.js'
import { readMetrics } from './metrics.js'
import type { HostOptions } from './options.js'
import { Outputs } from './outputs.js'
import { AbsentParties } from './page/absent-parties.js'
import { PageSide } from './page/calls.js'
import { Loading } from './page/loading.js'
import { linksForChannels, linksForPresence, type NeighbourParts } from './replica-neighbours.js'
import { Shutdown } from './shutdown.js'
import { HostTiming, timingOf } from './timing/timing.js'
import { Turns } from './turns.js'
import { type Abilities, productAbilities } from './wire/abilities.js'
import { type Peer, Peers, type PeersListener } from './wire/peers.js'
import { Refusals } from './wire/refusals.js'

/**
 * Members that do not wait for an entry learn of its commit at most this often, ms. People do not
 * notice a delay of that length.
 */
const commitNoticeEvery = 10
const defaultIdleAfter = 5_000

export class HostParts {
  readonly options: HostOptions
  readonly context: HostContext
  /** The networks of the options, and that of the relayed links. */
  readonly networks: readonly Network[]

  readonly log: EventLog
  readonly turns: Turns
  readonly inbox: Inbox
  readonly outputs: Outputs
  readonly housekeeping: Housekeeping
  readonly admission: Admission
  readonly lastState: LastState
  readonly keptUnmerged: Late<KeptUnmerged> | undefined
  readonly leaving: Leaving
  readonly shutdown: Shutdown
  readonly historyActions: HistoryActions

  readonly raft: Raft
  readonly stateMachine: StateMachine
  readonly clusterClock: ClusterClock
  readonly proof: LifeProof
  readonly writeQueue: WriteQueue
  readonly peers: Peers
  readonly refusals = new Refusals()
  readonly departures: Departures
  readonly conditions: PageConditions
  readonly relay: Relay
  readonly neighbours: NeighbourParts
  readonly leadership: Leadership
  readonly inherited: InheritedLosses
  readonly history: OwnHistory
  readonly presence: PresencePart
  readonly channels: ChannelsPart
  readonly page: PageSide
  readonly loading: Loading
  readonly timing: HostTiming
  readonly #copyWatch: CopyWatch
  #lookout: HostContext['lookout']
  #visit: Visit | undefined
  readonly #keeperRest: HostContext['keeperRest']
  readonly #onlyKeepers: HostContext['onlyKeepers']

  constructor(options: HostOptions) {
    this.options = options
    const { self, storage, stored, clock } = options
    const abilities = { ...productAbilities, ...options.abilities }
    this.networks = [...options.networks, options.relays, options.fallback].filter((network) => network !== undefined)
    this.log = new EventLog(clock, options.emit)

    const { snapshotSizes = defaultSnapshotSizes } = options
    const snapshot = stored.groups.get(roomGroup)?.snapshot ?? null
    this.stateMachine = new StateMachine(snapshot, snapshotSizes, abilities.canApply)
    const timing = timingOf((this.machine.settings ?? defaultSettings).timing)
    this.raft = createRaft(options, this.stateMachine, timing, snapshotSizes.chunkBytes)
    const failed = (error: unknown) => this.shutdown.fail(storageFailure(error, 'the log could not be written'))
    this.proof = new LifeProof(storage, clock, failed)
    this.#copyWatch = new CopyWatch(options, failed)
    this.turns = this.#createTurns()
    this.clusterClock = new ClusterClock(this.raft.lastTime, this.turns.now)
    this.peers = new Peers(
      self,
      stored.lineage,
      () => this.turns.now.monotonic,
      this.#peersListener(),
      abilities,
      () => clock.now().monotonic,
    )
    this.peers.configured(this.raft.configuration)

    this.writeQueue = new WriteQueue(this.proof, clock, {
      lingerFor: () => (this.#isVoter ? 0 : learnerLingers),
      together: (run) => this.turns.run(run),
      durable: (_group, ready) => this.outputs.durable(ready),
      failed,
    })

    this.context = this.#createContext(abilities)
    const wake = (): void => this.turns.run(() => this.timing.idle.noteActivity())
    this.#keeperRest = options.KeeperRest && new options.KeeperRest(this.context, options.fallback, wake)
    this.#onlyKeepers = options.onlyKeepers?.(this.context, (command) => this.page.submit(command))
    this.departures = new Departures(this.context, options.noted)
    this.inherited = new InheritedLosses(options.shared ?? null)
    this.conditions = new PageConditions(this.context, () => this.admission.isLearnerOnly)
    this.leadership = new Leadership(this.context, this.departures, this.conditions, {
      withdrawVote: () => this.page.withdrawVote(),
      yielded: (vote) => this.page.yielded(vote),
      submit: (command) => this.page.submit(command),
      handedOver: (to) => {
        this.log.note('election', `this peer hands leadership to ${shortId(to)}`)
        options.listener?.handedOver?.(to)
      },
    })
    this.relay = new Relay(this.context, options.relays ?? null)
    this.neighbours = { options, peers: this.peers, relay: this.relay, isStopped: () => this.shutdown.isStopped }
    this.presence = this.#createPresence()
    this.channels = this.#createChannels()
    const { log, turns, raft, stateMachine, clusterClock, writeQueue, peers, refusals, context } = this
    this.page = new PageSide(this.context, {
      state: options.state,
      user: options.user,
      tokenFloor: options.tokenFloor,
      metrics: () => readMetrics({ raft, stateMachine, context, peers, refusals, writeQueue, turns }),
      recover: (reply, founds) => this.history.recovery.begin(reply, founds),
      merges: options.merges ?? null,
      lineage: () => this.history.lineage,
      continues: options.continues ?? false,
      opening: (to) => this.departures.orderly.tellEarlier(to, options.self),
      wrote: () => this.writeQueue.storeCommitSoon(),
      heir: () => this.leadership.heir,
      log: this.log,
      late: options.late,
    })
    this.loading = new Loading(this.context)

    const { networks, departures, inherited, conditions, leadership, relay, presence, channels, page, loading } = this
    this.leaving = new Leaving(context, { conditions, departures, leadership, page })
    this.shutdown = new Shutdown({
      options,
      networks,
      turns,
      writeQueue,
      peers,
      presence,
      page,
      failRecovery: (failure) => this.history.recovery.fail({ ok: false, failure }),
    })
    const { shutdown } = this
    this.historyActions = new HistoryActions({
      options,
      log,
      turns,
      shutdown,
      raft,
      stateMachine,
      clusterClock,
      writeQueue,
      peers,
      conditions,
      inherited,
      page,
      history: () => this.history,
      askToBeAdmitted: () => this.admission.ask(peers.all()),
    })
    this.history = this.#createHistory()
    void options.tombstones?.then((found) => {
      if (found.length > 0) this.history.lostVotes.need((votes) => votes.read(found))
    })
    this.timing = new HostTiming(this.context, timing, {
      after: options.idleAfter ?? defaultIdleAfter,
      // N6: an idle room would notice too late that its majority is silent.
      isWaiting: () => this.page.isWaiting || (options.continueAfter !== undefined && conditions.isVisible),
      isLeaseEnding: () => this.leadership.leases.isAnyEnding,
      woke: () => this.leadership.leases.expectRequests(),
    })

    const { history } = this
    const isActingLeader = () => this.isActingLeader
    this.admission = new Admission({ options, turns, shutdown, raft, stateMachine, peers, refusals, history, page })
    this.lastState = new LastState({ options, raft, stateMachine, peers, history })
    const { merges, late } = options
    // The code arrives in a turn, which also begins a carry that has waited for it.
    this.keptUnmerged =
      merges &&
      late.map(
        ({ KeptUnmerged }) => new KeptUnmerged(context, merges),
        (arrival) => turns.run(arrival),
      )
    const { admission, lastState } = this
    this.housekeeping = new Housekeeping({
      context,
      options,
      turns,
      admission,
      raft,
      peers,
      departures,
      conditions,
      relay,
      leadership,
      history,
      presence,
      channels,
      page,
      loading,
      timing: this.timing,
      lease: () => (this.machine.settings ?? defaultSettings).timing.lease,
      isActingLeader,
      reachOf: (peerId) => reachOf(peerId, peers, relay),
    })
    this.outputs = new Outputs({
      absentParties: new AbsentParties(context, (command) => page.submit(command)),
      context,
      options,
      turns,
      raft,
      stateMachine,
      clusterClock,
      writeQueue,
      peers,
      departures,
      conditions,
      leadership,
      inherited,
      history,
      page,
      timing: this.timing,
      isActingLeader,
    })
    this.inbox = new Inbox({
      context,
      options,
      log,
      turns,
      housekeeping: this.housekeeping,
      admission,
      lastState,
      keptUnmerged: this.keptUnmerged,
      raft,
      peers,
      refusals,
      departures,
      conditions,
      relay,
      leadership,
      history,
      presence,
      channels,
      page,
      loading,
      timing: this.timing,
      isActingLeader,
    })
  }

  /** Begins to look for the others: at once with `'reopen'` (N12), and with `continueAfter` once its code is there (N6). */
  startLookout(): void {
    const { late, continueAfter, reopens } = this.options
    if (reopens) this.#lookout = this.#visit = new Visit(this.context, () => this.page.leaderChanged())
    if (continueAfter === undefined) return
    late.need(({ Lookout }) =>
      this.turns.run(() => {
        this.#lookout = new Lookout(this.context, continueAfter)
      }),
    )
  }

  /** A snapshot replaces it, so do not keep it for longer than a turn. */
  get machine(): MachineState {
    return this.stateMachine.machine
  }

  get #isVoter(): boolean {
    return votersOf(this.raft.configuration).includes(this.options.self.peerId)
  }

  /**
   * True if this peer leads and may append to its log. N3: a leader that has told the position of
   * its log for a new history leaves its log as it is, even if it could go on alone now (M2).
   */
  get isActingLeader(): boolean {
    if (this.#copyWatch.isOutdated) return false
    return this.leadership.leading && !this.history.recovery.isStandingBy && !this.#lookout?.isLooking
  }

  #createPresence(): PresencePart {
    const { late, self, clock, emit } = this.options
    const options = { life: self.incarnation.counter, links: linksForPresence(this.neighbours), clock, emit }
    return latePresence(
      late.map(({ Presence }) => new Presence(options), this.#unlessStopped),
      clock,
    )
  }

  #createChannels(): ChannelsPart {
    const { late, self, clock, emit } = this.options
    const options: ChannelsOptions = {
      life: self.incarnation.counter,
      links: linksForChannels(this.neighbours),
      present: () => [...this.context.machine.sessions.values()].map(({ peerId }) => peerId),
      now: () => clock.now().monotonic,
      emit: (news) => emit({ type: 'channel', news }),
    }
    return lateChannels(late.map(({ Channels }) => new Channels(options), this.#unlessStopped))
  }

  readonly #unlessStopped = (run: () => void): void => {
    if (!this.shutdown.isStopped) run()
  }

  #createTurns(): Turns {
    const { options, raft, stateMachine, proof } = this
    return new Turns({
      options,
      raft,
      stateMachine,
      proof,
      isStopped: () => this.shutdown.isStopped,
      isLeaving: () => this.shutdown.isLeaving,
      isVoter: () => this.#isVoter,
      isStandingBy: () => this.history.recovery.isStandingBy,
      finish: () => this.#finishTurn(),
      housekeepingAt: () => this.housekeeping.dueAt,
      extraSleep: () => this.housekeeping.extraSleep,
      sleep: () => this.#keeperRest?.sleep() ?? 0,
      deadlineIn: () => (this.leadership.leading ? this.leadership.dueIn : this.timing.idle.doubtIn),
      paused: (since) => {
        if (this.leadership.leading) this.leadership.paused(since)
        this.#lookout?.paused(since)
      },
      stalled: (ms) => this.timing.stalled(ms),
      fail: (failure) => this.shutdown.fail(failure),
    })
  }

  #finishTurn(): boolean {
    this.housekeeping.run()
    this.keptUnmerged?.value?.serve()
    this.outputs.handle()
    this.leaving.review()
    const { self, late } = this.options
    // N10: members of release 0.7.0 name no life in their greetings, but their log does.
    this.#copyWatch.compare(this.machine.peers.get(self.peerId)?.incarnation)
    // N11: a fork of a saved state has its machine before its lineage, so that machine says nothing about this history.
    if (this.#copyWatch.standings.size > 0 && !this.history.isBetweenHistories)
      late.value?.judgeStandings(this.context, this.#copyWatch, this.stateMachine.standing(0))
    const { isMarked } = this.#copyWatch
    const { ending } = this.history
    if (!isMarked && !ending) return true
    if (late.value) this.historyActions.leave(late.value, isMarked ? null : ending)
    else late.need(() => {})
    return !late.value
  }

  /** The inbox needs the peers, so it is created after them. */
  #peersListener(): PeersListener {
    return {
      met: (peer) => this.inbox.met(peer),
      unreachable: (peer, reason) => this.inbox.unreachable(peer, reason),
      roomFound: (lineage) => this.inbox.roomFound(lineage),
      refused: (refusal) => this.inbox.refused(refusal),
      recordedLife: (peerId) => this.machine.peers.get(peerId)?.incarnation,
      copyWatch: this.#copyWatch,
      standing: (verdict) =>
        this.history.isBetweenHistories && !verdict ? undefined : this.stateMachine.standing(verdict),
      dropped: (reason) => this.inbox.dropped(reason),
      strangerMet: (stranger) => this.inbox.strangerMet(stranger),
      claimed: (stranger, claim) => this.inbox.claimed(stranger, claim),
      archived: (peerIds) => this.history.merge.value?.noteArchived(peerIds),
      forgotten: (peer, item) => this.inbox.item(peer, item),
      channelItem: (peer, item) => this.inbox.channelItem(peer, item),
      replicated: (peer, body) => this.inbox.replicated(peer, body),
    }
  }

  #createHistory(): OwnHistory {
    const {
      stored,
      expectedRoomId,
      shared,
      randomText,
      tokenFloor,
      inMemory,
      settings = defaultSettings,
    } = this.options
    return new OwnHistory(this.context, {
      ...{ lineage: stored.lineage, expectedRoomId, left: shared?.left ?? [], randomText, tokenFloor },
      successorBrowsers: shared?.browsers,
      settings: inMemory ? { ...settings, storage: 'memory' } : settings,
      create: this.options.create ?? false,
      merges: this.options.continues ? this.options.merges : undefined,
      actions: this.historyActions,
      late: this.options.late,
      inTurn: (step) => this.turns.run(step),
    })
  }

  #createContext(abilities: Abilities): HostContext {
    const parts = this
    const { self, emit } = this.options
    const myself = (): Peer => ({
      ...self,
      founded: true,
      joined: this.peers.joined,
      canApply: abilities.canApply,
    })
    return {
      self,
      abilities,
      raft: this.raft,
      peers: this.peers,
      get machine() {
        return parts.machine
      },
      get now() {
        return parts.turns.now
      },
      get clusterTime() {
        return Math.max(parts.clusterClock.at(parts.turns.now), parts.raft.lastTime)
      },
      get isCalm() {
        return parts.timing.idle.isCalm
      },
      get patience() {
        return parts.timing.patience
      },
      continueAfter: this.options.continueAfter,
      largeStore: this.options.largeStore,
      get lookout() {
        return parts.#lookout
      },
      get visit() {
        return parts.#visit
      },
      get keeperRest() {
        return parts.#keeperRest
      },
      get onlyKeepers() {
        return parts.#onlyKeepers
      },
      emit: (event) => {
        this.log.emitted(event)
        emit(event)
      },
      send: (to, item) => {
        if (to === self.peerId) this.inbox.item(myself(), item)
        else this.peers.send(to, item)
      },
      submit: (instructions) => this.#submit(instructions),
    }
  }

  #submit(instructions: readonly Uint8Array[]): boolean {
    if (this.leadership.leading) return this.isActingLeader && this.leadership.propose(instructions)
    const { leader } = this.raft
    if (leader === null || !this.peers.peer(leader)) return false
    this.peers.send(leader, { type: 'submit', instructions })
    return true
  }
}

/** Creates the Raft core from what is stored. */
function createRaft(
  { self, seed, stored }: HostOptions,
  { snapshotIndex }: StateMachine,
  timing: ReturnType<typeof timingOf>,
  chunkBytes: number,
): Raft {
  const { lineage } = stored
  const group = stored.groups.get(roomGroup)
  refuseLogOfOther(foundedRoom(group?.entries ?? []), lineage)
  // Entries before the snapshot were kept for slow followers. After a restart the log begins at the
  // snapshot.
  const entries = group?.entries.filter((entry) => entry.index > snapshotIndex) ?? []
  return new Raft({
    ...timing,
    peerId: self.peerId,
    seed,
    newsTicks: commitNoticeEvery,
    maxChunkBytes: chunkBytes,
    maxInflightChunkBytes: 4 * chunkBytes,
    ...(lineage?.foundation && { foundation: lineage.foundation }),
    ...(group && { restored: { hardState: group.hardState, snapshot: group.snapshot, entries } }),
  })
}

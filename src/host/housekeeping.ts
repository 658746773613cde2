/** What a host does regularly: retries, leases, members, and pings. */

import type { FallbackNetwork } from '../network/carried.js'
import { votersOf } from '../raft/configuration.js'
import type { PeerId } from '../raft/entry.js'
import type { Raft } from '../raft/raft.js'
import type { Admission } from './admission.js'
import type { Channels } from './channels/channels.js'
import type { HostContext } from './context.js'
import type { OwnHistory } from './history/history.js'
import type { Leadership } from './leader/leadership.js'
import type { Departures } from './members/departures.js'
import type { PageConditions } from './members/page-condition.js'
import type { Relay } from './members/relay.js'
import type { HostOptions } from './options.js'
import type { PageSide } from './page/calls.js'
import { asksPerLease } from './page/lease.js'
import type { Loading } from './page/loading.js'
import type { Presence } from './presence/presence.js'
import type { HostTiming } from './timing/timing.js'
import type { Turns } from './turns.js'
import type { Peers } from './wire/peers.js'
import { Pings } from './wire/pings.js'

/** Housekeeping runs this often, ms. */
export const housekeepingEvery = 50
/** The same in an idle room, where no request waits for it (M6), unless the room's lease is short. */
const housekeepingEveryIdle = 1_000

export interface HousekeepingParts {
  readonly options: Pick<HostOptions, 'fallback' | 'self'>
  readonly context: Pick<HostContext, 'keeperRest'>
  readonly turns: Pick<Turns, 'now'>
  readonly admission: Pick<Admission, 'tick'>
  readonly raft: Pick<Raft, 'configuration' | 'leader'>
  readonly peers: Pick<Peers, 'all' | 'pingSilent' | 'send'>
  readonly departures: Pick<Departures, 'tick'>
  readonly conditions: Pick<PageConditions, 'tick'>
  readonly relay: Pick<Relay, 'tick'>
  readonly leadership: Pick<Leadership, 'leading' | 'tick'>
  readonly history: Pick<OwnHistory, 'tick'>
  readonly presence: Pick<Presence, 'tick'>
  readonly channels: Pick<Channels, 'tick'>
  readonly page: Pick<PageSide, 'beat' | 'tick'>
  readonly loading: Pick<Loading, 'tick'>
  readonly timing: Pick<HostTiming, 'idle' | 'trips'>
  /** The room's lease, ms. */
  lease(): number
  /** True if this peer leads and may append to its log. */
  isActingLeader(): boolean
  /** How that peer can be reached without the signaling servers. */
  readonly reachOf: Parameters<FallbackNetwork['tick']>[0]
}

export class Housekeeping {
  readonly #parts: HousekeepingParts
  readonly #pings = new Pings()
  #doneAt: number

  constructor(parts: HousekeepingParts) {
    this.#parts = parts
    this.#doneAt = parts.turns.now.monotonic
  }

  /** When it runs next, ms of the monotonic clock. */
  get dueAt(): number {
    return this.#doneAt + this.#interval
  }

  /** How much longer this host sleeps between two turns than in a busy room, ms. */
  get extraSleep(): number {
    return this.#interval - housekeepingEvery
  }

  get #interval(): number {
    if (!this.#parts.timing.idle.isCalm) return housekeepingEvery
    const wanted = this.#parts.context.keeperRest?.housekeepingEvery ?? housekeepingEveryIdle
    return Math.max(housekeepingEvery, Math.min(wanted, this.#parts.lease() / asksPerLease))
  }

  /** Called at the end of each turn. */
  run(): void {
    const { turns, admission, departures, leadership, history, page, relay, presence, timing } = this.#parts
    const { monotonic } = turns.now
    if (monotonic - this.#doneAt < this.#interval) return
    this.#doneAt = monotonic
    admission.tick()
    departures.tick()
    if (this.#parts.isActingLeader()) leadership.tick()
    history.tick()
    page.tick()
    this.#parts.loading.tick()
    relay.tick()
    this.#parts.options.fallback?.tick(this.#parts.reachOf)
    presence.tick()
    this.#parts.channels.tick()
    if (!timing.idle.isCalm) this.#pingNeighbours()
    else if (leadership.leading) page.beat()
  }

  ping(peerId: PeerId): void {
    const { turns, timing, peers } = this.#parts
    const time = turns.now.monotonic
    timing.trips.sent(peerId, 'ping', time, time)
    peers.send(peerId, { type: 'ping', time })
  }

  #pingNeighbours(): void {
    const { turns, options, peers, raft, conditions } = this.#parts
    const { isRound, peerIds } = this.#pings.due({
      now: turns.now.monotonic,
      self: options.self.peerId,
      neighbours: peers.all().map(({ peerId }) => peerId),
      voters: votersOf(raft.configuration),
      isLed: raft.leader !== null,
    })
    for (const peerId of peerIds) this.ping(peerId)
    if (!isRound) return
    conditions.tick()
    peers.pingSilent()
  }
}

/** What a host does regularly: retries, leases, members, and pings. */
import { votersOf } from '../raft/configuration.js'
import type { PeerId } from '../raft/entry.js'
import { reachOf } from './members/reach.js'
import type { HostParts } from './parts.js'
import { Pings } from './wire/pings.js'

/** Housekeeping runs this often, ms. */
export const housekeepingEvery = 50
/** The same in an idle room, where no request waits for it (M6). */
const housekeepingEveryIdle = 1_000

export class Housekeeping {
  readonly #parts: HostParts
  readonly #pings = new Pings()
  #doneAt: number

  constructor(parts: HostParts) {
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
    return this.#parts.timing.idle.isCalm ? housekeepingEveryIdle : housekeepingEvery
  }

  /** Called at the end of each turn. */
  run(): void {
    const { turns, admission, departures, leadership, history, page, relay, presence, timing } = this.#parts
    const { monotonic } = turns.now
    if (monotonic - this.#doneAt < this.#interval) return
    this.#doneAt = monotonic
    admission.tick()
    departures.tick()
    if (this.#parts.isActingLeader) leadership.tick()
    history.tick()
    page.tick()
    this.#parts.loading.tick()
    relay.tick()
    this.#parts.options.fallback?.tick((peerId) => reachOf(peerId, this.#parts.peers, relay))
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

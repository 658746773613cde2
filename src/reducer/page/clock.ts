/** The time of a reducer: the room's clock (C1), which this page reads now and then and continues by its own. */

import type { HostMetrics } from '../../contract/records.js'
import type { Instant } from '../../shared/instant.js'
import type { Context } from './context.js'
import type { Follower } from './follower.js'

/** How old a reading may be before the next use asks for a new one, ms: a sleeping computer stops the page's clock. */
const readEvery = 1_000
/** How far the room's clock may lag behind the last action, ms: the way from the leader, with a reserve. */
const lagMax = 2_000
/** The least time between two writes that only store the room's clock, ms. A reload loses about that much. */
const storeEvery = 2_000

export class GameClock<S, A> {
  readonly #context: Context<S, A>
  readonly #follower: Pick<Follower<S, A>, 'view'>
  #reading: { readonly time: number; readonly at: Instant }
  #isReading = false
  #shift = 0
  /** The room's time at this page's last write for the clock. */
  #storedAt = 0

  constructor(context: Context<S, A>, follower: Pick<Follower<S, A>, 'view'>) {
    this.#context = context
    this.#follower = follower
    this.#reading = { time: 0, at: context.clock.now() }
  }

  /** What this page adds to the room's clock, ms. */
  get shift(): number {
    return Math.max(this.#shift, this.#follower.view.game.shift)
  }

  now(): number {
    const { monotonic, wall } = this.#context.clock.now()
    const { time, at } = this.#reading
    if (Math.abs(wall - at.wall) > readEvery && !this.#isReading) void this.read(true)
    return Math.max(this.#follower.view.game.point.time, Math.floor(time + monotonic - at.monotonic) + this.shift)
  }

  /**
   * After an import or a merge the actions may be later than the room's clock. Time then goes on
   * from the last action, and does not stand still until the room has caught up.
   * `isInUse`: the app has asked for the time.
   */
  async read(isInUse = false): Promise<void> {
    const latest = this.#follower.view.game.point.time
    const metrics = await this.ask()
    if (!metrics) return
    const { clusterTime: time, voters, raftLeader } = metrics
    if (time + this.shift < latest - lagMax) this.#shift = Math.ceil(latest - time)
    const isInCharge = raftLeader === this.#context.peer.peerId || (voters.length === 1 && raftLeader !== null)
    if (isInUse && isInCharge) this.#store(time, this.#follower.view.game.point.time)
  }

  /** Takes the room's time without comparing it with the game, which may be that of another history. */
  async ask(): Promise<HostMetrics | null> {
    this.#isReading = true
    // A room that has ended has no clock. Its calls report that.
    const metrics = await this.#context.peer.connection.call({ type: 'metrics' }).catch(() => null)
    this.#isReading = false
    if (metrics) this.#reading = { time: metrics.clusterTime, at: this.#context.clock.now() }
    return metrics
  }

  /** Once all voters have closed, the clock begins again at the last entry. An empty transaction is such an entry. */
  #store(time: number, latest: number): void {
    if (Math.abs(time - this.#storedAt) < storeEvery || time + this.shift - latest < storeEvery) return
    this.#storedAt = time
    // The next use of the clock tries again.
    this.#context.store.transact({}, { whenNoQuorum: 'reject' }).catch(() => {})
  }
}

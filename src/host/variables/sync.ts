/** Knows whether the replica has all that each neighbour had when its link came up. */
import type { PeerId } from '../../raft/entry.js'
import type { Clock, Timer } from '../../shared/instant.js'

export interface SyncOptions {
  readonly clock: Clock
  /** The linked peers. Null while the disk is being read. */
  readonly peers: () => readonly PeerId[] | null
  readonly hears: (peerId: PeerId) => boolean
  /** Sends a sync request. */
  readonly ask: (peerId: PeerId) => void
  readonly isNewcomer?: () => boolean
  /** Called with the first result after `watch`, and with each change. */
  readonly tell: (isSynced: boolean, isNewcomer: boolean) => void
}

/** How often a wait looks for links that have closed or gone silent, ms. Too short to be noticed. */
const lookEvery = 250
/** When a sync request is repeated, ms. Long, since its reply may have megabytes and be under way. */
const askAgainAfter = 10_000
/**
 * A linked peer that is silent for this long, ms, is suspended or has crashed, and is not awaited.
 * Far above a heartbeat's patience, since a reply of megabytes can hold up all else on its link.
 */
const silenceMax = 60_000
/** How long a wait outlasts the last link, ms. A link that has only broken is usually back by then. */
const relinkWithin = 2_000

export class Sync {
  readonly #options: SyncOptions
  /** Neighbours whose values have not come, and when each was last asked and heard, ms of monotonic time. */
  readonly #awaited = new Map<PeerId, { askedAt: number; heardAt?: number }>()
  /** When a linked peer was last awaited, ms of monotonic time. */
  #awaitedAt = Number.NEGATIVE_INFINITY
  #isWatched = false
  #told: boolean | null = null
  #wasNewcomer = false
  #timer: Timer | null = null

  constructor(options: SyncOptions) {
    this.#options = options
  }

  watch(): void {
    this.#isWatched = true
    this.look()
  }

  met(peerId: PeerId): void {
    this.#awaited.set(peerId, { askedAt: Number.NEGATIVE_INFINITY })
    this.look()
  }

  /** Notes a sync request to that peer. Returns true if the peer's values are still awaited. */
  asking(peerId: PeerId): boolean {
    const awaited = this.#awaited.get(peerId)
    if (awaited) awaited.askedAt = this.#options.clock.now().monotonic
    return awaited !== undefined
  }

  /** The replica has the peer's state, or an equal fingerprint. */
  caughtUp(peerId: PeerId): void {
    if (this.#awaited.delete(peerId)) this.look()
  }

  look(): void {
    const { peers, clock, tell } = this.#options
    if (!this.#isWatched) return
    const [linked, now] = [peers(), clock.now().monotonic]
    if (linked?.length)
      this.#awaitedAt = linked.some((peerId) => this.#awaited.has(peerId)) ? now : Number.NEGATIVE_INFINITY
    const isSynced = linked !== null && now - this.#awaitedAt >= relinkWithin
    const isNewcomer = this.#options.isNewcomer?.() ?? false
    if (isSynced !== this.#told || isNewcomer !== this.#wasNewcomer) tell(isSynced, isNewcomer)
    this.#wasNewcomer = isNewcomer
    this.#told = isSynced
    if (isSynced) return
    this.#timer ??= clock.after(lookEvery, () => {
      this.#timer = null
      for (const peerId of peers() ?? []) this.#remind(peerId)
      this.look()
    })
  }

  #remind(peerId: PeerId): void {
    const { clock, hears, ask } = this.#options
    const awaited = this.#awaited.get(peerId)
    if (!awaited) return
    const now = clock.now().monotonic
    if (awaited.heardAt === undefined || hears(peerId)) awaited.heardAt = now
    if (now - awaited.heardAt >= silenceMax) this.#awaited.delete(peerId)
    else if (now - awaited.askedAt >= askAgainAfter) ask(peerId)
  }

  stop(): void {
    this.#isWatched = false
    this.#timer?.cancel()
  }
}

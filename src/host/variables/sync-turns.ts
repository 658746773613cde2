/**
 * Lets a replica ask one neighbour at a time. Each neighbour answers with all that the replica
 * lacks, so several requests at once would bring the same megabytes several times.
 */
import type { PeerId } from '../../raft/entry.js'
import type { Clock, Timer } from '../../shared/instant.js'

export interface SyncTurnsOptions {
  readonly clock: Clock
  /** False for a peer that is gone or silent. */
  readonly hears: (peerId: PeerId) => boolean
  /** True while a large message of variables arrives from any neighbour. */
  readonly isReceiving: () => boolean
  /** Tries a postponed request again. */
  readonly ask: (peerId: PeerId) => void
}

/** The turn passes on if no answer has begun after this long, ms: several round trips of a bad line. */
const answerPatience = 2_000
/** How often postponed requests are tried again, ms. Too short to be noticed. */
const lookEvery = 250

export class SyncTurns {
  readonly #options: SyncTurnsOptions
  #turn: { readonly peerId: PeerId; readonly until: number } | null = null
  /** The neighbours to ask later, each with its fingerprint if that was the last reason to ask. */
  readonly #postponed = new Map<PeerId, number | null>()
  #timer: Timer | null = null

  constructor(options: SyncTurnsOptions) {
    this.#options = options
  }

  /** Returns true if the request has to wait. It is then tried again by `ask`. */
  postpones(peerId: PeerId, print: number | null): boolean {
    if (!this.#isTaken) return false
    this.#postponed.set(peerId, print)
    this.#lookLater()
    return true
  }

  /** That neighbour was sent a request that it has to answer. */
  asked(peerId: PeerId): void {
    this.#turn = { peerId, until: this.#options.clock.now().monotonic + answerPatience }
  }

  /** A state with that fingerprint has come. Returns the neighbours that had the same, and need no request any more. */
  answered(from: PeerId, print: number): PeerId[] {
    if (this.#turn?.peerId === from) this.#turn = null
    const equal = [...this.#postponed.keys()].filter((peerId) => this.#postponed.get(peerId) === print)
    for (const peerId of equal) this.#postponed.delete(peerId)
    this.#look()
    return equal
  }

  stop(): void {
    this.#timer?.cancel()
  }

  get #isTaken(): boolean {
    const { clock, hears, isReceiving } = this.#options
    const turn = this.#turn
    return isReceiving() || (turn !== null && clock.now().monotonic < turn.until && hears(turn.peerId))
  }

  #look(): void {
    for (const peerId of [...this.#postponed.keys()]) {
      if (this.#isTaken) break
      this.#postponed.delete(peerId)
      this.#options.ask(peerId)
    }
    if (this.#postponed.size > 0) this.#lookLater()
  }

  #lookLater(): void {
    this.#timer ??= this.#options.clock.after(lookEvery, () => {
      this.#timer = null
      this.#look()
    })
  }
}

/**
 * Knows whether this browser still lacks the room's variables, for `until: 'synced'`. A browser is marked as a newcomer
 * when it meets a member before it has the room. So a founder has no mark, and neither has the disk of an earlier release.
 */
import type { PeerId } from '../../raft/entry.js'
import type { Clock, Timer } from '../../shared/instant.js'
import type { Peer } from '../wire/peer.js'

/** What a tab knows of its browser and of the others. When an answer changes, the tab calls `compareWithDisk`. */
export interface Browsers {
  /** The peers of other browsers. The tab adds each before `met`, which removes those whose links have closed. */
  readonly others: Map<PeerId, Peer>
  /** True once this browser has the room's log. */
  hasRoom(): boolean
  /** Whether the disk has the mark of a newcomer, which all tabs share. */
  isMarked(): boolean
  unmark(): void
}

/** What was known when an exchange with the disk began. */
export interface NewcomerState {
  readonly isMarked: boolean
  readonly hasValues: boolean
}

/**
 * A peer that may be a newcomer too counts after this long, ms. That is enough for a member whose link has closed to
 * load its page again.
 */
const doubtFor = 60_000

export class Newcomer {
  readonly #browsers: Browsers
  readonly #clock: Clock
  readonly #compareWithDisk: () => void
  /** By the id of each member's browser that this peer has met, whether it has caught up with it. */
  readonly #members = new Map<string, boolean>()
  #hasValues = false
  /** Outlasts the mark until the disk is read, since another tab may have received the values. */
  #wasMarked = false
  #doubt: Timer | undefined

  constructor(browsers: Browsers, clock: Clock, compareWithDisk: () => void) {
    this.#browsers = browsers
    this.#clock = clock
    this.#compareWithDisk = compareWithDisk
  }

  get state(): NewcomerState {
    const isMarked = this.#browsers.isMarked()
    this.#wasMarked ||= isMarked
    // A member with nothing new may be a newcomer too. So all have to agree, once the leader has been among them.
    this.#hasValues ||= this.#browsers.hasRoom() && this.#members.size > 0 && [...this.#members.values()].every(Boolean)
    return { isMarked, hasValues: this.#hasValues }
  }

  get lacksValues(): boolean {
    return !this.state.hasValues && this.#wasMarked
  }

  met(peerId: PeerId): void {
    const peer = this.#browsers.others.get(peerId)
    if (!this.#hasValues && peer?.founded && !peer.resident && !this.#members.has(peer.browserId))
      this.#members.set(peer.browserId, false)
  }

  /** The replica has the state of that peer. `isChanged`: that state had something new. */
  caughtUp(peerId: PeerId, isChanged: boolean): void {
    const peer = this.#browsers.others.get(peerId)
    if (this.#hasValues || !peer?.founded) return
    this.#members.set(peer.browserId, true)
    if (isChanged || this.state.hasValues) this.#finish()
    else this.#doubt ??= this.#clock.after(doubtFor, () => this.#finish())
  }

  /** The disk and the replica each have all that the other had in that state. */
  exchanged({ isMarked, hasValues }: NewcomerState): void {
    this.#wasMarked = isMarked
    if (hasValues) this.stop()
    if (isMarked && hasValues) this.#browsers.unmark()
  }

  stop(): void {
    this.#doubt?.cancel()
  }

  #finish(): void {
    this.#hasValues = true
    if (this.#browsers.isMarked()) this.#compareWithDisk()
  }
}

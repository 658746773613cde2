/**
 * The greetings of a host: what it says in its own, and which ones of other peers it accepts (F1,
 * F2, F5).
 */
import type { RefusalReason } from '../../contract/messages.js'
import type { Configuration, Incarnation, PeerId } from '../../raft/entry.js'
import type { Lineage } from '../../storage/storage.js'
import { type Abilities, foundingVersion } from './abilities.js'
import { type Frame, sameIncarnation, sameLineage } from './frame.js'
import type { HelloItem } from './greeting.js'
import type { Peer, Self } from './peer.js'
import { agreedVersion, describeRange, rangeOf, type VersionRange } from './versions.js'

/**
 * Most peers whose newest life is remembered. Invented ids can only displace peers that are not
 * members, since members are noted again with each configuration.
 */
const livesMax = 1_024

/** Why a peer is refused, and what was expected of it. */
export interface Problem {
  readonly reason: RefusalReason
  readonly message: string
}

export class Handshake {
  readonly #self: Self
  readonly #abilities: Abilities
  /** The protocol versions that this host supports. */
  readonly speaks: VersionRange
  /** The newest life seen of each peer (F2). */
  readonly #newestLives = new Map<PeerId, Incarnation>()
  /** The history of the room that this host is in, or null. */
  lineage: Lineage | null
  /** This host has heard the room's leader in this life. */
  joined = false
  /** The machine version that a peer has to support: that of the room, and at least `baseVersion` (F5). */
  roomVersion: number
  /** The life of a peer's last session. The machine also knows that of a peer that is no member any more. */
  recordedLife: (peerId: PeerId) => Incarnation | undefined = () => undefined

  constructor(self: Self, lineage: Lineage | null, abilities: Abilities) {
    this.#self = self
    this.lineage = lineage
    this.#abilities = abilities
    this.roomVersion = foundingVersion(abilities)
    this.speaks = rangeOf(abilities.protocol)
  }

  hello(): HelloItem {
    const { browserId, resident } = this.#self
    const { speaks, joined, roomVersion } = this
    const { canApply } = this.#abilities
    return {
      ...{ type: 'hello', speaks, browserId, founded: this.lineage !== null, joined },
      ...{ resident, canApply, roomVersion },
    }
  }

  /** The peer that has sent this greeting. `before`: what it said earlier on the same link. */
  peerOf(frame: Frame, hello: HelloItem, before: Peer | null): Peer {
    return {
      peerId: frame.from,
      incarnation: frame.fromIncarnation,
      browserId: hello.browserId,
      // Greetings may arrive twice and out of order, but a peer never leaves its room within a
      // life.
      founded: hello.founded || before?.founded === true,
      joined: hello.joined || before?.joined === true,
      resident: hello.resident,
      canApply: hello.canApply,
    }
  }

  /**
   * True if a peer with this lineage belongs to another history. A peer without a room does not.
   */
  isOtherHistory(lineage: Lineage | null): boolean {
    return lineage !== null && this.lineage !== null && !sameLineage(lineage, this.lineage)
  }

  /** Why this host refuses the greeting, or null. */
  problemWith(frame: Frame, hello: HelloItem): Problem | null {
    const { speaks } = hello
    if (agreedVersion(this.speaks, speaks) === null) return this.cannotSpeak(speaks)
    if (this.isOutdated(hello)) return this.cannotFollow(hello)
    if (!this.#isPlausible(frame.from, frame.fromIncarnation)) {
      const message = `its identity is outdated or used twice (life ${frame.fromIncarnation.counter})`
      return { reason: 'incarnation', message }
    }
    // Of two histories one ends first. Only then the version of the other one matters.
    return this.isOtherHistory(frame.lineage) ? null : this.#machineProblem(hello)
  }

  /** True for a peer below `baseVersion`. It is refused in any history (F5). */
  isOutdated({ canApply }: HelloItem): boolean {
    return canApply < foundingVersion(this.#abilities)
  }

  cannotSpeak(theirs: VersionRange): Problem {
    const message = `it speaks protocol version ${describeRange(theirs)}, and this peer ${describeRange(this.speaks)}`
    return { reason: 'version', message }
  }

  /** The problem with a peer that cannot apply the entries of the room, or null (F5). */
  cannotFollow({ canApply }: Pick<Peer, 'canApply'>): Problem | null {
    if (canApply >= this.roomVersion) return null
    const message = `it supports machine version ${canApply}, and the room needs ${this.roomVersion}`
    return { reason: 'version', message }
  }

  /** Two peers can share a room if each can apply all its entries (F5). */
  #machineProblem(hello: HelloItem): Problem | null {
    const { canApply } = this.#abilities
    const problem = this.cannotFollow(hello)
    if (problem || hello.roomVersion <= canApply) return problem
    const message = `its room needs machine version ${hello.roomVersion}, and this peer supports ${canApply}`
    return { reason: 'version', message }
  }

  /** Remembers the lives that the room has agreed on. */
  configured({ incarnations }: Configuration): void {
    for (const [peerId, incarnation] of Object.entries(incarnations)) {
      const seen = this.#newestLives.get(peerId)
      if (!seen || incarnation.counter > seen.counter) this.#newestLives.set(peerId, incarnation)
    }
  }

  /** The newest life of that identity that this host has seen, or that the room has recorded. */
  newestLife(peerId: PeerId): Incarnation | undefined {
    const [seen, recorded] = [this.#newestLives.get(peerId), this.recordedLife(peerId)]
    return seen && seen.counter > (recorded?.counter ?? 0) ? seen : recorded
  }

  /** Remembers the life of a peer, and forgets the peer that was remembered first. */
  remember({ peerId, incarnation }: Peer): void {
    this.#newestLives.delete(peerId)
    this.#newestLives.set(peerId, incarnation)
    const [oldest] = this.#newestLives.keys()
    if (this.#newestLives.size > livesMax && oldest !== undefined) this.#newestLives.delete(oldest)
  }

  /**
   * False for an earlier life, and for the same counter with another nonce: the browser's profile
   * was copied, or restored from a backup (F2).
   */
  #isPlausible(peerId: PeerId, incarnation: Incarnation): boolean {
    const seen = this.newestLife(peerId)
    if (!seen || incarnation.counter > seen.counter) return true
    return sameIncarnation(seen, incarnation)
  }
}

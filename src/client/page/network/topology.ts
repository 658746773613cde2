/**
 * Chooses the peers of other browsers that this peer connects to. Voters connect to all peers, and
 * learners to voters, and to each other only where they need that. In a small room a peer that is not a
 * member yet connects to all, and all connect to it. In a crowd it connects to a few contacts, and
 * the voters connect to it. So the connections of a room grow with its peers, not with their pairs.
 */
import type { MemberRecord } from '../../../contract/messages.js'
import { isKeeperId } from '../../../shared/keeper.js'
import { crowdAbove } from '../../../shared/room-size.js'

/**
 * How long a connection stays that is not needed any more, ms. The next change of members may need
 * it again.
 */
export const keepMs = 5_000
/**
 * How long a connection stays that only the other peer wants, ms. That peer may not reach the
 * voters.
 */
export const askedMs = 60_000

/** In a crowd, a peer that reaches no voter dials this many others: as many as a room has voters. */
export const contactsMax = 7

export interface Want {
  readonly peerId: string
  /** True if the connection is kept or accepted, but not opened by this side. */
  readonly isPassive: boolean
}

export interface Surroundings {
  readonly self: string
  /** This peer, and the members in other browsers. */
  readonly members: readonly Pick<MemberRecord, 'peerId' | 'browserId' | 'role' | 'connected' | 'link'>[]
  /** The peers that signaling shows, in the order of their arrival. */
  readonly visible: ReadonlySet<string>
  /** True if signaling shows all peers that are there. False without a server. */
  readonly seesAll: boolean
}

export class Topology {
  /** When each connection was needed last. */
  readonly #neededAt = new Map<string, number>()
  readonly #askedAt = new Map<string, number>()

  /** Another peer has asked for a connection. */
  asked(peerId: string, now: number): void {
    this.#askedAt.set(peerId, now)
  }

  /**
   * The wanted connections, the most important first. `againIn`: after how many ms to ask again, or
   * null if only a change of members can change the result.
   */
  wanted(
    surroundings: Surroundings,
    now: number,
  ): { readonly peers: readonly Want[]; readonly againIn: number | null } {
    const { self, members, visible, seesAll } = surroundings
    const needed = neededOf(surroundings)
    for (const peerId of needed) this.#neededAt.set(peerId, now)
    const known = new Set([...visible, ...members.map(({ peerId }) => peerId)])
    known.delete(self)
    const passive: string[] = []
    let againIn = Number.POSITIVE_INFINITY
    for (const peerId of known) {
      if (needed.has(peerId)) continue
      const until = Math.max(
        (this.#neededAt.get(peerId) ?? -keepMs) + keepMs,
        (this.#askedAt.get(peerId) ?? -askedMs) + askedMs,
      )
      if (until <= now) continue
      passive.push(peerId)
      againIn = Math.min(againIn, until - now)
    }
    for (const noted of [this.#neededAt, this.#askedAt])
      for (const peerId of [...noted.keys()]) if (!known.has(peerId)) noted.delete(peerId)
    // A member that is not there is not dialed. Each attempt would cost a connection, and browsers
    // limit their number.
    const reached = new Set(members.filter(({ connected }) => connected).map(({ peerId }) => peerId))
    const isAbsent = (peerId: string) => seesAll && !visible.has(peerId) && !reached.has(peerId)
    const wants = [...needed].map((peerId) => ({ peerId, isPassive: isAbsent(peerId) }))
    return {
      peers: [...wants, ...passive.map((peerId) => ({ peerId, isPassive: true }))],
      againIn: againIn === Number.POSITIVE_INFINITY ? null : againIn,
    }
  }
}

function neededOf({ self, members, visible }: Surroundings): Set<string> {
  const role = members.find(({ peerId }) => peerId === self)?.role
  const others = members.filter(({ peerId }) => peerId !== self)
  const voters = others.filter((member) => member.role === 'voter')
  const needed = new Set(voters.map(({ peerId }) => peerId))
  const memberIds = new Set(others.map(({ peerId }) => peerId))
  const strangers = [...visible].filter((peerId) => peerId !== self && !memberIds.has(peerId))
  if (role === 'voter') return new Set([...needed, ...memberIds, ...strangers])
  const reached = voters.filter(({ connected, link }) => connected && link !== 'peer-relay').length
  if (memberIds.size + strangers.length <= crowdAbove) {
    // A learner that cannot reach a voter connects to all members, so that they can relay (F4).
    // M10: so does a learner whose voters are all keepers, since it could dial no page once their server is down.
    const isKept = voters.length > 0 && voters.every(({ browserId }) => isKeeperId(browserId))
    const needsAll = role !== 'learner' || reached < voters.length || isKept
    return new Set([...needed, ...strangers, ...(needsAll ? memberIds : [])])
  }
  // Each voter is linked with all members, so one is enough to relay to the others.
  if (reached > 0) return needed
  // The earliest peers are the likeliest voters. All peers choose the same ones, and meet there.
  const contacts = [...new Set([...visible, ...memberIds])].filter((peerId) => peerId !== self && !needed.has(peerId))
  return new Set([...needed, ...contacts.slice(0, contactsMax)])
}

/**
 * The peers whose sockets have lately ended without a goodbye. Such a page may run on and hold a lock, so a visitor
 * leaves that lock to its lease (X9). Time is an argument.
 */
import { cutPeersMax } from '../protocol.js'

/** A cut is remembered for this long, ms. It bounds the leases that a visitor can respect. */
const rememberedMs = 600_000
/** The cuts of all rooms: twice the sockets of a full server. */
const totalMax = 10_000

interface Peer {
  readonly room: string
  readonly peerId: string
}

export class CutPeers {
  /** By room and peer id: when the socket has ended. Both maps have the latest cut last. */
  readonly #rooms = new Map<string, Map<string, number>>()
  #total = 0

  add(peer: Peer, now: number): void {
    this.delete(peer)
    const { room, peerId } = peer
    const cuts = this.#rooms.get(room) ?? new Map<string, number>()
    this.#rooms.delete(room)
    this.#rooms.set(room, cuts.set(peerId, now))
    this.#total += 1
    const [oldest = peerId] = cuts.keys()
    if (cuts.size > cutPeersMax) this.delete({ room, peerId: oldest })
    this.expire(now)
  }

  /** The peer is back, or has said goodbye. */
  delete({ room, peerId }: Peer): void {
    const cuts = this.#rooms.get(room)
    if (cuts?.delete(peerId)) this.#total -= 1
    if (cuts?.size === 0) this.#rooms.delete(room)
  }

  has({ room, peerId }: Peer): boolean {
    return this.#rooms.get(room)?.has(peerId) ?? false
  }

  /** As `cut` of the message `entered`. */
  of(room: string, now: number): { peerId: string; agoMs: number }[] {
    const all = [...(this.#rooms.get(room) ?? [])].map(([peerId, at]) => ({ peerId, agoMs: Math.floor(now - at) }))
    return all.filter(({ agoMs }) => agoMs < rememberedMs)
  }

  /** Forgets the rooms whose last cut is too old, and the oldest ones beyond the limit. */
  expire(now: number): void {
    for (const [room, cuts] of this.#rooms) {
      if (this.#total <= totalMax && this.of(room, now).length > 0) break
      this.#total -= cuts.size
      this.#rooms.delete(room)
    }
  }
}

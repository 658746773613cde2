/** What each network address, or account, takes of the server: sockets, rooms, and frames on shared sockets. */
import { TokenBucket } from '../bucket.js'
import type { SignalingLimits } from './limits.js'

export class AddressUsage {
  sockets = 0
  /** The rate that all its connections would have with one room each. */
  readonly frames: TokenBucket
  /** How many of its connections are in each room. */
  readonly #rooms = new Map<string, number>()
  readonly #roomsMax: number

  constructor(limits: SignalingLimits) {
    this.#roomsMax = limits.roomsPerAddress
    this.frames = new TokenBucket({
      perSecond: limits.messagesPerSecond * limits.connectionsPerAddress,
      burst: limits.messagesBurst * limits.connectionsPerAddress,
      now: performance.now(),
    })
  }

  /** False if that would be one room too many. A room that the address is in already costs nothing. */
  enter(room: string): boolean {
    const count = this.#rooms.get(room) ?? 0
    if (count === 0 && this.#rooms.size >= this.#roomsMax) return false
    this.#rooms.set(room, count + 1)
    return true
  }

  leave(room: string): void {
    const left = (this.#rooms.get(room) ?? 1) - 1
    if (left > 0) this.#rooms.set(room, left)
    else this.#rooms.delete(room)
  }
}

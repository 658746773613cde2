/** How many bytes the server still relays for each room and each address. Time comes from the caller. */
import { TokenBucket } from './bucket.js'
import type { SignalingLimits } from './limits.js'

/** A smaller packet counts as this many bytes, so that the quotas also bound the number of packets. */
const packetBytesMin = 256

/** An exceeded quota. `max` is in bytes a second. */
export interface Excess {
  readonly message: string
  readonly max: number
}

export class RelayQuotas {
  readonly #limits: SignalingLimits
  readonly #rooms = new WeakMap<object, TokenBucket>()
  /** A bucket outlives its connections, or dialing again would fill it. */
  readonly #addresses = new Map<string, TokenBucket>()

  constructor(limits: SignalingLimits) {
    this.#limits = limits
  }

  /** Counts a packet. Null if it may pass. */
  take(room: object, address: string, bytes: number, now: number): Excess | null {
    const limits = this.#limits
    const ofRoom =
      this.#rooms.get(room) ??
      new TokenBucket({ perSecond: limits.relayBytesPerSecond, burst: limits.relayBytesBurst, now })
    const ofAddress =
      this.#addresses.get(address) ??
      new TokenBucket({ perSecond: limits.relayAddressBytesPerSecond, burst: limits.relayAddressBytesBurst, now })
    this.#rooms.set(room, ofRoom)
    this.#addresses.set(address, ofAddress)
    const cost = Math.max(bytes, packetBytesMin)
    if (!ofRoom.take(now, cost)) return this.#excess('room', 'relayBytesPerSecond')
    return ofAddress.take(now, cost) ? null : this.#excess('network address', 'relayAddressBytesPerSecond')
  }

  /** Forgets the addresses whose quota is whole again. */
  sweep(now: number): void {
    for (const [address, bucket] of this.#addresses) if (bucket.isFull(now)) this.#addresses.delete(address)
  }

  #excess(owner: string, limit: keyof SignalingLimits): Excess {
    const max = this.#limits[limit]
    const message = `the signaling server relays at most ${max} bytes a second for one ${owner}: send less, raise its limit ${limit}, or add a TURN server`
    return { message, max }
  }
}

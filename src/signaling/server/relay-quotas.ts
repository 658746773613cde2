/** How many bytes the server still relays for each room and each address. Time comes from the caller. */
import { TokenBucket } from '../bucket.js'
import type { SignalingLimits } from './limits.js'

/** A smaller packet counts as this many bytes, so that the quotas also bound the number of packets. */
const packetBytesMin = 256
/**
 * How far senders may be ahead of a quota, ms: as long as a client waits for a pong. Up to that they
 * are only slowed, since a transfer that is cut begins again and may never fit.
 */
const debtMsMax = 5_000

/** An exceeded quota. `max` is in bytes a second. */
export interface Excess {
  readonly message: string
  readonly max: number
  /** How long the sender has to wait, ms. */
  readonly waitMs: number
  /** The packet must not pass. */
  readonly isRefused: boolean
}

export class RelayQuotas {
  readonly #limits: SignalingLimits
  readonly #sender: string
  readonly #rooms = new WeakMap<object, TokenBucket>()
  /** A bucket outlives its connections, or dialing again would fill it. */
  readonly #addresses = new Map<string, TokenBucket>()

  /** `sender` says what the addresses of `take` stand for. */
  constructor(limits: SignalingLimits, sender: 'network address' | 'account' = 'network address') {
    this.#sender = sender
    this.#limits = limits
  }

  /** Counts a packet. Null if it is within both quotas. */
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
    const isRefused = Math.max(ofRoom.waitMs(now), ofAddress.waitMs(now)) > debtMsMax
    if (!isRefused) for (const bucket of [ofRoom, ofAddress]) bucket.borrow(now, Math.max(bytes, packetBytesMin))
    const waitMs = Math.max(ofRoom.waitMs(now), ofAddress.waitMs(now))
    if (waitMs === 0) return null
    const quota =
      waitMs === ofRoom.waitMs(now)
        ? this.#describe('room', 'relayBytesPerSecond')
        : this.#describe(this.#sender, 'relayAddressBytesPerSecond')
    return { ...quota, isRefused, waitMs: Math.min(waitMs, debtMsMax) }
  }

  /** Forgets the addresses whose quota is whole again. */
  sweep(now: number): void {
    for (const [address, bucket] of this.#addresses) if (bucket.isFull(now)) this.#addresses.delete(address)
  }

  #describe(owner: string, limit: keyof SignalingLimits): Pick<Excess, 'message' | 'max'> {
    const max = this.#limits[limit]
    const message = `the signaling server relays at most ${max} bytes a second for one ${owner}: send less, raise its limit ${limit}, or add a TURN server`
    return { message, max }
  }
}

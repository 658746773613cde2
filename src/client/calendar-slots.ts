import type { Slot } from '../shared/slots.js'
import type { Value } from '../shared/value.js'

export type { Slot }

/** A booked slot of a calendar. */
export interface Booking<A = Value> extends Slot {
  /** The key of the booking in the store. */
  readonly key: string
  /** The peer that has booked. */
  readonly peerId: string
  /** Undefined if the peer gave none. */
  readonly attributes: A | undefined
  /** True if the booking ends with the session of its peer. */
  readonly ephemeral: boolean
}

import type { OtherRooms } from './other-rooms.js'

/** What a visit and its bar know of this browser's list of rooms. An app that passes `secret` has none. */
export interface Listing {
  readonly others: OtherRooms
  /** The secret of the visit's room. Undefined until that is chosen, and for a link that was cut off. */
  present(): string | undefined
  /** The whole address of that room. */
  linkTo(secret: string): string
}

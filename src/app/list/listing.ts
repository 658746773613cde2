import type { Door } from '../link/door.js'
import type { KnownRoom } from '../link/known-rooms.js'
import type { Removal } from './how-to-remove.js'
import type { OtherRooms } from './other-rooms.js'

/** What a visit and its bar know of this browser's list of rooms. An app that passes `secret` has none. */
export interface Listing {
  readonly others: OtherRooms
  /** The secret of the visit's room. Undefined until that is chosen, and for a link that was cut off. */
  present(): string | undefined
  /** The whole address of that room, with the pass that follows its secret, or else with this browser's. */
  linkTo(room: string | KnownRoom): string
  /** Undefined if the visit's room can have no pass. */
  door(): Door | undefined
  /** Takes the visit's room off this browser, and ends the visit. */
  forget(how: Removal): Promise<void>
}

import type { ComityError } from '../../client/errors.js'
import type { PagePeer } from '../../client/page/peer.js'
import type { Room } from '../../client/room.js'
import type { Clock } from '../../shared/instant.js'
import type { KeyPair } from '../noise.js'
import type { GuestPlatform } from '../platform.js'

/** What `serveGuests` needs of a room, whatever the types of its states. */
export type ServingRoom = Pick<Room, 'status' | 'error' | 'store' | 'channel' | 'dismiss'> & EventTarget

/** What the parts of one `serveGuests` share. */
export interface MemberContext {
  readonly room: ServingRoom
  readonly peer: PagePeer
  readonly clock: Clock
  readonly platform: GuestPlatform
  readonly key: KeyPair
  readonly address: string
  /** Aborts when the member stops serving. */
  readonly signal: AbortSignal
  /** Calls the app's `onError`. Never throws. */
  fail(error: ComityError): void
}

import type { EntryPeer } from '../../client/entry-peer.js'
import type { ComityError } from '../../client/errors.js'
import type { Room } from '../../client/room.js'
import type { Clock } from '../../shared/instant.js'
import type { KeyPair } from '../noise.js'
import type { GuestPlatform } from '../platform.js'
import type { End } from './ends.js'

/** What differs for the guests of a server's keeper. */
export interface Keeping extends Pick<GuestPlatform, 'createSocket'> {
  /**
   * Set if the keeper admits guests without a majority (W4): the ends that it has made, on its own disk. After a crash
   * its log may have an end without knowing that it was committed. Both fail with `StorageError`.
   */
  readonly ends: { read(): [string, End][]; write(ends: [string, End][]): Promise<void> } | undefined
  /** Waits until the keeper's own disk has its writes and their commit, or its host has stopped. Fails with `StorageError`. */
  whenStored(): Promise<void>
  /** A guest has been admitted, or has gone. */
  onGuests(hasGuests: boolean): void
}

/** What `serveGuests` needs of a room, whatever the types of its states. */
export type ServingRoom = Pick<Room, 'status' | 'error' | 'store' | 'channel' | 'dismiss'> & EventTarget

/** What the parts of one `serveGuests` share. */
export interface MemberContext {
  readonly room: ServingRoom
  readonly peer: EntryPeer
  readonly clock: Clock
  readonly platform: GuestPlatform
  readonly key: KeyPair
  readonly address: string
  readonly keeping?: Keeping | undefined
  /** Aborts when the member stops serving. */
  readonly signal: AbortSignal
  /** Calls the app's `onError`. Never throws. */
  fail(error: ComityError): void
}

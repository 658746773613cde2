import type { Room } from '../client/room.js'

/** A room with any types of state and presence. */
export type AnyRoom = Room<unknown, unknown>

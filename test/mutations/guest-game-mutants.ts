/** Bugs on the way of a guest's action. Each is planted alone, and the tests that it names have to see it. */
import type { RoomMutant } from './room-mutants.js'

export const guestGameMutants: readonly RoomMutant[] = []

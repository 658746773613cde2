/** Bugs in the views that guests get. Each is planted alone, and the tests that it names have to see it. */
import type { RoomMutant } from './room-mutants.js'

export const viewMutants: readonly RoomMutant[] = []

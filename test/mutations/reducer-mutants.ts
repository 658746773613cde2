/** Bugs in `src/reducer`. Each is planted alone, and the tests that it names have to see it. */
import type { RoomMutant } from './room-mutants.js'

export const reducerMutants: readonly RoomMutant[] = []

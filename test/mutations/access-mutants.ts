/** Bugs in guests' tickets, links and access, and in a team's server. Each is planted alone, and the tests that it names have to see it. */
import type { RoomMutant } from './room-mutants.js'

export const accessMutants: readonly RoomMutant[] = []

/** Which planted bugs CI itself has to catch. */
import type { RoomMutant } from './room-mutants.js'

/** The rules of private rooms, of guests and of a team's server. */
const ofAccess = /^[KUW]\d+$/
/** The rules of games, histories, fencing tokens, variables and mailboxes, and those of disks, repeated commands and keepers. */
const ofData = /^([GNTVX]\d+|F2|F3|L4|M7|S2)$/

/** True for a bug that can give wrong access or lose data. Each bug in Raft counts, since Raft keeps all writes. */
export function isHarmful({ file, cites }: RoomMutant): boolean {
  return file.startsWith('raft/') || cites.some((id) => ofAccess.test(id) || ofData.test(id))
}

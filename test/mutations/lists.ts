/** All lists of planted bugs, in one form. */
import { accessMutants } from './access-mutants.js'
import { copyMutants } from './copy-mutants.js'
import { firstVisitMutants } from './first-visit-mutants.js'
import { guestGameMutants } from './guest-game-mutants.js'
import { lastingMutants } from './lasting-mutants.js'
import { mailboxMutants } from './mailbox-mutants.js'
import { mailboxServerMutants } from './mailbox-server-mutants.js'
import { mutants } from './mutants.js'
import { officeMutants } from './office-mutants.js'
import { previewMutants } from './preview-mutants.js'
import { reducerMutants } from './reducer-mutants.js'
import { type RoomMutant, roomMutants } from './room-mutants.js'
import { ruleMutants } from './rule-mutants.js'
import { storedMutants } from './stored-mutants.js'
import { viewMutants } from './view-mutants.js'

/** The lists by the names that `--of` takes. */
export const lists: Readonly<Record<string, readonly RoomMutant[]>> = {
  core: mutants.map((mutant) => ({ ...mutant, file: `raft/${mutant.file}`, tests: { files: ['src/raft/'] } })),
  room: roomMutants,
  reducer: reducerMutants,
  'guest-game': guestGameMutants,
  view: viewMutants,
  access: accessMutants,
  lasting: lastingMutants,
  'mailbox-server': mailboxServerMutants,
  office: officeMutants,
  copy: copyMutants,
  mailbox: mailboxMutants,
  preview: previewMutants,
  stored: storedMutants,
  'first-visit': firstVisitMutants,
  rule: ruleMutants,
}

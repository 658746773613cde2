/**
 * The code of a host that no lock needs. A browser's worker loads it after its start, so the other
 * files of the host import only its types, and get the code by `HostOptions.late`.
 */
import { exportOf, planImport } from './backup/backup.js'
import { decodeBackup } from './backup/format.js'
import { Carrier } from './carry/carrier.js'
import { KeptUnmerged } from './carry/kept-unmerged.js'
import { keepTies } from './carry/ties.js'
import { Channels } from './channels/channels.js'
import { leaveCopy, leaveHistory } from './history/ending.js'
import { Lookout } from './history/lookout.js'
import { LostVotes } from './history/lost-votes.js'
import { HistoryMerge } from './history/merge.js'
import { judgeStandings } from './history/parting.js'
import { Recovery } from './history/recover.js'
import { takeInventory } from './inspection/inventory.js'
import { Inquiry } from './page/inquiry.js'
import { Presence } from './presence/presence.js'

export const lateCode = {
  Carrier,
  KeptUnmerged,
  Channels,
  HistoryMerge,
  Inquiry,
  Lookout,
  LostVotes,
  Presence,
  Recovery,
  decodeBackup,
  exportOf,
  judgeStandings,
  keepTies,
  leaveCopy,
  leaveHistory,
  planImport,
  takeInventory,
}

export type LateCode = typeof lateCode

/** What the pages and workers of one room run on. `Simulation` adds checkers to it; `comity/testing` has none. */

import type { PagePeer } from '../../client/page/peer.js'
import type { HostPort } from '../../contract/protocol.js'
import type { LateCode } from '../../host/late-code.js'
import type { SnapshotSizes } from '../../host/log/state-machine.js'
import type { Abilities } from '../../host/wire/abilities.js'
import type { Self } from '../../host/wire/peers.js'
import type { MachineState } from '../../machine/machine.js'
import type { FallbackNetwork } from '../../network/carried.js'
import type { Network } from '../../network/link.js'
import type { Entry } from '../../raft/entry.js'
import type { Clock } from '../../shared/instant.js'
import type { Late } from '../../shared/late.js'
import type { Storage } from '../../storage/storage.js'
import type { LockService } from '../../tabs/browser.js'
import type { SimBrowser } from './browser.js'
import type { SimInternet } from './internet.js'
import type { SimMailbox } from './mailbox.js'
import type { SimMesh } from './mesh.js'
import type { Ether } from './network.js'
import type { SimRegistrar } from './registrar.js'
import type { Thread } from './thread.js'
import type { HostRecord } from './worker.js'
import type { World } from './world.js'

/**
 * Changes to the real code or its doubles: bugs, to prove that the checkers find them, and other
 * versions. Empty in normal runs.
 */
export interface Surgery {
  readonly storage?: (storage: Storage) => Storage
  readonly hostClock?: (clock: Clock) => Clock
  readonly pageClock?: (clock: Clock) => Clock
  readonly locks?: (locks: LockService) => LockService
  /** What code of another version can do. */
  readonly abilities?: (self: Self) => Partial<Abilities>
  readonly network?: (network: Network, self: Self) => Network
  /** The links through a signaling server. Default: none. */
  readonly fallback?: (self: Self, thread: Thread, linkKey: Uint8Array | null) => FallbackNetwork
  /** The worker's second script. Default: it is there from the start. */
  readonly late?: (self: Self, thread: Thread) => Late<LateCode> | undefined
  readonly port?: (port: HostPort, clock: Clock) => HostPort
}

export interface StageOptions {
  /** How often the last frame of a closing page is lost, from 0 to 1. */
  readonly goodbyeLost: number
  readonly snapshotSizes: SnapshotSizes
  /** A room without a request for this long, ms, is idle (M6). Null for the real time. */
  readonly idleAfter: number | null
  readonly surgery: Surgery
}

/** A loaded page, as other pages see it. */
export interface OpenPage {
  readonly peer: PagePeer
  readonly thread: Thread
  readonly browser: SimBrowser
  /** Whether its worker runs, and its room has not ended. */
  readonly isWell: boolean
}

export interface Stage {
  readonly world: World
  readonly ether: Ether
  readonly registrar: SimRegistrar | null
  readonly mailbox: SimMailbox
  /** Absent if pages have no sockets, and reach the registrar whenever it is up. */
  readonly internet?: SimInternet
  /** True if the disks of browsers keep Yjs documents. */
  readonly keepsDocuments?: boolean
  /** Absent if all pairs of browsers are linked. */
  readonly mesh?: SimMesh | undefined
  readonly options: StageOptions
  /** The open pages that signals and goodbyes of this browser reach. */
  pagesReachedBy(browser: SimBrowser): readonly OpenPage[]
  createThread(name: string, browser: SimBrowser): Thread
  hostStarted(record: HostRecord): void
  applied(record: HostRecord, entry: Entry, machine: MachineState): void
  /** Called for each message between a page and its worker, with its label in the trace. */
  bridged?(label: string): void
}

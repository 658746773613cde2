/** What a `TabPeer` is given: by a browser's worker, or by the simulator. */

import type { Merges } from '../contract/merges.js'
import type { BeginRequest, ClaimRequest, WorkerMessage } from '../contract/protocol.js'
import type { Host } from '../host/host.js'
import type { HostOptions } from '../host/options.js'
import type { Variables } from '../host/variables/variables.js'
import type { Self } from '../host/wire/peers.js'
import type { Clock } from '../shared/instant.js'
import type { Late } from '../shared/late.js'
import type { StorageFault } from '../shared/storage-fault.js'
import type { SharedRecord } from '../storage/storage.js'
import type { VariableStorage } from '../storage/variables.js'
import type { IdentityStore, LockService, PeerLife } from './browser.js'
import type { CleanupStore } from './cleanup.js'
import type { Claim } from './identity.js'

/** The identity of a tab, and the storage in which it was claimed. */
export interface TabStorage {
  readonly claim: Claim
  readonly identities: IdentityStore & {
    /** Marks the identity as the last used one. */
    touch(peerId: string): Promise<void>
    whenLost(tell: (fault: StorageFault) => void): void
    /** Called when an identity turns out to have lost its log, and has got a tombstone (N8). */
    onburied?: () => void
    close(): void
  }
  readonly browserId: string
  readonly storage: 'indexeddb' | 'memory'
  /** Null if nothing is stored that could be deleted. */
  readonly cleanupStore: CleanupStore | null
  readonly merges: SharedRecord<Merges>
}

/** The options of a host, without its time, late code, links and randomness. The platform adds those. */
export type HostWiring = Omit<HostOptions, 'clock' | 'soon' | 'late' | 'networks' | 'relays' | 'seed' | 'randomText'>

export interface VariablesCode {
  readonly Variables: typeof Variables
  readonly openVariables: (room: string, storage: TabStorage['storage']) => VariableStorage
}

export interface TabPlatform {
  readonly locks: LockService
  readonly clock: Clock
  /** Opens the browser's storage, and calls `claimIdentity` on it. */
  claim(request: ClaimRequest): Promise<TabStorage>
  /** No lock needs variables, so a browser's worker loads their code after its start. */
  readonly variables: Late<VariablesCode>
  /** Returns a host that is not started yet. */
  createHost(wiring: HostWiring, room: string, request: Pick<BeginRequest, 'links' | 'linkKey'>): Host
  /** Ends the links of all hosts in this worker to a tab that was proven dead. */
  peerGone(life: PeerLife): void
  /** The machine version of a room that this peer founds (F5). */
  machineVersion(self: Self): number
  /** Returns a new random id for a room. */
  readonly randomText: () => string
  /** Sends a message to the page. */
  readonly post: (message: WorkerMessage) => void
  /** Reports an error of background work, for which no caller waits. */
  readonly report: (error: unknown) => void
}

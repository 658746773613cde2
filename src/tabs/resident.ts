import type { Successor } from '../contract/messages.js'
import type { Host } from '../host/host.js'
import type { PeerId } from '../raft/entry.js'
import type { Storage } from '../storage/storage.js'
import type { Resident } from './adopt.js'
import type { HostWiring } from './platform.js'

interface ResidentOptions {
  /** The identity of that tab, and its disk. */
  readonly peerId: PeerId
  readonly storage: Storage
  readonly browserId: string
  readonly createHost: (wiring: HostWiring) => Host
  /** Called when the history of the room has ended. Resolves when the disk is marked as an archive. */
  readonly archive: (successor: Successor) => Promise<void>
}

/** Runs the node of a closed or frozen tab, from its disk (L4). */
export function startResident({ peerId, storage, browserId, createHost, archive }: ResidentOptions): Resident {
  let isOver = false
  let archiving: Promise<void> | null = null
  const host = createHost({
    self: { peerId, incarnation: storage.incarnation, browserId, resident: true },
    storage,
    stored: storage.stored,
    expectedRoomId: storage.stored.lineage?.roomId ?? null,
    // It opens no session, so it needs no token.
    tokenFloor: 0,
    learnerOnly: true,
    state: null,
    emit: (event) => {
      if (event.type === 'reset' && event.successor) archiving = archive(event.successor)
    },
    listener: {
      stopped: () => {
        isOver = true
      },
    },
  })
  host.start()
  return {
    get lineage() {
      return host.lineage
    },
    get isOver() {
      return isOver
    },
    get archiving() {
      return archiving
    },
    get unreachableVoters() {
      return host.unreachableVoters
    },
    get configuration() {
      const { configuration, configurationIndex, commitIndex } = host.status
      return configurationIndex <= commitIndex ? configuration : null
    },
    stop: () => host.leave(),
    kill: () => host.kill(),
  }
}

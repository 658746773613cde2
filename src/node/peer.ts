import type { Joining } from '../client/options.js'
import { PagePeer } from '../client/page/peer.js'
import type { RoomHandle } from '../client/room-handle.js'
import type { Value } from '../shared/value.js'
import type { NodePlatform } from './platform.js'

/** A `PagePeer` whose `leave()` also waits for its directory, so that the process may exit right after. */
export class NodePeer extends PagePeer {
  readonly #platform: NodePlatform

  constructor(joining: Joining, platform: NodePlatform, onClosed: () => void) {
    super(joining, platform, onClosed)
    this.#platform = platform
  }

  override async release(handle: RoomHandle<Value>, written?: Promise<void>): Promise<void> {
    await super.release(handle, written)
    await this.#platform.flushed()
  }
}

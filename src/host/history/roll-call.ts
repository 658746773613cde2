/** The look of a peer with `continueAfter` (N6). It ends when each other member has answered a ping. */
import { membersOf } from '../../raft/configuration.js'
import type { PeerId } from '../../raft/entry.js'
import { elapsedAtMost, type Instant } from '../../shared/instant.js'
import type { HostContext } from '../context.js'
import type { Item } from '../wire/frame.js'
import { lookWithin } from './limits.js'
import { Lookout } from './lookout.js'

export class RollCall extends Lookout {
  readonly expectsMerge = false
  readonly #continueAfter: number

  /** `continueAfter`: the page's option, ms. After a shorter sleep the others have not gone on. */
  constructor(context: HostContext, continueAfter: number) {
    super(context)
    this.#continueAfter = continueAfter
    // This code may have loaded after the peer has found its room.
    if (!context.peers.joined || context.raft.configuration.voters.length === 1) this.begin()
  }

  paused(since: Instant): void {
    if (elapsedAtMost(since, this.context.now) >= this.#continueAfter) this.begin()
  }

  /**
   * Android takes the network from a locked phone whose page still runs, so the silence so far says nothing about
   * the others. A peer that hears its room does not look.
   */
  override returned(): void {
    const { raft, peers } = this.context
    if (!raft.hasQuorum || !this.#others().some((peerId) => peers.isReachable(peerId))) this.begin()
  }

  tick(): void {
    if (this.look && elapsedAtMost(this.look.since, this.context.now) >= lookWithin) this.end()
  }

  holdsBack(from: PeerId, item: Item): boolean {
    const { look } = this
    if (!look) return false
    if (item.type === 'pong' && item.time >= this.lookedAt) {
      look.met.add(from)
      if (this.#others().every((peerId) => look.met.has(peerId))) this.end()
    }
    if (item.type !== 'raft' && item.type !== 'recover') return false
    // A peer that looks sends neither, so this one knows more about the room.
    const isAwake = look.met.has(from) && (item.type === 'recover' || item.message.type === 'heartbeat')
    if (isAwake) this.end()
    return !isAwake
  }

  override begin(): void {
    if (this.#others().length > 0) super.begin()
  }

  #others(): PeerId[] {
    const { raft, self } = this.context
    return membersOf(raft.configuration).filter((peerId) => peerId !== self.peerId)
  }
}
